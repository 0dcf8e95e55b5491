/** The outcomes of applying operations. Services encode them as responses. */

import type { KeyRecord, RangePage } from '@quorate/mvcc';
import type { Init, RunResponse } from '@quorate/proto';
import type { LoginOutcome } from '../auth/operations.ts';
import type { LeaseDeadlinesOutcome, LeaseGrantOutcome } from '../lease/operations.ts';
import type { V2Outcome } from './v2/operations.ts';

/** Filtered, sorted and limited. `revision` is the store's, for the header. */
export interface RangeOutcome {
  readonly kind: 'range';
  readonly records: readonly KeyRecord[];
  /** In place of `records`, if the store gave them in wire format. */
  readonly page?: RangePage;
  readonly count: number;
  readonly more: boolean;
  readonly revision: number;
}

export interface PutOutcome {
  readonly kind: 'put';
  readonly revision: number;
  readonly previous: KeyRecord | null;
}

export interface DeleteRangeOutcome {
  readonly kind: 'delete-range';
  readonly revision: number;
  readonly deleted: number;
  /** Empty unless `prevKv` was set and the answer is awaited. */
  readonly previous: readonly KeyRecord[];
}

export type KvOutcome = RangeOutcome | PutOutcome | DeleteRangeOutcome | TxnOutcome;

export interface TxnOutcome {
  readonly kind: 'txn';
  readonly revision: number;
  readonly succeeded: boolean;
  readonly responses: readonly KvOutcome[];
}

export interface ProcedureOutcome {
  readonly kind: 'procedure';
  readonly revision: number;
  readonly result: Init<RunResponse>;
}

export interface CompactOutcome {
  readonly kind: 'compact';
  readonly revision: number;
}

export interface AlarmOutcome {
  readonly kind: 'alarm';
  readonly alarms: readonly { readonly memberId: bigint; readonly alarm: number }[];
}

/** The outcome of an operation that returns no data. */
export interface DoneOutcome {
  readonly kind: 'done';
}

export type Outcome =
  | PutOutcome
  | DeleteRangeOutcome
  | TxnOutcome
  | ProcedureOutcome
  | CompactOutcome
  | LeaseGrantOutcome
  | LeaseDeadlinesOutcome
  | AlarmOutcome
  | V2Outcome
  | LoginOutcome
  | DoneOutcome;
