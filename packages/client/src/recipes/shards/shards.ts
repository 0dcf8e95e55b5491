/**
 * Divides numbered shards among the programs that are alive. There is no coordinator: after each change, a
 * replica reads the layout, claims what it lacks, and gives up what it has too much. It deletes a shard's key
 * only once its function has ended.
 */
import { concatBytes, toBytes } from '../../base/bytes.ts';
import { checkOptions, is, type Rules } from '../../base/check-options.ts';
import { localError } from '../../base/errors.ts';
import { prefix } from '../../base/range.ts';
import type { TxnResult } from '../../base/response.ts';
import { anySignal, sleep, throwIfAborted, untilAborted } from '../../base/waiting.ts';
import { Agreement } from '../../concurrency/agreement.ts';
import type { LeaseSession } from '../../concurrency/lease-session.ts';
import { HOLD_RULES, type HoldOptions, type LockScope, withSessions } from '../../concurrency/scopes.ts';
import { eventsAfter, readWithLeader } from '../../keyspace/following.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { absolute } from '../../kv/key-prefix.ts';
import { compare, op, type Txn } from '../../kv/txn.ts';
import { runThroughFullStore, throughFullStore } from '../full-store.ts';
import { checkName } from '../names.ts';
import { report } from '../report.ts';
import { Layout, MAX_SHARDS, ownerKey, replicaKey, SHARDS_PREFIX } from './layout.ts';

/** What the function of `shards` gets. Its signal is also aborted when the shard is to move. */
export interface ShardScope extends LockScope {
  /** From 0 to one less than the count. */
  readonly shard: number;
}

export interface ShardsOptions extends HoldOptions {
  /** Gets each error of the function, which then runs again a second later. Default: `console.error`. */
  readonly onError?: ((error: unknown, shard: number) => unknown) | undefined;
}

interface Job {
  readonly name: string;
  readonly count: number;
  readonly agreement: Agreement;
  readonly work: (scope: ShardScope) => unknown;
  readonly options: ShardsOptions;
}

/** One ownership of a shard. */
interface Task {
  /** That at which its key was created. */
  readonly revision: number;
  readonly aborter: AbortController;
  /** It never rejects. */
  readonly ended: Promise<void>;
}

const RULES: Rules<ShardsOptions> = { ...HOLD_RULES, onError: is.function };
const RESTART_MS = 1_000;

/** @internal */
export async function shards(
  client: Keyspace,
  name: string,
  count: number,
  work: (scope: ShardScope) => unknown,
  options: ShardsOptions,
): Promise<void> {
  checkOptions(options, RULES);
  checkOptions({ work: work ?? null }, { work: is.function });
  if (!Number.isInteger(count) || count < 1 || count > MAX_SHARDS)
    throw localError('INVALID_ARGUMENT', `the number of shards is a whole number from 1 to ${MAX_SHARDS}`);
  const agreement = new Agreement(
    SHARDS_PREFIX + checkName(name),
    count,
    (theirs) => `"${name}" is in use with ${theirs} shards, and this call asks for ${count}`,
  );
  const job = { name, count, agreement, work, options };
  const run = (): Promise<void> =>
    withSessions(client, options, (session) => new Replica(job, session).run());
  await runThroughFullStore(client.rpc.clock, subjectOf(name), run, options.signal);
}

function subjectOf(name: string): string {
  return `the set of shards "${name}"`;
}

/** A replica for the time of one session. */
class Replica {
  readonly #job: Job;
  readonly #session: LeaseSession;
  readonly #client: Keyspace;
  readonly #failure = new AbortController();
  /** Aborted when the replica ends, for whatever reason. */
  readonly #signal: AbortSignal;
  /** The latest of each shard. One that has ended stays, since an old read may still show its key. */
  readonly #tasks = new Map<number, Task>();

