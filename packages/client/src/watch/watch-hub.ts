/**
 * One stream that carries all watches of a client, opened again whenever it breaks.
 *
 * The server answers create requests of a stream in their order, so `pending` (creates sent, not yet
 * answered) is a queue and the ids are left to the server. On a new stream every watch is resumed from its
 * next revision.
 *
 *   no stream --first watch--> opening --connected--> open --last watch gone--> no stream
 *                                 ^                     |
 *                                 +------ broken -------+   pause 1 ms, 2 ms, ... 100 ms
 *
 * A permanent failure, such as a rejection or a malformed response, ends every watch with its error.
 *
 * A message that is too large ends the stream too, and nothing tells whose it was. So the watches move to two
 * new hubs, again and again, until the one at fault fails on a stream of its own. The others return once
 * their stream has lasted, since a server or proxy may allow few streams.
 */

import {
  errorCodeOf,
  errorFacts,
  type Init,
  services,
  type WatchRequest,
  type WatchResponse,
  watchCancelCodeOf,
} from '@quorate/proto';
import type { Timer } from '../base/clock.ts';
import {
  asClientError,
  type ClientError,
  isTooLarge,
  localError,
  WatchCanceledError,
} from '../base/errors.ts';
import { defaults } from '../base/options.ts';
import type { KeySelector } from '../base/range.ts';
import { toHeader } from '../base/response.ts';
import { MAX_TIMER_MS, type Route, type RpcClient, type RpcStream } from '../rpc/rpc-client.ts';
import { RestoreCheck } from './restore-check.ts';
import { type WatchOptions, type WatchOwner, WatchState } from './watch.ts';

const METHOD = services['etcdserverpb.Watch'].Watch;

interface OpenStream {
  readonly bidi: RpcStream<WatchRequest>;
  readonly pending: WatchState[];
  readonly byId: Map<bigint, WatchState>;
  readonly idOf: Map<WatchState, bigint>;
  /** Progress requests without a report so far. etcd leaves some unanswered for good. */
  unansweredCount: number;
  /**
   * Watches of the past that were created while so many were unanswered. etcd can send those reports after
   * the creation, although they do not count the watch. Their revisions are at most that of the creation.
   */
  readonly earlierReports: WeakMap<WatchState, { count: number; readonly maxRevision: bigint }>;
  /** Runs while a create request is unanswered, and afterwards until the watches return home. */
  timer: Timer | undefined;
  /** The only watch that it has ever carried. One that has ended may still be the cause of a failure. */
  sole: WatchState | 'none' | 'several';
}

/** A search for the watch whose message is too large. */
interface Search {
  /** The hub that the watches came from. */
  readonly home: WatchHub;
  /** How long a stream must last before its watches return. */
  readonly stayMs: number;
}

export class WatchHub implements WatchOwner {
  readonly #rpc: RpcClient;
  readonly #requireLeader: boolean;
  readonly #restoreCheck: RestoreCheck;
  readonly #busyHubs: Set<WatchHub>;
  /** The search that this hub was made for, if there is one. */
  readonly #search: Search | null;
  /** That of the last search from this hub, until one has found its watch. */
  #stayMs = 0;
  readonly #watches = new Set<WatchState>();
  #stream: OpenStream | null = null;
  #opening = false;
  /** The last failure since a watch was created. */
  #lastFailure: ClientError | undefined;
  /** A progress request is waiting to be sent. */
  #progressWanted = false;
  #backoffMs: number = defaults.watchBackoffMs.first;

  /** @param busyHubs the hub is in this set while it has watches */
  constructor(rpc: RpcClient, requireLeader: boolean, busyHubs: Set<WatchHub>, search: Search | null = null) {
    this.#rpc = rpc;
    this.#requireLeader = requireLeader;
    this.#busyHubs = busyHubs;
    this.#search = search;
    this.#restoreCheck = new RestoreCheck(rpc);
  }

