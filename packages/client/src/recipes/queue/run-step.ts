/** Runs the steps of one queue: on a member if it can, and otherwise here, with transactions. */
import {
  homeOf,
  needsTicket,
  queueStep,
  REMINDERS,
  type Reading,
  type StepDecision,
  type StepResult,
  valueKeyOf,
} from '@quorate/procedures';
import {
  errorFacts,
  GrpcStatus,
  type Init,
  type QueueJob,
  type QueuePush,
  type QueueSettlement,
  QueueStep,
  type QueueTake,
} from '@quorate/proto';
import { concatBytes, toBytes, toText } from '../../base/bytes.ts';
import type { Clock } from '../../base/clock.ts';
import { fromStatus } from '../../base/errors.ts';
import type { AbortOptions, CallOptions } from '../../base/options.ts';
import type { Tracer } from '../../base/tracer.ts';
import { hasCode } from '../../base/waiting.ts';
import { contend, untilWon } from '../../keyspace/contention.ts';
import { absolute } from '../../kv/key-prefix.ts';
import type { Comparison, Op } from '../../kv/txn.ts';
import { callRun } from '../../rpc/run-on-member.ts';
import { clockOf, RECHECK_MS, type RecipeClient } from '../client.ts';
import { isFull } from '../full-store.ts';
import { checkName } from '../names.ts';
import { asTransaction, checkRefusal, commitDecision, decideInClient } from '../run-procedure.ts';
import type { DelayOptions } from './consume.ts';
import { MemoryLease } from './memory-lease.ts';

/** A part of a step, with a delay in place of its time. */
type Delayed<Part> = Omit<Init<Part>, 'dueMs'> & DelayOptions;
export type Push = Delayed<QueuePush> & { readonly value: Uint8Array };
export type Settlement = Delayed<QueueSettlement>;

export interface StepRequest {
  readonly pushes?: readonly Push[];
  readonly cancel?: string;
  readonly settlements?: readonly Settlement[];
  readonly take?: Init<QueueTake> | undefined;
}

/** An item whose delivery has begun. */
export interface Claimed extends QueueJob {
  readonly token: number;
}

export interface StepOutcome extends Omit<StepResult, 'jobs'> {
  /** Each has its value. */
  readonly jobs: readonly Claimed[];
  /** The error of a full store, if the take has passed over items because of it. */
  readonly shortage: unknown;
}

/** A `Txn` that has not been sent is one, and so is the argument of a function of `transact`. */
export interface OpenTransaction {
  if(condition: Comparison): unknown;
  append(op: Op): void;
}

/** Each queue has a folder of keys below this prefix. */
export const QUEUES_PREFIX = '/quorate/queues/';
/** The most settlements in one request. A request with a take has no more. */
export const MAX_SETTLED = 160;
/** The same for settlements with results, which must not make the request too large. */
const MAX_SETTLED_WITH_RESULTS = 64;

type Written = StepResult & { readonly revision: number };

/** The reminders that each transaction has got, since it must not write a key twice. */
const remindersOf = new WeakMap<OpenTransaction, Set<string>>();

export class StepRunner {
  readonly client: RecipeClient;
  readonly clock: Clock;
  readonly tracer: Tracer | undefined;
  readonly name: string;
  /** The queue's prefix. */
  readonly root: string;
  readonly #memory: MemoryLease;
  /**
   * Set for a while after a full store has refused a take. The next ones look only for what needs no room.
   */
  #sparing: { readonly error: unknown; readonly untilMs: number; sparedTo: string } | null = null;

  constructor(client: RecipeClient, name: string) {
    this.client = client;
    this.clock = clockOf(client);
    this.tracer = client.rpc?.settings.tracer;
    this.root = `${QUEUES_PREFIX}${checkName(name)}/`;
    this.name = name;
    this.#memory = new MemoryLease(client);
  }

