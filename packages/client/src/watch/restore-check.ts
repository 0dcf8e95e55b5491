/**
 * Ends the watches whose revisions the cluster has lost, as after a restore from a backup. They would stay
 * silent until the store has reached their revision again, and miss every change up to there.
 *
 * A member that names a lower revision than a watch has seen may only be lagging. A linearizable read tells
 * the two apart: it cannot name a revision below one that was seen before it began.
 */
import { services } from '@quorate/proto';
import { asClientError, isRefusal, WatchCanceledError } from '../base/errors.ts';
import { defaults } from '../base/options.ts';
import { toHeader } from '../base/response.ts';
import type { RpcClient } from '../rpc/rpc-client.ts';
import type { WatchState } from './watch.ts';

const { Range } = services['etcdserverpb.KV'];

export class RestoreCheck {
  readonly #rpc: RpcClient;
  readonly #suspects = new Set<WatchState>();
  #isRunning = false;

  constructor(rpc: RpcClient) {
    this.#rpc = rpc;
  }

  /** Call it with the revision of each response that creates the watch or reports its progress. */
  observe(watch: WatchState, revision: bigint): void {
    if (revision >= watch.seenRevision) return;
    this.#suspects.add(watch);
    if (!this.#isRunning) void this.#run();
  }

  /** One read serves all the watches that are suspect when it begins. */
  async #run(): Promise<void> {
    this.#isRunning = true;
    while (!this.#rpc.closed.aborted) {
      for (const watch of this.#suspects) if (watch.ended) this.#suspects.delete(watch);
      if (this.#suspects.size === 0) break;
      const seen = new Map(Array.from(this.#suspects, (watch) => [watch, watch.seenRevision]));
      const [first] = this.#suspects;
      try {
        // Whoever may watch a key may also count it.
        const { header } = await this.#rpc.unary(Range, { key: first!.range.key, countOnly: true }, 'read');
        const revision = header?.revision ?? 0n;
        for (const [watch, seenRevision] of seen) {
          this.#suspects.delete(watch);
          if (revision >= seenRevision) continue;
          this.#rpc.highestRevision = revision;
          const text = `the revision went back from ${seenRevision} to ${revision}, as after a restore`;
          const details = { header: toHeader(header), compactRevision: 0, fromServer: false };
          watch.fail(new WatchCanceledError('REVISION_WENT_BACKWARDS', text, details));
        }
      } catch (thrown) {
        const error = asClientError(thrown);
        // Without an answer, the watch could not tell whether it misses events.
        if (isRefusal(error) && error.retry === 'no') first!.fail(error);
        else await this.#rpc.pause(undefined, defaults.watchBackoffMs.last).catch(() => {});
      }
    }
    this.#isRunning = false;
  }
}