  watch(selector: KeySelector, options: WatchOptions): WatchState {
    const timeoutMs = options.establishTimeoutMs ?? this.#rpc.settings.callTimeoutMs;
    const watch = new WatchState(selector, options, this, timeoutMs, this.#rpc.callClock);
    // A start beyond what this client has seen is a wait for the future, and no sign of lost revisions.
    const { highestRevision } = this.#rpc;
    watch.seenRevision = watch.next > highestRevision ? highestRevision : watch.next - 1n;
    const refusal = this.#refusalOf(watch);
    if (refusal) watch.fail(refusal);
    else this.#add(watch);
    return watch;
  }

  #refusalOf(watch: WatchState): ClientError | null {
    if (this.#rpc.closed.aborted) return localError('CLOSED', 'the client is closed');
    return this.#rpc.sizeRefusal(METHOD.request.encode({ createRequest: watch.createRequest() }));
  }

  #add(watch: WatchState): void {
    if (this.#watches.size === 0) this.#lastFailure = undefined;
    watch.owner = this;
    this.#watches.add(watch);
    this.#busyHubs.add(this);
    this.#rpc.closed.addEventListener('abort', this.#onClosed);
    if (!this.#stream) void this.#open();
    else if (!watch.paused) this.#create(this.#stream, watch);
  }

  readonly #onClosed = (): void => this.#failAll(localError('CLOSED', 'the client is closed'));

  /** Requests a progress report, which every watch receives once all are up to date. */
  requestProgress(): void {
    this.#progressWanted = this.#watches.size > 0;
    if (this.#stream) this.#flushProgressRequest(this.#stream);
  }

  /** Waits for pending creations: etcd's report can overtake their responses and would miss those watches. */
  #flushProgressRequest(stream: OpenStream): void {
    if (!this.#progressWanted || stream.pending.length > 0 || stream !== this.#stream) return;
    this.#progressWanted = false;
    stream.unansweredCount++;
    this.#send(stream, { progressRequest: {} });
  }

  obstacle(): ClientError | undefined {
    return this.#rpc.endpoints.outage() ?? this.#lastFailure;
  }

  resume(watch: WatchState): void {
    watch.paused = false;
    if (this.#stream) this.#create(this.#stream, watch);
  }

  remove(watch: WatchState): void {
    this.#watches.delete(watch);
    if (this.#watches.size === 0) {
      this.#busyHubs.delete(this);
      this.#rpc.closed.removeEventListener('abort', this.#onClosed);
    }
    const stream = this.#stream;
    if (!stream) return;
    const id = stream.idOf.get(watch);
    if (id !== undefined) this.#cancelAtServer(stream, id, watch);
    if (this.#watches.size === 0) this.#drop(stream);
  }

  async #open(): Promise<void> {
    // Another caller may have opened the stream during the backoff.
    if (this.#opening || this.#stream !== null) return;
    this.#opening = true;
    while (this.#watches.size > 0 && !this.#rpc.closed.aborted) {
      try {
        const route = await this.#rpc.route({});
        if (this.#watches.size > 0) this.#attach(route);
        break;
      } catch (thrown) {
        const error = asClientError(thrown);
        // Whether there is a connection is asked when it matters, since it may have come back by then.
        if (error.code !== 'CONNECTION_FAILED') this.#lastFailure = error;
        if (!isRetryable(error) && error.retry !== 'later') this.#failAll(error);
        await this.#pause();
      }
    }
    this.#opening = false;
  }

  #attach(route: Route): void {
    const bidi = this.#rpc.openStream(
      METHOD,
      route,
      { requireLeader: this.#requireLeader },
      {
        onMessage: (response) => this.#onMessage(stream, response),
        onEnd: (error) =>
          this.#onStreamError(stream, error ?? localError('CONNECTION_LOST', 'the server ended the stream')),
      },
    );
    const stream: OpenStream = {
      bidi,
      pending: [],
      byId: new Map(),
      idOf: new Map(),
      unansweredCount: 0,
      earlierReports: new WeakMap(),
      timer: undefined,
      sole: 'none',
    };
    this.#stream = stream;
    for (const watch of this.#watches) if (!watch.paused) this.#create(stream, watch);
    if (stream.pending.length === 0) this.#resetTimer(stream);
  }

  #create(stream: OpenStream, watch: WatchState): void {
    stream.sole = stream.sole === 'none' || stream.sole === watch ? watch : 'several';
    stream.pending.push(watch);
    this.#send(stream, { createRequest: watch.createRequest() });
    if (stream.pending.length === 1) this.#resetTimer(stream);
  }

  /** Treats the stream as failed if a create request is not answered in time. Afterwards, ends a search. */
  #resetTimer(stream: OpenStream): void {
    stream.timer?.cancel();
    const timeoutMs = Math.min(this.#rpc.settings.callTimeoutMs, MAX_TIMER_MS);
    const search = this.#search;
    if (stream.pending.length > 0) {
      stream.timer = this.#rpc.callClock.setTimer(timeoutMs, () => {
        const error = localError('CONNECTION_LOST', 'the server does not answer watch requests');
        this.#rpc.endpoints.onUnavailable(stream.bidi.endpoint);
        this.#onStreamError(stream, error);
      });
    } else if (search !== null) {
      stream.timer = this.#rpc.callClock.setTimer(search.stayMs, () => {
        this.#drop(stream);
        this.#move([...this.#watches], search.home);
      });
    }
  }

  #onMessage(stream: OpenStream, response: WatchResponse): void {
    if (response.created) {
      this.#onCreated(stream, response);
      this.#flushProgressRequest(stream);
      return;
    }
    if (response.canceled) {
      this.#onCanceled(stream, response);
      return;
    }
    if (response.watchId === -1n) {
      this.#onStreamProgress(stream, response);
      return;
    }
    const watch = stream.byId.get(response.watchId);
    if (!watch) return;
    // Reports and events stay in order, so no earlier report can follow.
    stream.earlierReports.delete(watch);
    this.#deliver(stream, response.watchId, watch, response);
  }

