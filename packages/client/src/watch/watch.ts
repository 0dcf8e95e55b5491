/**
 * A watch as its user sees it: an async iterable of batches that survives reconnections.
 *
 * Invariants: events come in revision order, none twice, none left out. `next` is the revision that the store
 * has to send next; it moves only when a batch is queued, so whatever ends the stream, the watch resumes
 * right after the last batch it queued. All events of one revision come in one batch (fragments are joined).
 *
 * A consumer that does not read costs bounded memory: past the limits the watch is *paused* (cancelled at the
 * server) and, once everything queued was read, created again from `next`.
 *
 * Next: `watch-hub.ts`, which owns the stream.
 */

import type * as wire from '@quorate/proto';
import {
  WatchCreateRequest_FilterType as Filter,
  Event_EventType as Type,
  KeyValue as WireKeyValue,
} from '@quorate/proto';
import { checkInt64 } from '../base/bytes.ts';
import { is, type Rules } from '../base/check-options.ts';
import type { Clock, Timer } from '../base/clock.ts';
import { ClientError, forCaller, localError, timedOut } from '../base/errors.ts';
import { defaults } from '../base/options.ts';
import { copyRange, type KeyRange, type KeySelector } from '../base/range.ts';
import { type Header, KeyValue, toHeader, toKeyValue } from '../base/response.ts';
import { soon } from '../base/waiting.ts';

export interface WatchOptions {
  /** First revision to see; by default only what changes from now on. */
  readonly startRevision?: number | bigint;
  /** Include each key's previous record. */
  readonly previous?: boolean;
  /** Leave puts or deletes out. */
  readonly without?: 'puts' | 'deletes';
  /** Request periodic progress reports while the watch is idle. */
  readonly progress?: boolean;
  /** Let the server split large revisions into several messages (they are joined here). */
  readonly fragment?: boolean;
  /** Leave a member that lost its leader, and resume on one that has a leader, however long that takes. */
  readonly requireLeader?: boolean;
  /**
   * How long the first creation may take; the watch then outlives any disconnection. `Infinity`: for ever.
   */
  readonly establishTimeoutMs?: number;
  readonly signal?: AbortSignal;
}

export const WATCH_RULES: Rules<WatchOptions> = {
  startRevision: is.integer,
  previous: is.boolean,
  without: is.oneOf('puts', 'deletes'),
  progress: is.boolean,
  fragment: is.boolean,
  requireLeader: is.boolean,
  establishTimeoutMs: is.number,
  signal: is.signal,
};

export interface WatchEvent {
  readonly type: 'put' | 'delete';
  /** For a delete only the key and the revision of the deletion. */
  readonly kv: KeyValue;
  readonly previous: KeyValue | null;
}

export interface WatchBatch {
  readonly header: Header;
  /** Empty for a progress report: everything up to `header.revision` has been seen. */
  readonly events: readonly WatchEvent[];
}

export interface Watch extends AsyncIterable<WatchBatch>, AsyncDisposable {
  readonly range: KeyRange;
  /** Resolves once the server has accepted the watch, with the store's revision at that moment. */
  readonly created: Promise<Header>;
  /** Whether it has been cancelled or has failed. Batches from before a failure may still be unread. */
  readonly ended: boolean;
  /** The events alone, one by one, without progress reports. */
  events(): AsyncGenerator<WatchEvent, void, void>;
  /** Ends the watch. What is queued and not yet read is dropped. */
  cancel(): void;
}

/** The part of the hub that a watch calls. */
export interface WatchOwner {
  /** Everything queued was read: create the watch again from `next`. */
  resume(watch: WatchState): void;
  /** The watch is not wanted any more. */
  remove(watch: WatchState): void;
  /** What keeps watches from being created, if that is known. */
  obstacle(): ClientError | undefined;
}

export class WatchState implements Watch {
  readonly range: KeyRange;
  readonly created: Promise<Header>;
  /** Revision the server has to send next; 0 until known, when watching from now on. */
  next: bigint;
  /** The highest revision that the store is known to have reached, and that the watch relies on. */
  seenRevision = 0n;
  /** Cancelled at the server until the consumer has drained the queue. */
  paused = false;
  /** Changes when the watch moves to a stream of another hub. */
  owner: WatchOwner;

