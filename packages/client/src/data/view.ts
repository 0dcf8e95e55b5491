/**
 * A copy of a range in memory. It is listed at one revision and then follows a watch, so it always shows a
 * state that the store has had, with each transaction whole.
 *
 * It lists again when its history is gone, and after an outage: a restore of etcd need not show in revisions.
 */
import { type Bytes, copyBytes, equalBytes, idOf } from '../base/bytes.ts';
import { checkOptions } from '../base/check-options.ts';
import { asClientError, type ClientError, InvalidValueError } from '../base/errors.ts';
import { ABORT_RULES, type AbortOptions, type CallOptions } from '../base/options.ts';
import { printable } from '../base/printable.ts';
import { copyRange, type KeyRange, type KeySelector } from '../base/range.ts';
import { type KeyValue, withBytes } from '../base/response.ts';
import { isHistoryLost, isOutage, sleep } from '../base/waiting.ts';
import { readWithLeader, watchAfter } from '../keyspace/following.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';

/**
 * A key's new state. Only a collection reports `invalid`, for a stored value that does not fit its schema.
 */
export type Change<Value> =
  | { readonly type: 'put'; readonly key: string; readonly value: Value }
  | { readonly type: 'delete'; readonly key: string; readonly value: null }
  | ([Value] extends [KeyValue]
      ? never
      : {
          readonly type: 'invalid';
          readonly key: string;
          readonly value: null;
          readonly error: InvalidValueError;
        });

/** Keys in memory that follow the store. Iterating gives the keys and their values, in key order. */
export interface View<Value = KeyValue>
  extends Iterable<[key: string, value: Value]>,
    Disposable,
    AsyncDisposable {
  /** The number of keys. */
  readonly size: number;
  /** The store held exactly this content at this revision. */
  readonly revision: number;
  /**
   * True while the content may be old: without a connection, when the cluster has not confirmed it for five
   * seconds, and after the view has ended. The last content stays readable.
   */
  readonly stale: boolean;
  /** Why the view has ended, such as a revoked permission. It is null while it runs, and after `close`. */
  readonly error: ClientError | null;
  /**
   * The value of a key, or null. It takes the whole key, as `kv.get` does.
   * @throws InvalidValueError in a collection, if that key's value does not fit
   */
  get(key: Bytes): Value | null;
  /** Whether the key exists. */
  has(key: Bytes): boolean;
  /**
   * The differences from now on. Each has been applied when it is yielded, and a slow reader gets only the
   * latest state of a key. It ends with the view, and throws its `error`.
   */
  changes(): AsyncIterableIterator<Change<Value> & { readonly previous: Value | null }>;
  /** Stops following the store. */
  close(): void;
}

/** @internal May throw an `InvalidValueError`. */
export type Decode<Value> = (kv: KeyValue) => Value | Promise<Value>;

/** @internal A record, and either its value or why it has none. */
export interface Decoded<Value> {
  readonly kv: KeyValue;
  readonly value: Value | null;
  readonly error?: InvalidValueError;
}

const CONFIRM_INTERVAL_MS = 2_000;
const STALE_AFTER_MS = 5_000;

/** @internal */
export async function tryDecode<Value>(kv: KeyValue, decode: Decode<Value>): Promise<Decoded<Value>> {
  try {
    return { kv, value: await decode(kv) };
  } catch (error) {
    if (!(error instanceof InvalidValueError)) throw error;
    return { kv, value: null, error };
  }
}

/** @internal @param now undefined if the key was deleted */
export function toChange<Value>(key: string, now: Decoded<Value> | undefined): Change<Value> {
  if (now?.error) return { type: 'invalid', key, value: null, error: now.error } as Change<Value>;
  return now ? { type: 'put', key, value: now.value as Value } : { type: 'delete', key, value: null };
}

/** @internal The first listing fails like any call, so that a wrong address or permission is noticed. */
export async function openView<Value>(
  client: Keyspace,
  selector: KeySelector,
  decode: Decode<Value>,
  options: AbortOptions,
): Promise<View<Value>> {
  const { signal } = checkOptions(options, ABORT_RULES);
  const view = new LiveView(client, copyRange(selector), decode);
  await view.start(signal);
  return view;
}

