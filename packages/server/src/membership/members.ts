/**
 * The member list. It is kept in the store, cached here, and changed only by applying entries.
 *
 * Removed ids are remembered and never reused (sem-162). The `cluster` table holds raft's configuration as of
 * the applied index, the cluster version with its feature level, the downgrade target, and the members' keys.
 */

import type { Store, StoreBuilder, WriteTransaction } from '@quorate/mvcc';
import { type ConfState, decodeConf, encodeConf } from '@quorate/raft';
import { DomainError } from '../errors.ts';
import type { DecodedChange } from './change.ts';
import { FEATURE_LEVEL, type Feature, levelOfFeature, splitLevel, whyTooOld, withLevel } from './features.ts';
import { decodeId, encodeId } from './ids.ts';
import { decodeMemberKey, encodeMemberKey, type MemberKey } from './member-key.ts';

const MEMBERS = 'members';
const REMOVED = 'members_removed';
const CLUSTER = 'cluster';
const CONF_KEY = Buffer.from('conf');
const VERSION_KEY = Buffer.from('version');
const DOWNGRADE_KEY = Buffer.from('downgrade');
/** Followed by a member's id. */
const KEY_PREFIX = Buffer.from('key/');
const EMPTY = new Uint8Array(0);

/** One row of the member list. */
export interface MemberInfo {
  readonly id: bigint;
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
}

/** What is stored under a member's id. */
export type MemberAttributes = Omit<MemberInfo, 'id'>;

export class Members {
  readonly #members = new Map<bigint, MemberInfo>();
  readonly #removed = new Set<bigint>();
  readonly #keys = new Map<bigint, MemberKey>();
  #conf: ConfState | null = null;
  #version: string | null = null;
  #featureLevel = 0;
  #downgradeTarget: string | null = null;
  readonly #store: Store;

  constructor(store: Store) {
    this.#store = store;
    this.reload();
  }

  /** Reads the tables again after a snapshot has replaced the store. */
  reload(): void {
    const store = this.#store;
    this.#members.clear();
    this.#removed.clear();
    store.scanMeta(MEMBERS, (key, value) => {
      const id = decodeId(key);
      this.#members.set(id, { id, ...decodeMember(value) });
      return true;
    });
    store.scanMeta(REMOVED, (key) => {
      this.#removed.add(decodeId(key));
      return true;
    });
    this.#keys.clear();
    store.scanMeta(CLUSTER, (key, value) => {
      if (KEY_PREFIX.equals(key.subarray(0, KEY_PREFIX.length)))
        this.#keys.set(decodeId(key.subarray(KEY_PREFIX.length)), decodeMemberKey(value));
      return true;
    });
    const conf = store.getMeta(CLUSTER, CONF_KEY);
    this.#conf = conf === null ? null : decodeConf(conf);
    const stored = textOf(store.getMeta(CLUSTER, VERSION_KEY));
    const agreed = stored === null ? null : splitLevel(stored);
    this.#version = agreed?.version ?? null;
    this.#featureLevel = agreed?.level ?? 0;
    this.#downgradeTarget = textOf(store.getMeta(CLUSTER, DOWNGRADE_KEY));
  }

