/**
 * One Watch call: passes requests to the watch hub and its events to the client.
 *
 * When a slow client's send queue reaches its limit, the hub parks the watches and requests are not read
 * until the queue drains. The queue can exceed the limit by one response, so a stream holds about 4 MiB at
 * most, unless one revision is larger or a fragmenting watch catches up (up to 16 MiB at once).
 */

import type { StreamCall, StreamListener } from '@quorate/grpc-server';
import {
  type EventGroup,
  Watch,
  type WatchConsumer,
  type WatchHub,
  type WatchRefusal,
  type WatchStream,
} from '@quorate/mvcc';
import { limits, watchCancelReasons } from '@quorate/proto';
import type { Owner, Reservation } from '@quorate/runtime';
import type { ServedMember } from '../../member/views.ts';
import type { ObservedStream } from '../activity/observed-calls.ts';
import { ownerOf, waitingCallerOf } from '../auth/authorized-call.ts';
import { AuthorizedStream, LOG_IN_AGAIN } from '../auth/authorized-stream.ts';
import { accessOfWatch } from '../auth/policy.ts';
import { statusOfCode, statusOfError, type WireStatus } from '../error-map.ts';
import type { ResponseHeader } from '../header.ts';
import { writeParts } from '../streams.ts';
import { ReaderSpeed } from './reader-speed.ts';
import { decodeWatchRequest, type WatchCreate } from './watch-request.ts';
import {
  type ControlResponse,
  encodeControl,
  encodeEventsResponse,
  encodeFragments,
} from './watch-response.ts';

const MAX_QUEUED_BYTES = 2 * 1024 * 1024;
const MAX_QUEUED_MESSAGES = 16_384;
/** The transport copies a smaller message for each stream on which it has to wait. */
const SHARED_MESSAGE_BYTES = 2048;
/** A slow client's watches are parked once so many of those wait beyond the transport's own mark. */
const MAX_OVERDUE_COPIES = 32;

/** The id in a refused create, and in progress that applies to all watches. */
const NO_WATCH_ID = -1;
/** An empty key means the smallest possible key (sem-104). */
const FIRST_KEY = Uint8Array.of(0);

const REFUSAL_REASONS: Readonly<Record<WatchRefusal, string>> = {
  EMPTY_RANGE: watchCancelReasons.WATCHER_RANGE_EMPTY,
  DUPLICATE_ID: watchCancelReasons.DUPLICATE_WATCH_ID,
  COMPACTED: watchCancelReasons.COMPACTED,
  NO_MEMORY: statusOfCode('TOO_MANY_REQUESTS').message,
};

export interface WatchCallOptions {
  readonly member: Pick<ServedMember, 'env' | 'store' | 'limits' | 'memory' | 'throttle'>;
  readonly header: ResponseHeader;
  readonly hub: WatchHub;
  readonly isShortOfMemory: () => boolean;
  /** Asked before a watch is cancelled for a revoked permission. If it says no, the whole call ends. */
  readonly mayCancel: () => boolean;
  /** Called when a watch is refused for lack of memory. */
  readonly onNoMemory: (peer: string, watches: number) => void;
  /** Called once, when the call has ended for whatever reason. */
  readonly onEnd: () => void;
}

/** The watches of one call, for `top`. */
export interface OpenWatches {
  readonly call: ObservedStream;
  readonly watches: Iterable<Watch>;
  /** How many revisions it has yet to pass. */
  lagOf(watch: Watch): number;
}

export class WatchCall implements WatchConsumer, StreamListener {
  readonly #call: StreamCall;
  readonly #options: WatchCallOptions;
  readonly #stream: WatchStream;
  readonly #fragmentBytes: number;
  readonly #speed: ReaderSpeed;
  #ended = false;
  /** `write` signalled backpressure and the queue has not drained since. */
  #blocked = false;
  /** Messages queued since then. */
  #queuedMessages = 0;
  /** The small ones among them. */
  #queuedCopies = 0;
  /** What is queued while a watch catches up. Unlike live events, those share few bytes with others. */
  readonly #replay: Reservation;
  #paused = false;

