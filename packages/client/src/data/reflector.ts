/**
 * Keeps a copy of a range up to date. The range is listed at one revision and then followed by a watch, so
 * the copy always shows a state that the store has had, with each transaction whole.
 *
 * It lists again when its history is gone, and after an outage: a restore of etcd need not show in revisions.
 */

import { services } from '@quorate/proto';
import { type Clock, upkeepOf } from '../base/clock.ts';
import type { CallOptions } from '../base/options.ts';
import { type KeyRange, toRange } from '../base/range.ts';
import { hasCode, isHistoryLost, isOutage, sleep, throwIfAborted } from '../base/waiting.ts';
import { readWithLeader, watchAfter } from '../keyspace/following.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { KeyPrefix } from '../kv/key-prefix.ts';
import { WatchHub } from '../watch/watch-hub.ts';
import { listAt, listWatching, readHeader, revisionAfter, type Source, tooLate } from './read-listing.ts';
import type { ViewContent } from './view-content.ts';

const CONFIRM_INTERVAL_MS = 2_000;
const STALE_AFTER_MS = 5_000;
/** The pause before a listing is repeated, so that a view cannot keep its cluster busy. */
const LIST_AGAIN_MS = { first: 50, last: 2_000 };
/**
 * A member that is behind ignores a request for progress, or answers too early, so the request is repeated.
 */
const ASK_AGAIN_MS = { first: 2, last: 100 };

export class Reflector<Value> implements Source<Value> {
  /** The store held exactly this content at this revision. */
  revision = 0;
  readonly client: Keyspace;
  /** Confirming is upkeep, so the content does not grow stale while idle time is skipped. */
  readonly #upkeep: Clock;
  readonly range: KeyRange;
  readonly content: ViewContent<Value>;
  readonly #closed: AbortSignal;
  /** The cluster that `revision` belongs to. */
  #clusterId = 0n;
  /** When the content was last known to be current. Null while it has to be listed again. */
  #confirmedMs: number | null = null;
  /** When the listing began that the content goes back to. */
  #listedMs = 0;
  /** Ends the watch. Its argument says whether the range has to be listed again. */
  #interrupt: (mustList: boolean) => void = () => {};
  /**
   * A stream for this reflector alone, from the first time that it needs a progress report. etcd gives none
   * on a stream where any other watch is behind, or waits for the next revision.
   */
  #ownHub: WatchHub | undefined;
  #trustsProgress: boolean | undefined;
  /** Whether a compaction has ever overtaken a listing. Later ones then need no history. */
  #wasOvertaken = false;
  /** Wakes `catchUp` after each step. */
  #onStep: () => void = () => {};

  constructor(client: Keyspace, range: KeyRange, content: ViewContent<Value>, closed: AbortSignal) {
    this.client = client;
    this.#upkeep = upkeepOf(client.rpc.clock);
    this.range = range;
    this.content = content;
    this.#closed = closed;
  }

  get isStale(): boolean {
    return this.#confirmedMs === null || this.#upkeep.monotonicMs() - this.#confirmedMs > STALE_AFTER_MS;
  }

  async list(call: CallOptions): Promise<void> {
    for (let pauseMs = LIST_AGAIN_MS.first; ; pauseMs = Math.min(2 * pauseMs, LIST_AGAIN_MS.last)) {
      try {
        return await this.#listOnce(call);
      } catch (error) {
        if (!isHistoryLost(error)) throw error;
      }
      await sleep(pauseMs, call.signal, this.client.rpc.clock);
      this.#trustsProgress ??= await hasOrderedProgress(this.client, call.signal);
      this.#wasOvertaken = true;
    }
  }