  /** In order of id. */
  list(): readonly MemberInfo[] {
    return [...this.#members.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  get(id: bigint): MemberInfo | null {
    return this.#members.get(id) ?? null;
  }

  isRemoved(id: bigint): boolean {
    return this.#removed.has(id);
  }

  get hasRemovals(): boolean {
    return this.#removed.size > 0;
  }

  /** That of a removed member is kept, since it may have endorsed others. */
  keyOf(id: bigint): MemberKey | null {
    return this.#keys.get(id) ?? null;
  }

  /** Raft's configuration as of the applied index; null before the first entry. */
  get conf(): ConfState | null {
    return this.#conf;
  }

  /** Null until the members agreed on one. */
  get clusterVersion(): string | null {
    return this.#version;
  }

  /** See `features.ts`. */
  get featureLevel(): number {
    return this.#featureLevel;
  }

  hasFeature(feature: Feature): boolean {
    return this.#featureLevel >= levelOfFeature(feature);
  }

  /** The target version of the downgrade in progress, or null. */
  get downgradeTarget(): string | null {
    return this.#downgradeTarget;
  }

  /**
   * Validates a committed change, with the same result on every member (sem-161, sem-162, sem-166, sem-167).
   * @throws DomainError
   */
  check(change: NonNullable<DecodedChange['change']>): void {
    const { kind, id } = change;
    if (this.#removed.has(id)) throw new DomainError('MEMBER_NOT_FOUND');
    const member = this.#members.get(id);
    if (kind === 'add') {
      if (member !== undefined) throw new DomainError('MEMBER_EXIST');
      this.#checkPeerUrls(id, change.peerUrls);
      const learners = this.list().filter(({ isLearner }) => isLearner).length;
      if (change.isLearner && learners >= change.maxLearners) throw new DomainError('TOO_MANY_LEARNERS');
    } else if (kind !== 'bootstrap') {
      if (member === undefined) throw new DomainError('MEMBER_NOT_FOUND');
      if (kind === 'promote' && !member.isLearner) throw new DomainError('MEMBER_NOT_LEARNER');
    }
  }

  /** Applies a change that has passed `check` and that raft has accepted. */
  apply(transaction: WriteTransaction, change: NonNullable<DecodedChange['change']>): void {
    const { id } = change;
    switch (change.kind) {
      case 'bootstrap':
        this.#put(transaction, { id, ...change.member });
        return;
      case 'add':
        this.#put(transaction, { ...unstartedMember(change), isLearner: change.isLearner });
        return;
      case 'promote':
        this.#put(transaction, { ...this.#members.get(id)!, isLearner: false });
        return;
      case 'remove':
        this.#members.delete(id);
        this.#removed.add(id);
        transaction.removeMeta(MEMBERS, encodeId(id));
        transaction.putMeta(REMOVED, encodeId(id), EMPTY);
    }
  }

  /** @throws DomainError MEMBER_NOT_FOUND, PEER_URL_EXIST */
  applyPeerUrls(transaction: WriteTransaction, id: bigint, peerUrls: readonly string[]): void {
    const member = this.#members.get(id);
    if (member === undefined) throw new DomainError('MEMBER_NOT_FOUND');
    this.#checkPeerUrls(id, peerUrls);
    this.#put(transaction, { ...member, peerUrls });
  }

  /** Records a member's name and client URLs. An unknown id is ignored: it may have just been removed. */
  applyAttributes(
    transaction: WriteTransaction,
    id: bigint,
    name: string,
    clientUrls: readonly string[],
  ): void {
    const member = this.#members.get(id);
    if (member !== undefined) this.#put(transaction, { ...member, name, clientUrls });
  }

  applyKey(transaction: WriteTransaction, id: bigint, key: MemberKey): void {
    this.#keys.set(id, key);
    transaction.putMeta(CLUSTER, Buffer.concat([KEY_PREFIX, encodeId(id)]), encodeMemberKey(key));
  }

  applyConf(transaction: WriteTransaction, conf: ConfState): void {
    this.#conf = conf;
    transaction.putMeta(CLUSTER, CONF_KEY, encodeConf(conf));
  }

  /** @throws Error, which stops the member, if the entries from here on may be beyond this release */
  applyVersion(transaction: WriteTransaction, versionWithLevel: string): void {
    const { version, level } = splitLevel(versionWithLevel);
    const tooOld = whyTooOld(FEATURE_LEVEL, level);
    if (tooOld !== null) throw new Error(tooOld);
    this.#version = version;
    // The proposal of a former leader may arrive late.
    this.#featureLevel = Math.max(this.#featureLevel, level);
    transaction.putMeta(CLUSTER, VERSION_KEY, Buffer.from(withLevel(version, this.#featureLevel), 'utf8'));
  }

  /** @param target null ends the downgrade */
  applyDowngrade(transaction: WriteTransaction, target: string | null): void {
    this.#downgradeTarget = target;
    if (target === null) transaction.removeMeta(CLUSTER, DOWNGRADE_KEY);
    else transaction.putMeta(CLUSTER, DOWNGRADE_KEY, Buffer.from(target, 'utf8'));
  }

  #checkPeerUrls(id: bigint, peerUrls: readonly string[]): void {
    for (const other of this.#members.values()) {
      if (other.id === id) continue;
      if (other.peerUrls.some((url) => peerUrls.includes(url))) throw new DomainError('PEER_URL_EXIST');
    }
  }

  #put(transaction: WriteTransaction, member: MemberInfo): void {
    this.#members.set(member.id, member);
    transaction.putMeta(MEMBERS, encodeId(member.id), encodeMember(member));
  }
}

/** A member that has not yet published its name and client URLs. */
export function unstartedMember({ id, peerUrls }: Pick<MemberInfo, 'id' | 'peerUrls'>): MemberInfo {
  return { id, peerUrls, name: '', clientUrls: [], isLearner: false };
}

/** A member publishes its client URLs once it has a leader. */
export function hasStarted({ clientUrls }: MemberInfo): boolean {
  return clientUrls.length > 0;
}

/** Writes the member list into a store that is being restored. */
export function writeInitialMembers(builder: StoreBuilder, members: MemberInfo[], conf: ConfState): void {
  for (const member of members) builder.putMeta(MEMBERS, encodeId(member.id), encodeMember(member));
  builder.putMeta(CLUSTER, CONF_KEY, encodeConf(conf));
}

/** A member in etcd's JSON. The id is a bare 64-bit number, which `JSON.stringify` cannot write. */
export function etcdMemberJson({ id, name, peerUrls, clientUrls, isLearner }: MemberInfo): string {
  const rest = JSON.stringify({
    peerURLs: peerUrls,
    ...(isLearner ? { isLearner } : {}),
    ...(name === '' ? {} : { name }),
    ...(clientUrls.length === 0 ? {} : { clientURLs: clientUrls }),
  });
  return `{"id":${id},${rest.slice(1)}`;
}

function textOf(bytes: Uint8Array | null): string | null {
  return bytes === null ? null : Buffer.from(bytes).toString('utf8');
}

/** Readable JSON, since rows rarely change. The fixed property order gives equal members equal bytes. */
export function encodeMember(member: MemberAttributes): Uint8Array {
  const { name, peerUrls, clientUrls, isLearner } = member;
  return Buffer.from(JSON.stringify({ name, peerUrls, clientUrls, isLearner }), 'utf8');
}

export function decodeMember(bytes: Uint8Array): MemberAttributes {
  const { name, peerUrls, clientUrls, isLearner } = JSON.parse(Buffer.from(bytes).toString('utf8'));
  return { name, peerUrls, clientUrls, isLearner };
}

/** The member stopped because it was removed from the cluster. */
export class MemberRemovedError extends Error {
  override readonly name = 'MemberRemovedError';
  readonly code = 'MEMBER_REMOVED';
  constructor() {
    super('the member has been permanently removed from the cluster');
  }
}
