/**
 * What a member needs to know of each procedure, beside the code in `@quorate/procedures`. The compiler
 * demands a row for each that `RunRequest` can name. `procedure.ts` runs them.
 */
import type { WriteTransaction } from '@quorate/mvcc';
import {
  ackItems,
  addToCounter,
  claimItems,
  grantForKey,
  limitRate,
  MAX_TAKEN,
  type ProcedureDecision,
  putWithTtl,
  queueStep,
  type Reading,
  type StepDecision,
  valueKeyOf,
} from '@quorate/procedures';
import type { Init, QueueJob, QueueStep, RateRequest, RunRequest, RunResponse } from '@quorate/proto';
import { DomainError } from '../errors.ts';
import type { Lessor } from '../lease/lessor.ts';
import { LEASE_BYTES } from '../lease/operations.ts';
import type { Members } from '../membership/members.ts';
import { type Access, read, write } from '../operation/access.ts';
import { type Applying, type Cost, type FeatureLevel, PUT_BYTES } from '../operation/definition.ts';
import type { Leases } from './kv.ts';
import { keyOf } from './procedure-keys.ts';

export interface State {
  readonly leases: Leases & Pick<Lessor, 'isPastDeadline'>;
  readonly members: Pick<Members, 'hasFeature'>;
}

type Name = Exclude<keyof RunRequest, 'key'>;

/** The fields `level`, `access` and `cost` are those of a `Definition`. */
export interface Row<Asked, Decision = ProcedureDecision> {
  level(asked: Asked): FeatureLevel;
  access(key: Uint8Array, asked: Asked): Access;
  cost(key: Uint8Array, asked: Asked): Cost;
  /** One that reads nothing gives its decision at once. */
  run(asked: Asked, entry: Applying, state: State): Decision | Reading<Decision>;
  /** Whether clients renew the lease that it grants. Any other lease has a deadline. */
  readonly isRenewed?: true;
  /** How many more keys repeat the request's key. The call counts as a transaction with those would. */
  repeats?(asked: Asked): number;
  /** Where the cost is `charged-when-applied`, the bytes for which a full store refuses the decision. */
  chargedBytes?(key: Uint8Array, asked: Asked, decision: Decision, state: State): number;
  /** Without this, the answer is the decision's result. @param granted the lease that it asked for, or 0 */
  answer?(key: Uint8Array, decision: Decision, granted: bigint, entry: Applying): Init<RunResponse>;
}

/** So many deliveries of the first layout pass in a full store, so that consumers can empty a full queue. */
const FREE_DELIVERIES = 3;
/**
 * The most bytes of values in a queue's answer. The consumer reads the others, within the limits of reads.
 */
const MAX_ANSWER_BYTES = 64 * 1024;

const RATE: Row<RateRequest> = {
  level: () => 2,
  access: (key) => [read(key), write(key)],
  cost: () => 'charged-when-applied',
  run(rate, { timeMs }, { leases, members }) {
    // A lease without a deadline is never past it.
    const outlasts = (id: bigint, endMs: number): boolean =>
      leases.isPastDeadline(id, Number.POSITIVE_INFINITY) && !leases.isPastDeadline(id, endMs);
    return limitRate(rate, timeMs, members.hasFeature('clock') ? outlasts : undefined);
  },
  chargedBytes: (key, _, { writes: [window] }) => (window ? PUT_BYTES + key.length + window[1]!.length : 0),
};

