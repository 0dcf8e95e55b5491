/**
 * The replicated operations. A service decodes and validates a request and passes it to `Member.propose`,
 * which encodes it as a log entry. Every member, the proposer included, applies what it decodes from the log.
 *
 * Revisions and limits are clamped to safe integers when decoded; leases and ids stay `bigint`.
 */

import type { MoveStep, RunRequest } from '@quorate/proto';
import type { AuthChange } from '../auth/changes.ts';
import type {
  LeaseCheckpointOperation,
  LeaseExpireOperation,
  LeaseGrantOperation,
  LeaseRevokeOperation,
} from '../lease/operations.ts';
import type { LimitOperation } from '../limits/operations.ts';
import type { GatedKind } from '../membership/features.ts';
import type { MemberKey } from '../membership/member-key.ts';
import type { V2ExpireOperation, V2WriteOperation } from './v2/operations.ts';

export interface RangeOperation {
  readonly kind: 'range';
  readonly key: Uint8Array;
  /** Empty to select only `key`. */
  readonly rangeEnd: Uint8Array;
  readonly limit: number;
  readonly revision: number;
  /** A `RangeRequest_SortOrder`. */
  readonly sortOrder: number;
  /** A `RangeRequest_SortTarget`. */
  readonly sortTarget: number;
  readonly serializable: boolean;
  readonly keysOnly: boolean;
  readonly countOnly: boolean;
  readonly minModRevision: number;
  readonly maxModRevision: number;
  readonly minCreateRevision: number;
  readonly maxCreateRevision: number;
}

export interface PutOperation {
  readonly kind: 'put';
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly lease: bigint;
  readonly prevKv: boolean;
  readonly ignoreValue: boolean;
  readonly ignoreLease: boolean;
}

export interface DeleteRangeOperation {
  readonly kind: 'delete-range';
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
  readonly prevKv: boolean;
  /** See `answer-limit.ts`. A step of a txn has none. */
  readonly maxAnswerBytes?: number;
}

export interface Compare {
  /** A `Compare_CompareResult`; an unknown value makes the compare true. */
  readonly result: number;
  /** A `Compare_CompareTarget`. */
  readonly target: number;
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
  /** The operand of a numeric target; 0 if the request's oneof does not match the target. */
  readonly number: bigint;
  /** The operand of the VALUE target; otherwise empty. */
  readonly value: Uint8Array;
}

export interface TxnOperation {
  readonly kind: 'txn';
  readonly compare: readonly Compare[];
  readonly success: readonly TxnStep[];
  readonly failure: readonly TxnStep[];
  /** See `answer-limit.ts`. A nested txn has none. */
  readonly maxAnswerBytes?: number;
}

/** `none` is an empty `RequestOp`, which validation refuses. */
export type TxnStep =
  RangeOperation | PutOperation | DeleteRangeOperation | TxnOperation | { readonly kind: 'none' };

/** See `procedure.ts`. */
export interface ProcedureOperation {
  readonly kind: 'procedure';
  readonly request: RunRequest;
}

/** See `move.ts`. */
export interface MoveOperation {
  readonly kind: 'move';
  readonly step: MoveStep;
}

export interface CompactOperation {
  readonly kind: 'compact';
  readonly revision: number;
  readonly physical: boolean;
}

export interface AlarmOperation {
  readonly kind: 'alarm';
  /** ACTIVATE or DEACTIVATE of `AlarmRequest_AlarmAction`; GET does not go through the log. */
  readonly action: number;
  readonly memberId: bigint;
  readonly alarm: number;
}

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

/** Issues a simple token to the entry's caller. */
export interface LoginOperation {
  readonly kind: 'login';
  /** SHA-256 of the token's random part. */
  readonly secretDigest: Uint8Array;
}

/** See `revision-jump.ts`. */
export interface RevisionJumpOperation {
  readonly kind: 'revision-jump';
  /** Whether it jumps although no restore has opened a gap. */
  readonly isForced: boolean;
  /** What the proposer's clock says. */
  readonly revision: number;
}

export type Operation =
  | PutOperation
  | DeleteRangeOperation
  | TxnOperation
  | ProcedureOperation
  | MoveOperation
  | CompactOperation
  | RevisionJumpOperation
  | LeaseGrantOperation
  | LeaseRevokeOperation
  | LeaseExpireOperation
  | LeaseCheckpointOperation
  | AlarmOperation
  | MemberAttributesOperation
  | MemberUpdateOperation
  | MemberKeyOperation
  | ClusterVersionOperation
  | DowngradeOperation
  | V2WriteOperation
  | V2ExpireOperation
  | LimitOperation
  | AuthChange
  | LoginOperation;

/** A hard limit on txn nesting, whatever `--max-txn-ops` is, so that recursion cannot overflow the stack. */
export const MAX_TXN_DEPTH = 1000;

/** An operation that is refused until every member has its feature. */
export type GatedOperation<Kind extends Operation['kind'] = GatedKind> = Extract<Operation, { kind: Kind }>;
