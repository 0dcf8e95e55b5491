/**
 * Encodes membership changes as raft configuration changes, with our own fields as JSON in the context.
 *
 * The context holds the request id, so that the proposer can be answered, and the proposer's learner limit:
 * the effect of an entry must never depend on the flags of the member that applies it.
 */
import type { ConfChange } from '@quorate/raft';
import { decodeMember, encodeMember, type MemberAttributes, unstartedMember } from './members.ts';

export type MembershipChange =
  | {
      readonly kind: 'add';
      readonly id: bigint;
      readonly peerUrls: readonly string[];
      readonly isLearner: boolean;
      readonly maxLearners: number;
    }
  | { readonly kind: 'promote'; readonly id: bigint }
  | { readonly kind: 'remove'; readonly id: bigint };

export interface DecodedChange {
  /** Null if no request caused the entry, as at bootstrap. */
  readonly request: RequestId | null;
  /** Null for a change internal to raft, which leaves the member list alone. */
  readonly change:
    | MembershipChange
    | { readonly kind: 'bootstrap'; readonly id: bigint; readonly member: MemberAttributes }
    | null;
}

/** @param isStrict whether the leader is to repeat the strict check. Applying ignores it. */
export function encodeChange(request: RequestId, change: MembershipChange, isStrict = false): ConfChange {
  const { origin, sequence } = request;
  const isLearner = change.kind === 'add' && change.isLearner;
  const context = { origin, sequence, kind: change.kind, ...(isStrict ? { isStrict } : {}) };
  const kind = change.kind === 'remove' ? 'remove-node' : isLearner ? 'add-learner' : 'add-voter';
  const details = change.kind === 'add' ? { peerUrls: change.peerUrls, maxLearners: change.maxLearners } : {};
  return {
    transition: 'auto',
    steps: [{ kind, id: change.id }],
    context: Buffer.from(JSON.stringify({ ...context, ...details }), 'utf8'),
  };
}

/** The change, if `encodeChange` has marked it as strict. */
export function strictChangeOf(confChange: ConfChange): MembershipChange | null {
  const { change } = decodeChange(confChange);
  if (change === null || change.kind === 'bootstrap') return null;
  return JSON.parse(Buffer.from(confChange.context).toString('utf8')).isStrict === true ? change : null;
}

/** The change that adds one of a new cluster's initial members. */
export function encodeBootstrap(id: bigint, peerUrls: readonly string[]): ConfChange {
  return {
    transition: 'auto',
    steps: [{ kind: 'add-voter', id }],
    context: encodeMember(unstartedMember({ id, peerUrls })),
  };
}

export function decodeChange({ steps, context }: ConfChange): DecodedChange {
  const step = steps[0];
  if (step === undefined || steps.length > 1 || context.length === 0) return { request: null, change: null };
  const { id } = step;
  const { origin, sequence, kind, peerUrls, maxLearners } = JSON.parse(Buffer.from(context).toString('utf8'));
  if (kind === undefined) {
    return { request: null, change: { kind: 'bootstrap', id, member: decodeMember(context) } };
  }
  const request = { origin, sequence };
  if (kind === 'add') {
    return { request, change: { kind, id, peerUrls, isLearner: step.kind === 'add-learner', maxLearners } };
  }
  return { request, change: { kind, id } };
}

/** Identifies a pending request across the cluster. */
export interface RequestId {
  /** Unsigned 32 bits. */
  readonly origin: number;
  /** Unsigned 32 bits. */
  readonly sequence: number;
}