const QUEUE: Row<QueueStep, StepDecision> = {
  level: () => 2,
  access: (root, { take }) => accessOfQueue(root, take?.lease || null),
  cost: (root, { pushes }) =>
    pushes.reduce((sum, { value }) => sum + PUT_BYTES + root.length + value.length, 0) ||
    'charged-when-applied',
  run(step, { transaction: { revision }, timeMs }, { members }) {
    // The rules of level 3 came with the cluster's clock, and rest on it.
    const level = members.hasFeature('clock') ? 3 : 2;
    return queueStep(step, { runner: 'member', level, revision, timeMs: level < 3 ? null : timeMs });
  },
  isRenewed: true,
  repeats: ({ pushes, settlements, take }) =>
    4 * (pushes.length + settlements.length + Math.min(take?.limit ?? 0, MAX_TAKEN)),
  chargedBytes: (root, { pushes }, { isCharged, writes }) =>
    isCharged && pushes.length === 0 ? writes.length * (PUT_BYTES + root.length) : 0,
  answer(root, { refusal, result }, granted, { transaction, isAwaited }) {
    result.lease ||= granted;
    if (isAwaited) result.jobs = withValues(transaction, root, result.jobs);
    return { refusal, queue: result };
  },
};

const PROCEDURES: {
  readonly [Each in Name]: Row<
    NonNullable<RunRequest[Each]>,
    Each extends 'queue' | 'queue3' ? StepDecision : ProcedureDecision
  >;
} = {
  add: {
    level: () => 1,
    access: (key) => [read(key), write(key)],
    cost: (key) => PUT_BYTES + key.length,
    run: addToCounter,
  },
  queue: QUEUE,
  queue3: { ...QUEUE, level: () => 3 },
  put: {
    level: () => 2,
    access: (key) => [write(key)],
    cost: (key, { value }) => LEASE_BYTES + PUT_BYTES + key.length + value.length,
    run: putWithTtl,
  },
  grant: {
    level: () => 2,
    access: (key) => [write(key)],
    cost: () => LEASE_BYTES,
    run: grantForKey,
    answer: (_key, _decision, lease) => ({ lease }),
  },
  rate: RATE,
  admit: { ...RATE, level: () => 3 },
  // Only old logs hold these two.
  claim: {
    level: () => 1,
    access: (root, { lease }) => accessOfQueue(root, lease),
    cost: () => 'charged-when-applied',
    run: claimItems,
    chargedBytes(root, { lease }, { result: { deliveries = [] } }, { leases, members }) {
      // The state's hash includes the refusal, and here a missing lease comes before a full store.
      if (!members.hasFeature('charged-claims') || (lease !== 0n && !leases.exists(lease))) return 0;
      return deliveries.filter(({ attempt }) => attempt > FREE_DELIVERIES).length * (PUT_BYTES + root.length);
    },
  },
  ack: {
    level: () => 1,
    access: (root) => accessOfQueue(root, null),
    cost: () => 'frees',
    run: ackItems,
  },
};

/** The procedure of a request from a later release, or of an empty one. Applying it is refused. */
const UNKNOWN: Row<unknown> = {
  level: () => 1,
  access: (root) => accessOfQueue(root, null),
  cost: () => 'frees',
  run() {
    throw new DomainError('NOT_CAPABLE');
  },
};

const NAMES = Object.keys(PROCEDURES) as readonly Name[];

/** @returns the row of the one procedure that a request names, and its part of the request */
export function procedureOf(request: RunRequest): readonly [row: Row<unknown>, asked: unknown] {
  for (const name of NAMES)
    if (request[name] !== undefined) return [PROCEDURES[name] as Row<unknown>, request[name]];
  return [UNKNOWN, undefined];
}

/** A queue's procedures touch only keys whose name after its prefix begins with a lower-case letter. */
function accessOfQueue(root: Uint8Array, lease: bigint | null): Access {
  const range = [keyOf(root, 'a'), keyOf(root, '{')] as const;
  const access = [read(...range), write(...range)];
  return lease === null ? access : [...access, { kind: 'write-lease', id: lease }];
}

function withValues(transaction: WriteTransaction, root: Uint8Array, jobs: readonly QueueJob[]): QueueJob[] {
  let roomBytes = MAX_ANSWER_BYTES;
  return jobs.map((job) => {
    if (roomBytes < 0) return job;
    const { value } = transaction.get(keyOf(root, valueKeyOf(job.position)))!;
    roomBytes -= value.length;
    return roomBytes < 0 ? job : Object.assign(job, { hasValue: true, value: Buffer.from(value) });
  });
}
