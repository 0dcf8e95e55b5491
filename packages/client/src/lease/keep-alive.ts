/**
 * Lease renewal. The leases of a client share one stream for each value of `requireLeader`. It is reopened
 * when it fails, and moved to another endpoint when it falls silent.
 *
 * A lease is renewed when a third of its time has passed. It is lost when the server says so (time to live 0)
 * or when its time passed without an answer; whichever comes first ends its `KeepAlive` with an error. The
 * time counts from the request, since the server may have restarted it long before its answer arrives.
 */
import {
  errorFacts,
  type LeaseKeepAliveRequest,
  type LeaseKeepAliveResponse,
  services,
} from '@quorate/proto';
import { toCount } from '../base/bytes.ts';
import { type Timer, type UpkeepClock, upkeepOf } from '../base/clock.ts';
import { asClientError, ClientError, forCaller, localError, timedOut } from '../base/errors.ts';
import { defaults } from '../base/options.ts';
import { type Header, toHeader } from '../base/response.ts';
import { soon } from '../base/waiting.ts';
import type { Endpoint } from '../rpc/endpoints.ts';
import type { Route, RpcClient, RpcStream } from '../rpc/rpc-client.ts';

const METHOD = services['etcdserverpb.Lease'].LeaseKeepAlive;

/** A sweep visits all leases, so the next waits this long for each. Renewals then go out in batches. */
const SWEEP_PAUSE_MS_PER_LEASE = 0.002;

type Stream = RpcStream<LeaseKeepAliveRequest>;

export interface Renewal {
  readonly header: Header;
  readonly ttlSec: number;
}

export interface KeepAliveOptions {
  readonly signal?: AbortSignal | undefined;
  /** Leave a member that knows no leader. */
  readonly requireLeader?: boolean | undefined;
  /**
   * When the lease counts as lost unless a first renewal has succeeded, on the clock of `performance.now()`.
   * Default: `callTimeoutMs` from now.
   */
  readonly deadlineMs?: number;
  /** @internal The same on the client's clock. */
  readonly lastsUntilMs?: number;
  /** @internal The time until the first renewal. A lease that is stopped before it needs no stream. */
  readonly beginsInMs?: number;
}

export interface RenewalListener {
  onRenewed(): void;
  /** The lease has ended, or has not been renewed in time. It is told once. */
  onLost(): void;
}

/**
 * Yields renewals as they happen; a slow reader sees the newest one only. Ends after `stop`, throws on loss.
 */
export interface KeepAlive extends AsyncIterable<Renewal>, Disposable {
  readonly id: bigint;
  /** Rejects when the lease is lost; resolves after `stop`. */
  readonly lost: Promise<void>;
  readonly ended: boolean;
  /** Stops renewing; the lease runs out by itself. */
  stop(): void;
}

export class KeepAliveState implements KeepAlive {
  readonly id: bigint;
  readonly lost: Promise<void>;
  /** When to send the next renewal and when to consider the lease lost, on the clock of its hub. */
  nextSendMs = 0;
  deadlineMs: number;

  readonly #hub: KeepAliveHub;
  readonly #kept: Disposable | undefined;
  readonly #loss = Promise.withResolvers<void>();
  #beginning: Timer | undefined;
  readonly #signal: AbortSignal | undefined;
  /** Only the latest renewal is buffered for the reader. */
  #newest: Renewal | null = null;
  #end: { error: ClientError | null } | null = null;
  readonly #waitingReaders: (() => void)[] = [];

