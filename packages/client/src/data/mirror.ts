/**
 * Copies the keys under a prefix to another cluster and keeps them up to date.
 *
 *     for await (const step of mirror(source, destination, { prefix: 'app/' })) console.log(step);
 *
 * The initial copy reads all keys at one revision, page by page. After that, each revision's changes are
 * written in one transaction if they fit `maxTxnOps`. Leases are not copied, but the deletions they cause
 * are. Keys that exist only in the destination are left alone.
 *
 * Resume a stopped mirror with `revision: last.revision + 1`. If that fails with COMPACTED, clear the
 * destination and start over, because the deletions in between are lost. Within one cluster, the destination
 * must lie outside the prefix. The destination's user needs to read as well as write.
 */

import { type Bytes, concatBytes, copyBytes } from '../base/bytes.ts';
import { checkOptions, is, type Rules } from '../base/check-options.ts';
import { allKeys, between, keyAfter, prefix as withPrefix } from '../base/range.ts';
import { hasCode, throughOutages } from '../base/waiting.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { inBatches, type KeyWrite, toOp } from '../kv/batches.ts';
import { absolute } from '../kv/key-prefix.ts';
import { compare, op } from '../kv/txn.ts';

export interface MirrorOptions {
  /** Keys that are copied; all when empty. */
  readonly prefix?: string | Uint8Array;
  /** Replaces `prefix` in the destination's keys; `''` strips it. By default keys are unchanged. */
  readonly destinationPrefix?: string | Uint8Array;
  /** Skips the initial copy and starts with the changes of this revision. */
  readonly revision?: number;
  /** Changes in one transaction, at most. */
  readonly maxTxnOps?: number;
  /** How long each read and write may wait for a cluster that is away. Default: without limit. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
}

export interface MirrorStep {
  /** The source revision up to which everything is copied; 0 until the initial copy is complete. */
  readonly revision: number;
  /** Keys written or deleted in this step. 0 if only the revision has advanced. */
  readonly keys: number;
}

const RULES: Rules<MirrorOptions> = {
  prefix: is.bytes,
  destinationPrefix: is.bytes,
  revision: is.integer,
  maxTxnOps: is.number,
  timeoutMs: is.number,
  signal: is.signal,
};

/**
 * Written after a write got no answer. It lies outside every namespace, and all mirrors of a cluster share
 * it.
 */
const FENCE_KEY = '/quorate/mirror-fence';
/** Far longer than a request stays in any network or queue. */
const FENCE_TTL_SEC = 3_600;
const PAGE_KEYS = 1_000;
const DEFAULT_TXN_OPS = 128;
/** A request may hold 1.5 MiB; a page of large values is written in several. */
const MAX_TXN_BYTES = 1024 * 1024;

/** Runs while it is iterated. Each step is yielded after it has been written. */
export async function* mirror(
  source: Keyspace,
  destination: Keyspace,
  options: MirrorOptions = {},
): AsyncGenerator<MirrorStep, void, void> {
  const {
    signal,
    timeoutMs = Number.POSITIVE_INFINITY,
    maxTxnOps = DEFAULT_TXN_OPS,
  } = checkOptions(options, RULES);
  const from = copyBytes(options.prefix ?? '');
  const to = options.destinationPrefix === undefined ? from : copyBytes(options.destinationPrefix);
  const selector = from.length === 0 ? allKeys() : withPrefix(from);
  const rename = (key: Uint8Array): Uint8Array => concatBytes(to, key.subarray(from.length));
  const call = { ...(signal && { signal }), timeoutMs };
  const { clock } = destination.rpc;
  const patiently = <T>(attempt: () => Promise<T>): Promise<T> =>
    throughOutages(attempt, { signal, clock, deadlineMs: clock.monotonicMs() + timeoutMs });
  let destinationRevision = 0;
  let mayUseFence = true;
  // An attempt that got no answer may still arrive. So each one holds only while neither its keys nor the
  // fence have been written since it was sent. The fence is needed because a deleted key has no revision.
  const tryWrite = (changes: readonly KeyWrite[]) => {
    const unchanged = (key: Bytes) => compare.modRevision(key, '<', destinationRevision + 1);
    const fence = mayUseFence ? [absolute(unchanged(FENCE_KEY))] : [];
    return destination.kv
      .txn()
      .if(...[...fence, ...changes.map(({ key }) => unchanged(key))].slice(0, Math.max(1, maxTxnOps)))
      .do(...changes.map(toOp))
      .commit(call);
  };
  const raiseFence = async (): Promise<void> => {
    const { id: lease } = await destination.lease.grant(FENCE_TTL_SEC, call);
    const raising = destination.kv.txn().do(absolute(op.put(FENCE_KEY, '', { lease })));
    destinationRevision = (await raising.commit(call)).header.revision;
  };
  const write = async (changes: readonly KeyWrite[]): Promise<void> => {
    let isWritten = false;
    let attempts = 0;
    let answers = 0;
    while (!isWritten) {
      try {
        const { succeeded, header } = await patiently(() => {
          attempts++;
          return tryWrite(changes);
        });
        answers++;
        destinationRevision = header.revision;
        if (succeeded && attempts > answers && mayUseFence) await patiently(raiseFence);
        isWritten = succeeded;
      } catch (error) {
        // The user's rights may cover only the destination's keys.
        if (mayUseFence && hasCode(error, 'PERMISSION_DENIED')) mayUseFence = false;
        else throw error;
      }
    }
  };

  let next = options.revision ?? 0;
  if (next <= 0) {
    let [revision, copied] = [0, 0];
    async function* readAll(): AsyncGenerator<KeyWrite> {
      for (let rest = selector; ;) {
        const page = await patiently(() => source.kv.range(rest, { revision, limit: PAGE_KEYS, ...call }));
        revision ||= page.header.revision;
        for (const { key, value } of page.kvs) yield { key: rename(key), value };
        if (!page.more) break;
        rest = between(keyAfter(page.kvs.at(-1)!.key), rest.end);
      }
      next = revision + 1;
    }
    for await (const batch of inBatches(readAll(), maxTxnOps, MAX_TXN_BYTES)) {
      await write(batch);
      copied += batch.length;
      // Only the last batch comes after the end of the reading.
      yield { revision: next > 0 ? revision : 0, keys: batch.length };
    }
    if (copied === 0) yield { revision, keys: 0 };
  }
  await using watch = source.watch(selector, {
    startRevision: next,
    // A partitioned member would stay silent. This way the watch resumes on one that has a leader.
    requireLeader: true,
    // Otherwise the last revision of a quiet prefix is soon compacted, and the mirror cannot be resumed.
    progress: true,
    ...(signal && { signal }),
    establishTimeoutMs: timeoutMs,
  });
  for await (const { header, events } of watch) {
    if (events.length === 0 && header.revision >= next) yield { revision: header.revision, keys: 0 };
    for (const [revision, same] of Map.groupBy(events, ({ kv }) => kv.modRevision)) {
      const changes = same.map(({ type, kv }) => ({
        key: rename(kv.key),
        value: type === 'put' ? kv.value : null,
      }));
      for await (const batch of inBatches(changes, maxTxnOps, MAX_TXN_BYTES)) {
        await write(batch);
        // A revision that is split counts as copied only after its last part.
        yield { revision: batch.at(-1) === changes.at(-1) ? revision : revision - 1, keys: batch.length };
      }
    }
  }
}