/** A reader of `changes`. */
interface Reader<Value> {
  /** For each key that has changed, the state that the reader last knew. */
  readonly known: Map<string, Decoded<Value> | undefined>;
  readonly waiting: (() => void)[];
}

class LiveView<Value> implements View<Value> {
  static {
    printable(LiveView.prototype, ['revision', 'stale', 'entries']);
  }

  revision = 0;
  error: ClientError | null = null;
  private readonly client: Keyspace;
  private readonly range: KeyRange;
  private readonly decode: Decode<Value>;
  /** By the `idOf` their keys. */
  private readonly records = new Map<string, Decoded<Value>>();
  private readonly readers = new Set<Reader<Value>>();
  private readonly closing = new AbortController();
  /** When the content was last known to be current. Null while no watch follows the store. */
  private confirmedMs: number | null = null;

  constructor(client: Keyspace, range: KeyRange, decode: Decode<Value>) {
    this.client = client;
    this.range = range;
    this.decode = decode;
  }

  get size(): number {
    return this.records.size;
  }

  get stale(): boolean {
    if (this.confirmedMs === null || this.closing.signal.aborted) return true;
    return performance.now() - this.confirmedMs > STALE_AFTER_MS;
  }

  /** For printing, which an invalid value must not fail. */
  get entries(): Record<string, unknown> {
    return Object.fromEntries(
      this.records.values().map(({ kv, value, error }) => [kv.name, error?.message ?? value]),
    );
  }

  get(key: Bytes): Value | null {
    const record = this.records.get(idOf(key));
    if (record?.error) throw record.error;
    return record?.value ?? null;
  }

  has(key: Bytes): boolean {
    return this.records.has(idOf(key));
  }

  *[Symbol.iterator](): Iterator<[string, Value]> {
    for (const [, { kv, value, error }] of [...this.records].sort(([a], [b]) => (a < b ? -1 : 1))) {
      if (error) throw error;
      yield [kv.name, value as Value];
    }
  }

  /**
   * Not a generator, which would subscribe only at its first `next`, and could not be left while it waits.
   */
  changes(): ReturnType<View<Value>['changes']> {
    const reader: Reader<Value> = { known: new Map(), waiting: [] };
    this.readers.add(reader);
    // The keys to report next, in reverse. Finding a map's first key costs more with each one deleted.
    let ids: string[] = [];
    const iterator: ReturnType<View<Value>['changes']> = {
      [Symbol.asyncIterator]: () => iterator,
      next: async () => {
        while (this.readers.has(reader)) {
          while (reader.known.size > 0) {
            if (ids.length === 0) ids = [...reader.known.keys()].reverse();
            const id = ids.pop()!;
            const [before, now] = [reader.known.get(id), this.records.get(id)];
            if (!reader.known.delete(id) || isSame(before, now)) continue;
            return { value: { ...toChange((now ?? before)!.kv.name, now), previous: before?.value ?? null } };
          }
          if (this.error) throw this.error;
          if (this.closing.signal.aborted) break;
          await new Promise<void>((resolve) => reader.waiting.push(resolve));
        }
        return { done: true, value: undefined };
      },
      return: async () => {
        this.readers.delete(reader);
        wake(reader);
        return { done: true, value: undefined };
      },
    };
    return iterator;
  }

  close(): void {
    this.closing.abort();
    for (const reader of this.readers) wake(reader);
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close();
  }

  async start(signal: AbortSignal | undefined): Promise<void> {
    await this.list(signal === undefined ? {} : { signal });
    signal?.addEventListener('abort', () => this.close(), { signal: this.closing.signal });
    if (signal?.aborted) this.close();
    this.run().catch((error: unknown) => {
      if (!this.closing.signal.aborted) this.error = asClientError(error);
      this.close();
    });
  }

  private async run(): Promise<never> {
    for (;;) {
      await this.follow();
      await readWithLeader((call) => this.list(call), this.closing.signal);
    }
  }