  constructor(job: Job, session: LeaseSession) {
    this.#job = job;
    this.#session = session;
    this.#client = session.client;
    this.#signal = anySignal(anySignal(session.signal, this.#failure.signal), job.options.signal);
    // The loop may be waiting for an answer, and the functions must not learn of a loss that late.
    this.#signal.addEventListener('abort', () => {
      for (const { aborter } of this.#tasks.values()) aborter.abort(this.#signal.reason);
    });
  }

  async run(): Promise<'again'> {
    await this.#follow().catch((error: unknown) => this.#failure.abort(error));
    const { reason } = this.#signal;
    await Promise.all(this.#tasks.values().map(({ ended }) => ended));
    if (this.#session.signal.aborted) return 'again';
    throw reason;
  }

  async #follow(): Promise<never> {
    const client = this.#client;
    const signal = this.#signal;
    const job = this.#job;
    const { path } = job.agreement;
    const all = prefix(`${path}/`);
    for (;;) {
      const { kvs, header } = await readWithLeader(client, (call) => client.kv.range(all, call), signal);
      throwIfAborted(signal);
      const layout = new Layout(path, job.count, kvs);
      const isReplica = layout.replicas.includes(this.#session.leaseId);
      this.#adjustTasks(layout, isReplica ? layout.shareOf(this.#session.leaseId) : job.count);
      if (!isReplica) await this.#join();
      else await Promise.all(layout.claimsOf(this.#session.leaseId).map((shard) => this.#claim(shard)));
      for await (const _ of eventsAfter(client, all, header.revision, { signal })) break;
    }
  }

  async #join(): Promise<void> {
    const { agreement } = this.#job;
    const { leaseId: lease } = this.#session;
    const joining = this.#client.kv
      .txn()
      .if(...agreement.conditions)
      .do(op.put(replicaKey(agreement.path, lease), '', { lease }))
      .else(...agreement.reads);
    const result = await this.#commit(joining);
    if (!result.succeeded) throw agreement.disagreement(result);
  }

  /** The next read shows whether it has worked. */
  #claim(shard: number): Promise<unknown> {
    const key = ownerKey(this.#job.agreement.path, shard);
    const put = op.put(key, '', { lease: this.#session.leaseId });
    return this.#commit(
      this.#client.kv
        .txn()
        .if(compare.createRevision(key, '=', 0))
        .do(put),
    );
  }

  #commit(txn: Txn): Promise<TxnResult> {
    return throughFullStore(
      this.#client.rpc.clock,
      subjectOf(this.#job.name),
      () => txn.commit(),
      this.#signal,
    );
  }

  /** Ends the tasks of lost shards, begins those of new ones, and ends those beyond the share. */
  #adjustTasks(layout: Layout, share: number): void {
    for (const [shard, { revision, aborter }] of this.#tasks)
      if (!aborter.signal.aborted && layout.owners[shard]?.createRevision !== revision)
        aborter.abort(localError('LOCK_LOST', 'the key of the shard is gone'));
    const own = layout.shardsOf(this.#session.leaseId).map((shard) => {
      const revision = layout.owners[shard]!.createRevision;
      const known = this.#tasks.get(shard);
      return known?.revision === revision ? known : this.#begin(shard, revision, known);
    });
    const kept = own.filter(({ aborter }) => !aborter.signal.aborted).sort((a, b) => a.revision - b.revision);
    for (const { aborter } of kept.slice(share))
      aborter.abort(localError('CANCELLED', 'the shard moves to another replica'));
  }

  #begin(shard: number, revision: number, former: Task | undefined): Task {
    const { kv, keyPrefix } = this.#client;
    const key = toBytes(ownerKey(this.#job.agreement.path, shard));
    const guard = absolute(compare.createRevision(concatBytes(keyPrefix, key), '=', revision));
    const aborter = new AbortController();
    const own = async (): Promise<void> => {
      await former?.ended;
      await this.#work({ shard, guard, revision, signal: aborter.signal });
      // A replica that ends gives up all its shards at once, with its lease.
      if (!this.#signal.aborted) await this.#commit(kv.txn().if(guard).do(op.delete(key)));
    };
    const task = { revision, aborter, ended: own().catch((error: unknown) => this.#failure.abort(error)) };
    this.#tasks.set(shard, task);
    return task;
  }

  /** Resolves once the signal is aborted and the function has ended. */
  async #work(scope: ShardScope): Promise<void> {
    const { name, work, options } = this.#job;
    const { shard, signal } = scope;
    while (!signal.aborted) {
      try {
        await work(scope);
        await untilAborted(signal);
      } catch (error) {
        if (signal.aborted) return;
        await report(options.onError, `the shard ${shard} of "${name}"`, error, shard);
        await sleep(RESTART_MS, signal, this.#client.rpc.clock).catch(() => {});
      }
    }
  }
}