  readonly #options: WatchOptions;
  readonly #queue: WatchBatch[] = [];
  #queuedEvents = 0;
  #queuedBytes = 0;
  #fragments: wire.Event[] = [];
  #waiting: {
    resolve: (result: IteratorResult<WatchBatch>) => void;
    reject: (error: Error) => void;
  } | null = null;
  #end: { error: ClientError | null } | null = null;
  readonly #creation = Promise.withResolvers<Header>();
  #established = false;
  #establishTimer: Timer | undefined;

  constructor(
    selector: KeySelector,
    options: WatchOptions,
    owner: WatchOwner,
    establishTimeoutMs: number,
    clock: Clock,
  ) {
    this.range = copyRange(selector);
    this.#options = options;
    this.owner = owner;
    this.next = BigInt(checkInt64(options.startRevision ?? 0));
    this.created = this.#creation.promise.catch(rethrow);
    // Awaiting `created` is optional, because the iterator reports the same failure.
    this.created.catch(() => {});
    if (Number.isFinite(establishTimeoutMs))
      this.#establishTimer = clock.setTimer(establishTimeoutMs, () =>
        this.fail(timedOut('the watch could not be created in time', this.owner.obstacle())),
      );
    options.signal?.addEventListener('abort', this.#onAbort, { once: true });
    if (options.signal?.aborted) soon(this.#onAbort);
  }

  get ended(): boolean {
    return this.#end !== null;
  }

  /** The request that creates or resumes this watch at `next`. */
  createRequest(): wire.Init<wire.WatchCreateRequest> {
    const { previous, without, progress, fragment } = this.#options;
    const filter = without === 'puts' ? Filter.NOPUT : Filter.NODELETE;
    return {
      key: this.range.key,
      rangeEnd: this.range.end,
      startRevision: this.next,
      prevKv: previous,
      progressNotify: progress,
      fragment,
      filters: without === undefined ? [] : [filter],
    };
  }

  /** The server has accepted the watch, for the first time or again. */
  onCreated(header: wire.ResponseHeader | undefined): void {
    this.#establishTimer?.cancel();
    this.#fragments = [];
    this.#see(header);
    if (this.next === 0n) this.next = (header?.revision ?? 0n) + 1n;
    if (this.#established) return;
    this.#established = true;
    this.#creation.resolve(toHeader(header));
  }

  /** Whether events up to `revision` may still be due. */
  isBehind(revision: bigint): boolean {
    return this.next <= revision;
  }

  /** A message with events, or a progress report. @returns false when the watch has to be paused */
  onResponse(response: wire.WatchResponse): boolean {
    if (this.#end !== null) return true;
    this.#see(response.header);
    if (response.events.length === 0) {
      this.#advance((response.header?.revision ?? 0n) + 1n);
      return this.#push({ header: toHeader(response.header), events: [] }, 0);
    }
    // Drop events that were already delivered before a reconnection.
    for (const event of response.events)
      if ((event.kv?.modRevision ?? 0n) >= this.next) this.#fragments.push(event);
    if (response.fragment) return true;
    const events = this.#fragments;
    this.#fragments = [];
    const last = events.at(-1);
    if (last === undefined) return true;
    this.#advance((last.kv?.modRevision ?? 0n) + 1n);
    let bytes = 0;
    for (const { kv, prevKv } of events)
      bytes += (kv?.key.length ?? 0) + (kv?.value.length ?? 0) + (prevKv?.value.length ?? 0);
    return this.#push({ header: toHeader(response.header), events: events.map(toEvent) }, bytes);
  }

  /** Ends the iteration: with an error once everything queued was read, or cleanly. */
  fail(error: ClientError | null): void {
    if (this.#end !== null) return;
    this.#end = { error };
    this.#establishTimer?.cancel();
    this.#options.signal?.removeEventListener('abort', this.#onAbort);
    this.#creation.reject(error ?? localError('CANCELLED', 'the watch was cancelled'));
    this.owner.remove(this);
    const waiting = this.#waiting;
    this.#waiting = null;
    if (error) waiting?.reject(error);
    else waiting?.resolve({ done: true, value: undefined });
  }

  cancel(): void {
    this.#queue.length = 0;
    this.fail(null);
  }

  [Symbol.asyncIterator](): AsyncIterator<WatchBatch> {
    return {
      next: () => this.#take().catch(rethrow),
      return: () => {
        this.cancel();
        return Promise.resolve({ done: true, value: undefined });
      },
    };
  }

  async *events(): AsyncGenerator<WatchEvent, void, void> {
    for await (const batch of this) yield* batch.events;
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.cancel();
    return Promise.resolve();
  }

  readonly #onAbort = (): void => {
    this.#queue.length = 0;
    this.fail(localError('CANCELLED', 'the watch was cancelled', this.#options.signal?.reason));
  };

  #see(header: wire.ResponseHeader | undefined): void {
    if (header && header.revision > this.seenRevision) this.seenRevision = header.revision;
  }

  #advance(revision: bigint): void {
    if (revision > this.next) this.next = revision;
  }

  #push(batch: WatchBatch, bytes: number): boolean {
    if (this.#waiting) {
      const { resolve } = this.#waiting;
      this.#waiting = null;
      resolve({ done: false, value: batch });
      return true;
    }
    this.#queue.push(batch);
    this.#queuedEvents += Math.max(1, batch.events.length);
    this.#queuedBytes += bytes;
    return this.#queuedEvents < defaults.watchBufferEvents && this.#queuedBytes < defaults.watchBufferBytes;
  }

  #take(): Promise<IteratorResult<WatchBatch>> {
    const batch = this.#queue.shift();
    if (batch) {
      if (this.#queue.length === 0) {
        this.#queuedEvents = 0;
        this.#queuedBytes = 0;
        if (this.paused && this.#end === null) this.owner.resume(this);
      }
      return Promise.resolve({ done: false, value: batch });
    }
    if (this.#end?.error) {
      const { error } = this.#end;
      this.#end = { error: null };
      return Promise.reject(error);
    }
    if (this.#end) return Promise.resolve({ done: true, value: undefined });
    if (this.#waiting) return Promise.reject(new TypeError('a watch has one reader at a time'));
    return new Promise((resolve, reject) => {
      this.#waiting = { resolve, reject };
    });
  }
}

function rethrow(error: unknown): never {
  throw error instanceof ClientError ? forCaller(error) : error;
}

function toEvent(event: wire.Event): WatchEvent {
  return {
    type: event.type === Type.DELETE ? 'delete' : 'put',
    kv: new KeyValue(event.kv ?? WireKeyValue.empty()),
    previous: toKeyValue(event.prevKv),
  };
}
