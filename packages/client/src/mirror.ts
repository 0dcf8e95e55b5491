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
 * must lie outside the prefix.
 */
import { copyBytes } from './bytes.ts';
import type { Client } from './connect.ts';
import { allKeys, prefix as withPrefix } from './range.ts';
import { type Op, op } from './txn.ts';

export interface MirrorOptions {
  /** Keys that are copied; all when empty. */
  readonly prefix?: string | Uint8Array;
  /** Replaces `prefix` in the destination's keys; `''` strips it. By default keys are unchanged. */
  readonly destinationPrefix?: string | Uint8Array;
  /** Skips the initial copy and starts with the changes of this revision. */
  readonly revision?: number;
  /** Changes in one transaction, at most. */
  readonly maxTxnOps?: number;
  /** For each read and write. `Infinity` waits for a cluster that is away. Default: the client's. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
}

export interface MirrorStep {
  /** The source revision up to which everything is copied; 0 until the initial copy is complete. */
  readonly revision: number;
  /** Keys written or deleted in this step. 0 if only the revision has advanced. */
  readonly keys: number;
}

const DEFAULT_TXN_OPS = 128;
/** A request may hold 1.5 MiB; a page of large values is written in several. */
const MAX_TXN_BYTES = 1024 * 1024;

/** Runs while it is iterated. Each step is yielded after it has been written. */
export async function* mirror(
  source: Client,
  destination: Client,
  options: MirrorOptions = {},
): AsyncGenerator<MirrorStep, void, void> {
  const { signal, timeoutMs, maxTxnOps = DEFAULT_TXN_OPS } = options;
  const from = copyBytes(options.prefix ?? '');
  const to = options.destinationPrefix === undefined ? from : copyBytes(options.destinationPrefix);
  const selector = from.length === 0 ? allKeys() : withPrefix(from);
  const rename = (key: Uint8Array): Uint8Array =>
    Uint8Array.from(Buffer.concat([to, key.subarray(from.length)]));
  const call = { ...(signal && { signal }), ...(timeoutMs !== undefined && { timeoutMs }) };
  const write = (ops: readonly Op[]) =>
    destination.kv
      .txn()
      .do(...ops)
      .commit(call);

  let next = options.revision ?? 0;
  if (next <= 0) {
    const { header } = await source.kv.range(selector, { limit: 1, keysOnly: true, ...call });
    const batch = new Batch(maxTxnOps);
    for await (const kv of source.kv.scan(selector, { revision: header.revision, ...call })) {
      const target = rename(kv.key);
      const bytes = target.length + kv.value.length;
      if (!batch.fits(bytes)) {
        yield await flush(batch, 0, write);
      }
      batch.add(op.put(target, kv.value), bytes);
    }
    yield await flush(batch, header.revision, write);
    next = header.revision + 1;
  }
  await using watch = source.watch(selector, {
    startRevision: next,
    // A partitioned member would stay silent. This way the watch resumes on one that has a leader.
    requireLeader: true,
    // Otherwise the last revision of a quiet prefix is soon compacted, and the mirror cannot be resumed.
    progress: true,
    ...(signal && { signal }),
    ...(timeoutMs !== undefined && { establishTimeoutMs: timeoutMs }),
  });
  for await (const { header, events } of watch) {
    if (events.length === 0 && header.revision >= next) yield { revision: header.revision, keys: 0 };
    let revision = 0;
    const batch = new Batch(maxTxnOps);
    const written = new Set<string>();
    for (const { type, kv } of events) {
      const name = Buffer.from(kv.key).toString('latin1');
      const target = rename(kv.key);
      const bytes = target.length + kv.value.length;
      // Keep a revision in one transaction if possible. A transaction cannot write a key twice.
      const full = !batch.fits(bytes) || written.has(name);
      if (batch.size > 0 && (kv.modRevision !== revision || full)) {
        // A revision that is split counts as copied only after its last part.
        yield await flush(batch, kv.modRevision === revision ? revision - 1 : revision, write);
        written.clear();
      }
      revision = kv.modRevision;
      written.add(name);
      batch.add(type === 'put' ? op.put(target, kv.value) : op.delete(target), bytes);
    }
    if (batch.size > 0) yield await flush(batch, revision, write);
  }
}

async function flush(
  batch: Batch,
  revision: number,
  write: (ops: readonly Op[]) => Promise<unknown>,
): Promise<MirrorStep> {
  const ops = batch.take();
  if (ops.length > 0) await write(ops);
  return { revision, keys: ops.length };
}

class Batch {
  readonly #maxOps: number;
  #ops: Op[] = [];
  #bytes = 0;

  constructor(maxOps: number) {
    this.#maxOps = Math.max(1, maxOps);
  }

  get size(): number {
    return this.#ops.length;
  }

  fits(bytes: number): boolean {
    return this.size === 0 || (this.size < this.#maxOps && this.#bytes + bytes <= MAX_TXN_BYTES);
  }

  add(change: Op, bytes: number): void {
    this.#ops.push(change);
    this.#bytes += bytes;
  }

  take(): Op[] {
    const ops = this.#ops;
    this.#ops = [];
    this.#bytes = 0;
    return ops;
  }
}