  /** A linearizable read that costs the same however large the range is. */
  private async currentRevision(call: CallOptions): Promise<number> {
    return (await this.client.kv.range(this.range.key, { countOnly: true, ...call })).header.revision;
  }

  private async list(call: CallOptions): Promise<void> {
    const revision = await this.currentRevision(call);
    const listed = new Map<string, Decoded<Value> | undefined>(
      this.records.keys().map((id) => [id, undefined]),
    );
    try {
      for await (const kv of this.client.kv.scan(this.range, { revision, ...call }))
        listed.set(idOf(kv.key), await this.toRecord(kv));
    } catch (error) {
      if (!isHistoryLost(error)) throw error;
      return this.list(call);
    }
    this.apply(listed, revision);
    this.confirmedMs = performance.now();
  }

  /** Resolves when the range has to be listed again. */
  private async follow(): Promise<void> {
    const ending = new AbortController();
    const signal = AbortSignal.any([ending.signal, this.closing.signal]);
    const disconnected = Promise.withResolvers<void>();
    const stopObserving = this.client.rpc.endpoints.observe(({ state }) => {
      if (state !== 'connected') disconnected.resolve();
    });
    try {
      await Promise.race([this.applyEvents(signal), this.keepConfirming(signal), disconnected.promise]);
    } catch (error) {
      if (!isOutage(error) && !isHistoryLost(error)) throw error;
    } finally {
      this.confirmedMs = null;
      stopObserving();
      ending.abort();
    }
  }

  private async applyEvents(signal: AbortSignal): Promise<void> {
    for await (const { events } of watchAfter(this.client, this.range, this.revision, { signal })) {
      const changed = new Map<string, Decoded<Value> | undefined>();
      for (const { type, kv } of events)
        changed.set(idOf(kv.key), type === 'put' ? await this.toRecord(kv) : undefined);
      // A new listing may have begun while the values were validated.
      if (signal.aborted) return;
      this.apply(changed, events.at(-1)?.kv.modRevision ?? this.revision);
    }
  }

  /**
   * A watch is silent both when nothing changes and when its member is frozen or behind. The answer to a new
   * watch comes on the same stream, and so tells which it is. Resolves if the revision has gone backwards.
   */
  private async keepConfirming(signal: AbortSignal): Promise<void> {
    const call = { signal, requireLeader: true };
    for (;;) {
      await sleep(CONFIRM_INTERVAL_MS, signal);
      const [askedMs, shown] = [performance.now(), this.revision];
      const revision = await this.currentRevision(call);
      if (revision < shown) return;
      if (revision > this.revision) {
        await using probe = this.client.watch(this.range.key, call);
        if ((await probe.created).revision < revision) continue;
      }
      if (!signal.aborted) this.confirmedMs = askedMs;
    }
  }

  /** Copies the bytes, which would keep the whole response in memory. */
  private toRecord(kv: KeyValue): Promise<Decoded<Value>> {
    return tryDecode(withBytes(kv, copyBytes(kv.key), copyBytes(kv.value)), this.decode);
  }

  /** @param changed undefined for a key that no longer exists */
  private apply(changed: ReadonlyMap<string, Decoded<Value> | undefined>, revision: number): void {
    for (const [id, now] of changed) {
      const before = this.records.get(id);
      if (isSame(before, now)) continue;
      if (now === undefined) this.records.delete(id);
      else this.records.set(id, now);
      for (const { known } of this.readers) {
        if (!known.has(id)) known.set(id, before);
        // Keys that come and go must not pile up behind a slow reader.
        else if (now === undefined && known.get(id) === undefined) known.delete(id);
      }
    }
    this.revision = revision;
    for (const reader of this.readers) wake(reader);
  }
}

function wake({ waiting }: Reader<unknown>): void {
  for (const resolve of waiting.splice(0)) resolve();
}

/** After a restore, the same revision can stand for another value. */
function isSame(one: Decoded<unknown> | undefined, other: Decoded<unknown> | undefined): boolean {
  if (one === undefined || other === undefined) return one === other;
  return one.kv.modRevision === other.kv.modRevision && equalBytes(one.kv.value, other.kv.value);
}