  #onStreamProgress(stream: OpenStream, response: WatchResponse): void {
    stream.unansweredCount = Math.max(0, stream.unansweredCount - 1);
    const revision = response.header?.revision ?? 0n;
    for (const [id, watch] of stream.byId) {
      const earlier = stream.earlierReports.get(watch);
      if (earlier && earlier.count > 0 && revision <= earlier.maxRevision) earlier.count--;
      else this.#deliver(stream, id, watch, response);
    }
  }

  #deliver(stream: OpenStream, id: bigint, watch: WatchState, response: WatchResponse): void {
    if (response.events.length === 0) this.#checkRevision(watch, response);
    if (watch.onResponse(response)) return;
    watch.paused = true;
    this.#cancelAtServer(stream, id, watch);
  }

  #onCreated(stream: OpenStream, response: WatchResponse): void {
    const watch = stream.pending.shift();
    this.#resetTimer(stream);
    if (response.canceled) {
      if (watch) this.#onRejected(stream, watch, response);
      return;
    }
    this.#backoffMs = defaults.watchBackoffMs.first;
    this.#lastFailure = undefined;
    if (!watch || watch.ended) {
      this.#send(stream, { cancelRequest: { watchId: response.watchId } });
      return;
    }
    stream.byId.set(response.watchId, watch);
    stream.idOf.set(watch, response.watchId);
    this.#checkRevision(watch, response);
    watch.onCreated(response.header);
    const maxRevision = response.header?.revision ?? 0n;
    const count = watch.isBehind(maxRevision) ? stream.unansweredCount : 0;
    stream.earlierReports.set(watch, { count, maxRevision });
  }

  #checkRevision(watch: WatchState, { header }: WatchResponse): void {
    if (header) this.#restoreCheck.observe(watch, header.revision);
  }

  #onCanceled(stream: OpenStream, response: WatchResponse): void {
    const watch = stream.byId.get(response.watchId);
    if (!watch) return;
    // etcd keeps a compacted watch until it is cancelled, and reports no progress on its stream meanwhile.
    this.#cancelAtServer(stream, response.watchId, watch);
    this.#onRejected(stream, watch, response);
  }

  #onRejected(stream: OpenStream, watch: WatchState, response: WatchResponse): void {
    const error = cancelError(response);
    // The token belongs to the stream: with a new one all watches move to a new stream.
    if (this.#rpc.invalidateToken(error, stream.bidi.token)) {
      this.#onStreamError(stream, localError('CONNECTION_LOST', 'the token has to be renewed'));
      return;
    }
    watch.fail(error);
  }

  #cancelAtServer(stream: OpenStream, id: bigint, watch: WatchState): void {
    stream.byId.delete(id);
    stream.idOf.delete(watch);
    this.#send(stream, { cancelRequest: { watchId: id } });
  }

  #send(stream: OpenStream, message: Init<WatchRequest>): void {
    if (stream === this.#stream) stream.bidi.send(message);
  }

  /** Moves all watches to a new stream, or fails them if the error is permanent. */
  #onStreamError(stream: OpenStream, error: ClientError): void {
    if (this.#stream !== stream) return;
    this.#drop(stream);
    this.#lastFailure = error;
    const { token, endpoint } = stream.bidi;
    if (isTooLarge(error) && stream.sole !== 'none') {
      if (stream.sole === 'several') this.#split();
      else {
        (this.#search?.home ?? this).#stayMs = 0;
        stream.sole.fail(error);
      }
    } else if (
      !isRetryable(error) &&
      !this.#rpc.invalidateToken(error, token) &&
      !this.#rpc.endpoints.leavesLearner(error, endpoint)
    ) {
      this.#failAll(error);
      return;
    }
    void this.#pause().then(() => this.#open());
  }

  /** The last search may have ended before a slow server came to the message, so this one is more patient. */
  #beginSearch(): Search {
    this.#stayMs = Math.min(Math.max(2 * this.#stayMs, this.#rpc.settings.callTimeoutMs), MAX_TIMER_MS);
    return { home: this, stayMs: this.#stayMs };
  }

  #split(): void {
    const search = this.#search ?? this.#beginSearch();
    const watches = [...this.#watches];
    for (const half of [watches.splice(0, watches.length >> 1), watches]) {
      const other = new WatchHub(this.#rpc, this.#requireLeader, this.#busyHubs, search);
      other.#progressWanted = this.#progressWanted;
      this.#move(half, other);
    }
    this.#progressWanted = false;
  }

  #move(watches: readonly WatchState[], to: WatchHub): void {
    for (const watch of watches) {
      this.remove(watch);
      to.#add(watch);
    }
  }

  #drop(stream: OpenStream): void {
    stream.timer?.cancel();
    if (this.#stream === stream) this.#stream = null;
    stream.bidi.cancel();
  }

  #failAll(error: ClientError): void {
    for (const watch of [...this.#watches]) watch.fail(error);
  }

  async #pause(): Promise<void> {
    const pauseMs = this.#backoffMs;
    this.#backoffMs = Math.min(pauseMs * 2, defaults.watchBackoffMs.last);
    // A closed client has already ended every watch.
    await this.#rpc.pause(undefined, pauseMs).catch(() => {});
  }
}