  /** Repeats the step until it is finished. Usually that is one write. */
  async run(request: StepRequest, options: CallOptions = {}): Promise<StepOutcome> {
    const leases: bigint[] = [];
    let { settlements = [] } = request;
    const most = settlements.some(({ result }) => result) ? MAX_SETTLED_WITH_RESULTS : MAX_SETTLED;
    let sparing =
      request.take && this.#sparing && this.#sparing.untilMs > this.clock.monotonicMs()
        ? this.#sparing
        : null;
    for (let skipsChores = false; ;) {
      const isLast = settlements.length <= most;
      const take =
        request.take && isLast
          ? {
              ...request.take,
              knowsTickets: true,
              skipsChores,
              sparesRoom: sparing !== null,
              sparedTo: sparing?.sparedTo,
            }
          : undefined;
      let written: Written;
      try {
        written = await this.#write({ ...request, settlements: settlements.slice(0, most), take }, options);
      } catch (error) {
        if (take === undefined || sparing !== null || !isFull(error)) throw error;
        sparing = { error, untilMs: this.clock.monotonicMs() + RECHECK_MS, sparedTo: '' };
        continue;
      }
      leases.push(...written.leases);
      if (sparing && written.sparedTo) sparing.sparedTo = written.sparedTo;
      if (isLast && !written.isUnfinished) {
        if (take) this.#sparing = written.jobs.length > 0 ? sparing : null;
        const shortage = sparing?.sparedTo ? sparing.error : undefined;
        return { ...written, leases, shortage, jobs: await this.#withValues(written) };
      }
      // Chores must not keep a take from its items. A step that has settled may not have looked for any.
      skipsChores = settlements.length === 0 && !written.hasMoreChores;
      settlements = settlements.slice(written.leases.length);
    }
  }

  /**
   * Adds the writes of a push, or of one settlement, to a transaction, with the conditions that they need.
   */
  async runIn(
    transaction: OpenTransaction,
    request: StepRequest,
    options: CallOptions = {},
  ): Promise<StepResult> {
    const decision = await untilWon(this.clock, options.signal, async () => {
      const decided = await this.#decide(request, options);
      if (!decided?.result.isUnfinished) return decided;
      await this.#commit(decided, options);
      return null;
    });
    // The transaction may belong to another namespace.
    const wholeRoot = concatBytes(this.client.keyPrefix ?? toBytes(''), toBytes(this.root));
    const reminders = remindersOf.getOrInsert(transaction, new Set());
    const writes = decision.writes.filter(([name]) => {
      const key = toText(wholeRoot) + name;
      return !name.startsWith(`due/${REMINDERS.start}`) || (!reminders.has(key) && reminders.add(key));
    });
    const { conditions, ops } = asTransaction(wholeRoot, { ...decision, writes });
    for (const condition of conditions) transaction.if(absolute(condition));
    for (const op of ops) transaction.append(absolute(op));
    return decision.result;
  }

  /** Makes the reads of a procedure, all at one revision. */
  read<Found>(
    start: () => Reading<Found>,
    options: AbortOptions = {},
  ): Promise<{ found: Found; revision: number }> {
    function* boxed(): Reading<{ found: Found }> {
      return { found: yield* start() };
    }
    return untilWon(this.clock, options.signal, () =>
      decideInClient(this.client.kv, this.root, boxed(), options),
    );
  }

  /**
   * @returns 0 if the database is full. The take then gets a lease of its own, since it helps to make room.
   */
  async leaseForClaims(ttlSec: number): Promise<bigint> {
    try {
      return (await this.client.lease.grant(ttlSec)).id;
    } catch (error) {
      if (hasCode(error, 'NO_SPACE')) return 0n;
      throw error;
    }
  }

  /** The time by which steps go: the cluster's, or this program's where the server has none. */
  async nowMs(): Promise<number> {
    return Math.floor((await this.client.now?.()) ?? this.clock.wallMs());
  }

  #stepOf({ pushes, cancel, settlements, take }: StepRequest): Init<QueueStep> {
    const nowMs = Math.floor(this.clock.wallMs());
    const timed = <Part extends DelayOptions>(part: Part): Part =>
      part.delayMs ? { ...part, dueMs: nowMs + Math.ceil(part.delayMs) } : part;
    return { nowMs, pushes: pushes?.map(timed), cancel, settlements: settlements?.map(timed), take };
  }

