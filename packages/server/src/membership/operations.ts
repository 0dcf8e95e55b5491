/** The log entries that change what is known of members. `change.ts` has those that raft must know of. */
import type { Definition } from '../operation/definition.ts';
import type { MemberKey } from './member-key.ts';
import type { Members } from './members.ts';

/** Name and client URLs of a member, published by itself once it has started. */
export interface MemberAttributesOperation {
  readonly kind: 'member-attributes';
  readonly memberId: bigint;
  readonly name: string;
  readonly clientUrls: readonly string[];
}

/** Changes a member's peer URLs. */
export interface MemberUpdateOperation {
  readonly kind: 'member-update';
  readonly memberId: bigint;
  readonly peerUrls: readonly string[];
}

/** Registers the key with which a member proves who it is. */
export interface MemberKeyOperation extends MemberKey {
  readonly kind: 'member-key';
  readonly memberId: bigint;
}

/** Begins or ends a downgrade of the cluster. */
export interface DowngradeOperation {
  readonly kind: 'downgrade';
  /** The version to downgrade to (`3.6.0`), or null to end the downgrade. */
  readonly target: string | null;
}

export interface ClusterVersionOperation {
  readonly kind: 'cluster-version';
  /** It carries the feature level too (`withLevel`). */
  readonly version: string;
}

export interface State {
  readonly members: Members;
}

export const MEMBER_ATTRIBUTES: Definition<MemberAttributesOperation, State> = {
  kind: 'member-attributes',
  code: 9,
  level: 0,
  whenCorrupt: 'applied',
  whenFollowing: 'applied',
  write(out, { memberId, name, clientUrls }) {
    out.int64(memberId);
    out.text(name);
    out.list(clientUrls, (url) => out.text(url));
  },
  read: (input) => ({
    kind: 'member-attributes',
    memberId: input.uint64(),
    name: input.text(),
    clientUrls: input.list(() => input.text()),
  }),
  access: () => null,
  cost: () => 'overwrites',
  apply: ({ memberId, name, clientUrls }, { members }, { transaction }) =>
    members.applyAttributes(transaction, memberId, name, clientUrls),
};

export const MEMBER_UPDATE: Definition<MemberUpdateOperation, State> = {
  kind: 'member-update',
  code: 12,
  level: 0,
  whenCorrupt: 'applied',
  whenFollowing: 'applied',
  write(out, { memberId, peerUrls }) {
    out.int64(memberId);
    out.list(peerUrls, (url) => out.text(url));
  },
  read: (input) => ({
    kind: 'member-update',
    memberId: input.uint64(),
    peerUrls: input.list(() => input.text()),
  }),
  access: () => null,
  cost: () => 'overwrites',
  apply: ({ memberId, peerUrls }, { members }, { transaction }) =>
    members.applyPeerUrls(transaction, memberId, peerUrls),
};

export const MEMBER_KEY: Definition<MemberKeyOperation, State> = {
  kind: 'member-key',
  code: 20,
  level: 1,
  whenCorrupt: 'applied',
  whenFollowing: 'applied',
  write(out, { memberId, key, by, byKey, signature }) {
    out.int64(memberId);
    out.text(key);
    out.int64(by);
    out.text(byKey);
    out.text(signature);
  },
  read: (input) => ({
    kind: 'member-key',
    memberId: input.uint64(),
    key: input.text(),
    by: input.uint64(),
    byKey: input.text(),
    signature: input.text(),
  }),
  access: () => null,
  cost: () => 'overwrites',
  apply: (operation, { members }, { transaction }) =>
    members.applyKey(transaction, operation.memberId, operation),
};

export const CLUSTER_VERSION: Definition<ClusterVersionOperation, State> = {
  kind: 'cluster-version',
  code: 10,
  level: 0,
  whenCorrupt: 'applied',
  whenFollowing: 'applied',
  write: (out, { version }) => out.text(version),
  read: (input) => ({ kind: 'cluster-version', version: input.text() }),
  access: () => null,
  cost: () => 'overwrites',
  apply: ({ version }, { members }, { transaction }) => members.applyVersion(transaction, version),
};

export const DOWNGRADE: Definition<DowngradeOperation, State> = {
  kind: 'downgrade',
  code: 13,
  level: 0,
  whenCorrupt: 'applied',
  whenFollowing: 'applied',
  write: (out, { target }) => out.text(target ?? ''),
  read: (input) => ({ kind: 'downgrade', target: input.text() || null }),
  access: () => null,
  cost: () => 'overwrites',
  apply: ({ target }, { members }, { transaction }) => members.applyDowngrade(transaction, target),
};