/** Whether a new stream may succeed: true for connection failures and transient server errors. */
function isRetryable(error: ClientError): boolean {
  if (error.code === 'BAD_RESPONSE' || error.code === 'CLOSED') return false;
  return error.status === 'UNAVAILABLE' || error.status === 'INTERNAL' || error.code === 'DEADLINE_EXCEEDED';
}

function cancelError(response: WatchResponse): ClientError {
  const header = toHeader(response.header);
  const compactRevision = Number(response.compactRevision);
  if (compactRevision > 0)
    return new WatchCanceledError('COMPACTED', errorFacts.COMPACTED.message, { header, compactRevision });
  if (errorCodeOf(response.cancelReason) === 'USER_LIMIT_REACHED') {
    const details = { header, compactRevision, retry: 'later' } as const;
    return new WatchCanceledError('USER_LIMIT_REACHED', response.cancelReason, details);
  }
  const code = watchCancelCodeOf(response.cancelReason);
  const text = response.cancelReason === '' ? 'watch is canceled by the server' : response.cancelReason;
  const login = code === 'INVALID_AUTH_TOKEN' || code === 'AUTH_OLD_REVISION' || code === 'USER_EMPTY';
  const retry = login ? 'authenticate' : 'no';
  return new WatchCanceledError(code ?? 'STATUS', text, { header, compactRevision, retry });
}