  async #write(request: StepRequest, options: CallOptions): Promise<Written> {
    const { client, root } = this;
    const procedure = {
      key: toBytes(root),
      [needsLevel3(request) ? 'queue3' : 'queue']: this.#stepOf(request),
    };
    const response = await callRun(client.kv.rpc, procedure, options);
    if (response?.refusal === '') return { ...response.queue!, revision: Number(response.header?.revision) };
    // A cluster of level 2 refuses to touch tickets, which this client can do. Any other refusal comes again.
    if (request.pushes) checkRefusal(root, response?.refusal);
    // Only a member can grant a lease while the database is full.
    if (request.take?.lease === 0n)
      throw fromStatus(GrpcStatus.RESOURCE_EXHAUSTED, errorFacts.NO_SPACE.message);
    const attempt = async (): Promise<Written | null> => {
      const decision = await this.#decide(request, options);
      return decision && this.#commit(decision, options);
    };
    // All takes want the oldest item, so of those that run at the same time only one can win.
    return request.take !== undefined && !request.settlements?.length
      ? contend(client, root, options.signal, attempt)
      : untilWon(this.clock, options.signal, attempt);
  }

  async #decide(request: StepRequest, options: CallOptions): Promise<StepDecision | null> {
    const { client, root } = this;
    const clusterMs = (await client.now?.(options)) ?? null;
    const revision = request.pushes
      ? (await client.kv.put(`${root}sequence`, '', options)).header.revision
      : 0;
    const step = QueueStep.decode(QueueStep.encode(this.#stepOf(request)));
    const timeMs = clusterMs && Math.floor(clusterMs);
    const procedure = queueStep(step, { runner: 'client', level: 3, revision, timeMs });
    const decision = await decideInClient(client.kv, root, procedure, options);
    checkRefusal(root, decision?.refusal);
    if (decision?.grantTtlSec === undefined) return decision;
    const granted = await this.#memory.leaseFor(decision.grantTtlSec, decision.writes.length);
    const writes = decision.writes.map((write) =>
      write[2] === 0n ? ([write[0], write[1], granted] as const) : write,
    );
    return { ...decision, writes };
  }

  /** @returns null if another caller was faster */
  async #commit(decision: StepDecision, options: CallOptions): Promise<Written | null> {
    if (decision.writes.length === 0) return { ...decision.result, revision: 0 };
    try {
      const revision = await commitDecision(this.client.kv, this.root, decision, options);
      return revision === null ? null : { ...decision.result, revision };
    } catch (error) {
      if (decision.grantTtlSec === undefined || !hasCode(error, 'LEASE_NOT_FOUND')) throw error;
      this.#memory.drop();
      return null;
    }
  }

  /** A member sends only small values along. */
  async #withValues({ jobs, revision: token }: Written): Promise<Claimed[]> {
    const claimed = jobs.map((job) => ({ ...job, id: job.id || homeOf(job.position), token }));
    if (claimed.every(({ hasValue }) => hasValue)) return claimed;
    const completed = claimed.map(async (job): Promise<Claimed[]> => {
      if (job.hasValue) return [job];
      const stored = await this.client.kv.get(this.root + valueKeyOf(job.position));
      // It is gone only if this delivery has expired meanwhile.
      return stored === null ? [] : [{ ...job, value: stored.value }];
    });
    return (await Promise.all(completed)).flat();
  }
}

/** Whether an older member would do the step wrongly, or could not tell which ids were known. */
function needsLevel3({ pushes, cancel, settlements }: StepRequest): boolean {
  return Boolean(
    cancel ||
      pushes?.some((push) => push.id || needsTicket(push)) ||
      settlements?.some(({ result }) => result),
  );
}