  async #listOnce(call: CallOptions): Promise<void> {
    const beganMs = this.#upkeep.monotonicMs();
    const header = await readHeader(this, call);
    const { listing, revision, changed } = await (this.#wasOvertaken && this.#trustsProgress
      ? listWatching(this, this.#ownStream(), call)
      : listAt(this, header.revision, call));
    throwIfAborted(this.#closed);
    this.content.replace(listing, changed);
    [this.revision, this.#clusterId, this.#listedMs] = [revision, header.clusterId, beganMs];
    this.#confirmedMs = this.#upkeep.monotonicMs();
    this.#onStep();
  }

  /** Follows the store after the first `list`. It rejects when it is closed, or cannot go on. */
  async run(): Promise<never> {
    for (;;) {
      if (!(await this.#follow())) continue;
      this.#confirmedMs = null;
      await readWithLeader(this.client, (call) => this.list(call), this.#closed);
    }
  }

  /**
   * Resolves once the content has every write that was acknowledged before this call. A linearizable read
   * names the revision to wait for. If no event of the range has that revision, a progress report says that
   * none is missing. Only one call may run at a time.
   */
  async catchUp(): Promise<void> {
    const signal = this.#closed;
    const { client } = this;
    const [askedMs, shown] = [this.#upkeep.monotonicMs(), this.revision];
    const { revision, clusterId } = await readHeader(this, { signal, requireLeader: true });
    for (let pauseMs = ASK_AGAIN_MS.first; this.#listedMs < askedMs;) {
      if (this.#confirmedMs !== null) {
        if (revision < shown || clusterId !== this.#clusterId) this.#interrupt(true);
        else if (this.revision >= revision) {
          this.#confirmedMs = Math.max(this.#confirmedMs, askedMs);
          return;
        } else if (this.#trustsProgress === undefined) {
          this.#trustsProgress = await hasOrderedProgress(client, signal);
          continue;
        } else this.#requestProgress();
      }
      const step = Promise.withResolvers<void>();
      const timer = client.rpc.clock.setTimer(pauseMs, step.resolve);
      this.#onStep = () => (this.revision >= revision || this.#listedMs >= askedMs) && step.resolve();
      await step.promise;
      timer.cancel();
      throwIfAborted(signal);
      if (
        this.revision < revision &&
        this.#upkeep.monotonicMs() - askedMs > client.rpc.settings.callTimeoutMs
      )
        throw tooLate(client);
      pauseMs = Math.min(2 * pauseMs, ASK_AGAIN_MS.last);
    }
  }

  #requestProgress(): void {
    if (!this.#trustsProgress) this.#interrupt(true);
    else if (this.#ownHub) this.#ownHub.requestProgress();
    else {
      this.#ownStream();
      this.#interrupt(false);
    }
  }

  /** @returns whether the range has to be listed again, before another watch takes over */
  async #follow(): Promise<boolean> {
    const ending = new AbortController();
    const signal = AbortSignal.any([ending.signal, this.#closed]);
    const interrupted = Promise.withResolvers<boolean>();
    this.#interrupt = interrupted.resolve;
    const stopObserving = this.client.rpc.endpoints.observe(({ state }) => {
      if (state !== 'connected') interrupted.resolve(true);
    });
    const watcher = this.#ownHub ? this.#ownStream() : this.client;
    try {
      const work = [this.#applyEvents(watcher, signal), this.#keepConfirming(watcher, signal)];
      return (await Promise.race([...work, interrupted.promise])) ?? true;
    } catch (error) {
      if (!isOutage(error) && !isHistoryLost(error)) throw error;
      return true;
    } finally {
      stopObserving();
      ending.abort();
    }
  }

  #ownStream(): Pick<Keyspace, 'watch'> & Pick<WatchHub, 'requestProgress'> {
    this.#ownHub ??= new WatchHub(this.client.rpc, true, new Set());
    const [hub, prefix] = [this.#ownHub, new KeyPrefix(this.client.keyPrefix)];
    return {
      watch: (selector, options = {}) =>
        prefix.watch(selector, hub.watch(prefix.range(toRange(selector)), options)),
      requestProgress: () => hub.requestProgress(),
    };
  }

  async #applyEvents(watcher: Pick<Keyspace, 'watch'>, signal: AbortSignal): Promise<void> {
    for await (const batch of watchAfter(watcher, this.range, this.revision, { signal })) {
      if (batch.header.clusterId !== 0n && batch.header.clusterId !== this.#clusterId) return;
      const changes = await this.content.updatesOf(batch);
      // A new listing may have begun while the values were validated.
      if (signal.aborted) return;
      this.content.apply(changes);
      this.revision = revisionAfter(batch, this.revision);
      this.#onStep();
    }
  }

  /**
   * A watch is silent both when nothing changes and when its member is frozen or behind. The answer to a new
   * watch comes on the same stream, and so tells which it is. Resolves if the store has another history now.
   */
  async #keepConfirming(watcher: Pick<Keyspace, 'watch'>, signal: AbortSignal): Promise<void> {
    const call = { signal, requireLeader: true };
    for (;;) {
      await sleep(CONFIRM_INTERVAL_MS, signal, this.#upkeep);
      const [askedMs, shown] = [this.#upkeep.monotonicMs(), this.revision];
      const { revision, clusterId } = await readHeader(this, call);
      if (revision < shown || clusterId !== this.#clusterId) return;
      if (revision > this.revision) {
        await using probe = watcher.watch(this.range.key, call);
        if ((await probe.created).revision < revision) continue;
      }
      if (!signal.aborted) this.#confirmedMs = askedMs;
    }
  }
}

/** Before 3.5.13, etcd's progress reports could overtake events. `catchUp` then lists the range instead. */
async function hasOrderedProgress({ rpc }: Keyspace, signal: AbortSignal | undefined): Promise<boolean> {
  try {
    const { version } = await rpc.unary(services['etcdserverpb.Maintenance'].Status, {}, 'read', {
      ...(signal && { signal }),
    });
    return version.localeCompare('3.5.13', 'en', { numeric: true }) >= 0;
  } catch (error) {
    // Only later releases keep their version from users other than root.
    if (hasCode(error, 'PERMISSION_DENIED')) return true;
    throw error;
  }
}