  constructor(call: StreamCall, options: WatchCallOptions) {
    this.#call = call;
    this.#options = options;
    this.#speed = new ReaderSpeed(options.member.env);
    this.#replay = options.member.memory.replays.open(call.peer);
    this.#stream = options.hub.openStream(this);
    this.#fragmentBytes = options.member.limits.maxRequestBytes + limits.grpcOverheadBytes;
    if (call instanceof AuthorizedStream) call.onPermissionsReduced = () => this.#cancelForbidden();
    call.onCancel(() => this.end(statusOfCode('WATCH_CANCELED')));
  }

  onMessage(message: Uint8Array): void {
    if (this.#ended) return;
    let request: ReturnType<typeof decodeWatchRequest>;
    try {
      request = decodeWatchRequest(message);
    } catch (error) {
      this.end(statusOfError(error as Error));
      return;
    }
    switch (request.kind) {
      case 'create':
        this.#create(request);
        break;
      case 'cancel':
        if (this.#stream.cancel(request.watchId)) {
          this.#answer({ watchId: request.watchId, canceled: true, revision: this.#revision() });
        }
        break;
      case 'progress':
        this.#stream.requestProgress();
        break;
      case 'none':
        break;
    }
    if (this.isFull() && !this.#paused) {
      this.#paused = true;
      this.#call.pause();
    }
  }

  openWatches(): OpenWatches {
    const { path, peer } = this.#call;
    return {
      call: { path, peer, caller: waitingCallerOf(this.#call) },
      watches: this.#stream.watches(),
      lagOf: ({ next, feed }) => Math.max(0, this.#revision() + 1 - Math.max(next, feed?.cursor ?? 0)),
    };
  }

  /** A client may half-close and keep receiving events. */
  onHalfClose(): void {}

  get owner(): Owner {
    return ownerOf(this.#call);
  }

  get isQuick(): boolean {
    return this.#speed.isQuick;
  }

  isFull(watch?: Watch): boolean {
    if (!this.#blocked) return false;
    if (this.#call instanceof AuthorizedStream && this.#call.isOverdrawn) return true;
    if (this.#queuedMessages >= MAX_QUEUED_MESSAGES || this.#call.queuedBytes >= MAX_QUEUED_BYTES)
      return true;
    if (watch === undefined) return false;
    if (this.#queuedCopies >= MAX_OVERDUE_COPIES && this.#speed.isOverdue) return true;
    // Live watches share larger events' bytes, so parking them early would take more memory, not less.
    return watch.state === 'catching-up' && !this.isQuick && this.#options.isShortOfMemory();
  }

  onEvents(watch: Watch, group: EventGroup, headerRevision: number): void {
    const { header } = this.#options;
    let messages: Uint8Array[][];
    // Not around the writes: an error in the transport may leave what its streams share in disorder.
    try {
      messages = watch.fragment
        ? encodeFragments(header, watch.id, headerRevision, group, this.#fragmentBytes)
        : [encodeEventsResponse(header, watch.id, headerRevision, group)];
    } catch (error) {
      this.end(statusOfError(error as Error));
      return;
    }
    for (const parts of messages) this.#write(parts);
    if (this.#blocked && !this.#ended && watch.state === 'catching-up')
      this.#replay.resize(this.#call.queuedBytes);
  }

  onProgress(watch: Watch | null, revision: number): void {
    this.#answer({ watchId: watch === null ? NO_WATCH_ID : watch.id, revision });
  }

  /** The header revision is 0, so that the client does not take it for progress (sem-111). */
  onCompacted(watch: Watch, compactRevision: number): void {
    const cancelReason = watchCancelReasons.COMPACTED;
    this.#answer({ watchId: watch.id, canceled: true, cancelReason, compactRevision, revision: 0 });
  }

  /** Ends the call and its watches. */
  end({ status, message }: WireStatus): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#replay.release();
    this.#stream.close();
    if (this.#user !== undefined) this.#options.member.throttle.forgetWatches(this.#user, this.#stream);
    this.#call.end(status, message);
    this.#options.onEnd();
  }

  get #user(): string | undefined {
    return this.#call instanceof AuthorizedStream ? this.#call.caller?.user : undefined;
  }

  /** @returns why the caller may not have another watch, as a cancel reason, or null */
  #excess(): string | null {
    const user = this.#user;
    const error = user === undefined ? null : this.#options.member.throttle.admitWatch(user, this.#stream);
    return error && statusOfError(error).message;
  }

  #revision(): number {
    return this.#options.member.store.revision;
  }

  /** @returns why the caller may not watch the range, as a cancel reason (sem-128), or null */
  #denial(key: Uint8Array, rangeEnd: Uint8Array | undefined): string | null {
    const denial =
      this.#call instanceof AuthorizedStream ? this.#call.check(accessOfWatch(key, rangeEnd)) : null;
    return denial && watchCancelReasons[denial === 'USER_NOT_FOUND' ? 'PERMISSION_DENIED' : denial];
  }

  /** Runs before the next entry is applied, so a watch sees nothing that was written after its revocation. */
  #cancelForbidden(): void {
    for (const { id, low, high, single } of this.#stream.watches()) {
      const rangeEnd = single ? undefined : Buffer.from(high ?? '\0', 'latin1');
      const cancelReason = this.#denial(Buffer.from(low, 'latin1'), rangeEnd);
      if (cancelReason === null) continue;
      if (!this.#options.mayCancel()) {
        this.end(LOG_IN_AGAIN);
        return;
      }
      this.#stream.cancel(id);
      // No revision: events before the current one may not have been sent, and a client would resume from it.
      this.#answer({ watchId: id, canceled: true, cancelReason, revision: 0 });
    }
  }

  #create(request: WatchCreate): void {
    const key = request.key.length === 0 ? FIRST_KEY : request.key;
    const refusal = this.#denial(key, request.rangeEnd) ?? this.#excess();
    if (refusal !== null) {
      this.#refuse(refusal);
      return;
    }
    const watch = this.#stream.create({
      id: request.watchId,
      key,
      end: request.rangeEnd.length === 0 ? null : request.rangeEnd,
      startRevision: request.startRevision,
      withoutPuts: request.withoutPuts,
      withoutDeletes: request.withoutDeletes,
      withPrevious: request.prevKv,
      progressNotify: request.progressNotify,
      fragment: request.fragment,
    });
    if (watch instanceof Watch) {
      this.#answer({ watchId: watch.id, created: true, revision: this.#revision() });
      this.#endIfSkipped(watch, request.startRevision);
    } else {
      if (watch === 'NO_MEMORY') this.#options.onNoMemory(this.#call.peer, this.#stream.size);
      this.#refuse(REFUSAL_REASONS[watch]);
    }
  }

  /**
   * Also at the first revision of a gap. Its client may have seen nothing that was lost, but etcd's Go client
   * resumes a watch without events at the revision that it saw last, not after it.
   */
  #endIfSkipped(watch: Watch, startRevision: number): void {
    const { gaps, compactRevision } = this.#options.member.store;
    if (!gaps.has(startRevision)) return;
    this.#stream.endCompacted(watch);
    this.onCompacted(watch, Math.max(compactRevision, gaps.reachedFrom(startRevision)));
  }

  /** A refusal is one response with both `created` and `canceled` set (sem-106). */
  #refuse(cancelReason: string): void {
    const revision = this.#revision();
    this.#answer({ watchId: NO_WATCH_ID, created: true, canceled: true, cancelReason, revision });
  }

  #answer(response: ControlResponse): void {
    this.#write([encodeControl(this.#options.header, response)]);
  }

  #write(parts: readonly Uint8Array[]): void {
    let bytes = 0;
    for (const { length } of parts) bytes += length;
    this.#speed.written(bytes);
    const hasRoom = writeParts(this.#call, parts);
    if (this.#blocked) {
      this.#queuedMessages += 1;
      if (bytes < SHARED_MESSAGE_BYTES) this.#queuedCopies += 1;
    } else if (!hasRoom) {
      this.#blocked = true;
      this.#queuedMessages = 1;
      this.#queuedCopies = 0;
      this.#speed.blocked(this.#call.queuedBytes);
      this.#call.onDrain(() => this.#drained());
    }
  }

  #drained(): void {
    this.#blocked = false;
    this.#replay.release();
    this.#speed.drained();
    if (this.#ended) return;
    if (this.#paused) {
      this.#paused = false;
      this.#call.resume();
    }
    this.#stream.resume();
  }
}