  constructor(id: bigint, hub: KeepAliveHub, deadlineMs: number, signal: AbortSignal | undefined) {
    this.id = id;
    this.#hub = hub;
    this.#kept = hub.clock.keep?.(id);
    this.deadlineMs = deadlineMs;
    this.lost = this.#loss.promise;
    this.lost.catch(() => {});
    this.#signal = signal;
    signal?.addEventListener('abort', this.#onAbort, { once: true });
    if (signal?.aborted) soon(this.#onAbort);
  }

  begin(delayMs: number): void {
    if (delayMs > 0) this.#beginning = this.#hub.clock.setTimer(delayMs, () => this.#hub.add(this));
    else this.#hub.add(this);
  }

  get ended(): boolean {
    return this.#end !== null;
  }

  stop(): void {
    this.finish(null);
  }

  [Symbol.dispose](): void {
    this.stop();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Renewal, void, void> {
    for (;;) {
      const renewal = this.#newest;
      this.#newest = null;
      if (renewal) yield renewal;
      else if (this.#end) {
        if (this.#end.error) throw forCaller(this.#end.error);
        return;
      } else await new Promise<void>((resolve) => this.#waitingReaders.push(resolve));
    }
  }

  onResponse(response: LeaseKeepAliveResponse, sentMs: number): void {
    const ttlSec = toCount(response.TTL);
    if (ttlSec <= 0) {
      const { message } = errorFacts.LEASE_NOT_FOUND;
      this.finish(new ClientError('LEASE_NOT_FOUND', message, { status: 'NOT_FOUND' }));
      return;
    }
    this.nextSendMs = sentMs + (ttlSec * 1000) / 3;
    this.deadlineMs = sentMs + ttlSec * 1000;
    this.#newest = { header: toHeader(response.header), ttlSec };
    this.#notify();
  }

  finish(error: ClientError | null): void {
    if (this.#end) return;
    this.#end = { error };
    this.#signal?.removeEventListener('abort', this.#onAbort);
    this.#kept?.[Symbol.dispose]();
    this.#beginning?.cancel();
    this.#hub.remove(this);
    if (error) this.#loss.reject(error);
    else this.#loss.resolve();
    this.#notify();
  }

  readonly #onAbort = (): void => {
    this.finish(localError('CANCELLED', 'the keep-alive was cancelled', this.#signal?.reason));
  };

  #notify(): void {
    for (const wake of this.#waitingReaders.splice(0)) wake();
  }
}

export class KeepAliveHub {
  readonly clock: UpkeepClock;
  readonly #rpc: RpcClient;
  readonly #requireLeader: boolean;
  readonly #leases = new Set<KeepAliveState>();
  #stream: Stream | null = null;
  #opening = false;
  /** Leases with an unanswered request on the current stream, and when it was sent; oldest first. */
  readonly #inFlight = new Map<KeepAliveState, number>();
  /** When the stream counts as silent, unless another response comes. */
  #silentFromMs = 0;
  /** Leases of which one caused PERMISSION_DENIED. While there are any, requests are sent one at a time. */
  readonly #suspects = new Set<KeepAliveState>();
  /** Tokens rejected since the last response. */
  #rejectedTokens = 0;
  /** The last failure since the last response. */
  #lastFailure: ClientError | undefined;
  #timer: Timer | undefined;
  #wakeMs = Number.POSITIVE_INFINITY;

  constructor(rpc: RpcClient, requireLeader: boolean) {
    this.#rpc = rpc;
    this.clock = upkeepOf(rpc.clock);
    this.#requireLeader = requireLeader;
    rpc.closed.addEventListener('abort', () => this.#failAll(localError('CLOSED', 'the client is closed')), {
      once: true,
    });
  }

  add(lease: KeepAliveState): void {
    if (this.#leases.size === 0) this.#lastFailure = undefined;
    this.#leases.add(lease);
    if (this.#rpc.closed.aborted) {
      this.#failAll(localError('CLOSED', 'the client is closed'));
      return;
    }
    if (!this.#stream) void this.#open();
    this.#wakeAt(this.#tend(lease, this.clock.monotonicMs()));
  }

  remove(lease: KeepAliveState): void {
    this.#leases.delete(lease);
    // The other leases may have waited for it.
    if (this.#suspects.delete(lease)) this.#wakeAt(0);
    if (this.#leases.size > 0) return;
    this.#stopTimer();
    if (this.#stream) this.#drop(this.#stream);
  }

  /** Sends due renewals, fails expired leases, and sets the timer for the next of either. */
  #run(): void {
    this.#stopTimer();
    const now = this.clock.monotonicMs();
    const restedMs = now + SWEEP_PAUSE_MS_PER_LEASE * this.#leases.size;
    let wakeMs = Number.POSITIVE_INFINITY;
    // In an outage, leases expire by the thousand, and an error for each would delay the last reports.
    let expiry: ClientError | undefined;
    for (const lease of [...this.#leases]) {
      if (lease.deadlineMs <= now) {
        expiry ??= this.#expiryError();
        lease.finish(expiry);
        continue;
      }
      // A loss must be reported on time.
      const dueMs = Math.min(Math.max(this.#tend(lease, now), restedMs), lease.deadlineMs);
      if (!lease.ended) wakeMs = Math.min(wakeMs, dueMs);
    }
    this.#wakeAt(wakeMs);
  }

  /** Does what is due for one lease. @returns when it needs attention again */
  #tend(lease: KeepAliveState, now: number): number {
    if (lease.deadlineMs <= now) {
      lease.finish(this.#expiryError());
      return Number.POSITIVE_INFINITY;
    }
    const waitsItsTurn = this.#suspects.size > 0 && this.#inFlight.size > 0 && !this.#inFlight.has(lease);
    if (waitsItsTurn || this.#stream === null) return lease.deadlineMs;
    if (lease.nextSendMs <= now) this.#renew(this.#stream, lease, now);
    return Math.min(lease.deadlineMs, lease.nextSendMs);
  }

  #expiryError(): ClientError {
    return timedOut('the lease was not renewed in time', this.#rpc.endpoints.outage() ?? this.#lastFailure);
  }

  /** Sets the timer, unless it is due earlier. */
  #wakeAt(wakeMs: number): void {
    if (wakeMs >= this.#wakeMs) return;
    this.#timer?.cancel();
    this.#wakeMs = wakeMs;
    const delayMs = Math.max(0, wakeMs - this.clock.monotonicMs());
    this.#timer = this.clock.setTimer(Math.min(delayMs + 1, 60_000), () => this.#run());
  }

  #stopTimer(): void {
    this.#timer?.cancel();
    this.#wakeMs = Number.POSITIVE_INFINITY;
  }

  /** A stream answers in order, so a request is repeated only on a new one. */
  #renew(stream: Stream, lease: KeepAliveState, now: number): void {
    // If no response comes, half of the remaining time is left for other endpoints.
    lease.nextSendMs = now + Math.max(defaults.keepAliveRetryMs, (lease.deadlineMs - now) / 2);
    if (this.#inFlight.has(lease)) {
      this.#leaveIfSilent(stream, now);
      return;
    }
    this.#inFlight.set(lease, now);
    stream.send({ ID: lease.id });
  }

  /** Without another endpoint, a late response is the best hope. */
  #leaveIfSilent(stream: Stream, now: number): void {
    if (now < this.#silentFromMs) return;
    const other = this.#rpc.endpoints.after(stream.endpoint);
    if (other === undefined) return;
    this.#drop(stream);
    this.#rpc.endpoints.avoid(stream.endpoint);
    void this.#open(other);
  }

  /** @param preferred the endpoint to try first */
  async #open(preferred?: Endpoint): Promise<void> {
    // Another caller may have opened the stream during the backoff.
    if (this.#opening || this.#stream !== null) return;
    this.#opening = true;
    let endpoint = preferred;
    while (this.#leases.size > 0 && !this.#rpc.closed.aborted) {
      try {
        const route = await this.#rpc.route({});
        if (this.#leases.size > 0) this.#attach({ ...route, endpoint: endpoint ?? route.endpoint });
        break;
      } catch (thrown) {
        const error = asClientError(thrown);
        // Whether there is a connection is asked when it matters, since it may have come back by then.
        if (error.code !== 'CONNECTION_FAILED') this.#lastFailure = error;
        if (isPermanent(error)) this.#failAll(error);
        endpoint = undefined;
        await this.#pause();
      }
    }
    this.#opening = false;
  }

  #attach(route: Route): void {
    const stream: Stream = this.#rpc.openStream(
      METHOD,
      route,
      { requireLeader: this.#requireLeader },
      {
        onMessage: (response) => {
          const hadSuspects = this.#suspects.size > 0;
          this.#onResponse(response);
          // The other leases have waited for this response.
          if (hadSuspects) this.#run();
        },
        onEnd: (error) =>
          this.#onStreamError(stream, error ?? localError('CONNECTION_LOST', 'the server ended the stream')),
      },
    );
    this.#stream = stream;
    this.#inFlight.clear();
    for (const lease of this.#leases) lease.nextSendMs = 0;
    this.#run();
  }

  /** Several keep-alives may renew one lease; a response belongs to the oldest request for it. */
  #onResponse(response: LeaseKeepAliveResponse): void {
    for (const [lease, sentMs] of this.#inFlight) {
      if (lease.id !== response.ID) continue;
      this.#inFlight.delete(lease);
      this.#suspects.delete(lease);
      this.#rejectedTokens = 0;
      this.#lastFailure = undefined;
      // Leaving discards the responses on their way, so a slow server gets twice its last round trip.
      const now = this.clock.monotonicMs();
      this.#silentFromMs = now + Math.max(defaults.keepAliveRetryMs, 2 * (now - sentMs));
      if (!lease.ended) lease.onResponse(response, sentMs);
      if (!lease.ended && this.#suspects.size === 0) this.#wakeAt(this.#tend(lease, now));
      return;
    }
  }

  #onStreamError(stream: Stream, error: ClientError): void {
    if (this.#stream !== stream) return;
    this.#drop(stream);
    this.#lastFailure = error;
    // The server is healthy in the first two cases, and a pause could let a short lease expire.
    let immediately = false;
    if (this.#rpc.invalidateToken(error, stream.token)) {
      immediately = this.#rejectedTokens++ < defaults.tokenRenewals;
    } else if (error.code === 'PERMISSION_DENIED' && this.#inFlight.size > 0) {
      this.#onPermissionDenied(error);
      immediately = true;
    } else if (isPermanent(error) && !this.#rpc.endpoints.leavesLearner(error, stream.endpoint)) {
      this.#failAll(error);
      return;
    }
    this.#run();
    void (immediately ? this.#open() : this.#pause().then(() => this.#open()));
  }

  /**
   * The server ends the whole stream when one lease has a key that the user may not write, and does not say
   * which. Only that lease must fail, so if several requests were in flight they are repeated one by one.
   */
  #onPermissionDenied(error: ClientError): void {
    for (const lease of [...this.#leases]) {
      if (!this.#inFlight.has(lease)) continue;
      if (this.#inFlight.size === 1) lease.finish(error);
      else this.#suspects.add(lease);
    }
  }

  #drop(stream: Stream): void {
    if (this.#stream === stream) this.#stream = null;
    stream.cancel();
  }

  #failAll(error: ClientError): void {
    for (const lease of [...this.#leases]) lease.finish(error);
  }

  async #pause(): Promise<void> {
    // A closed client has already ended every keep-alive.
    await this.#rpc.pause(undefined, defaults.keepAliveRetryMs).catch(() => {});
  }
}

const PERMANENT_STATUSES: ReadonlySet<string> = new Set([
  'FAILED_PRECONDITION',
  'INVALID_ARGUMENT',
  'PERMISSION_DENIED',
  'UNAUTHENTICATED',
  'UNIMPLEMENTED',
]);

/** Whether retrying is pointless. Other errors are retried until the lease expires. */
function isPermanent(error: ClientError): boolean {
  return error.code === 'BAD_RESPONSE' || error.code === 'CLOSED' || PERMANENT_STATUSES.has(error.status);
}
