/** The client: one object with the services on it. */

import type { Init, ServerStreamingMethod, UnaryMethod } from '@quorate/proto';
import { Auth } from './admin/auth.ts';
import { Certificates } from './admin/certificates.ts';
import { Cluster } from './admin/cluster.ts';
import { Quotas, UserLimits } from './admin/limits.ts';
import { Maintenance } from './admin/maintenance.ts';
import { followMembers } from './admin/member-follower.ts';
import { Settings } from './admin/settings.ts';
import { checkOptions } from './base/check-options.ts';
import { setRecheck } from './base/clock.ts';
import { type CallOptions, type ConnectOptions, callOptions, resolveOptions } from './base/options.ts';
import type { KeySelector } from './base/range.ts';
import { isHistoryLost } from './base/waiting.ts';
import { Inspect } from './inspect/inspect.ts';
import { Kv } from './kv/kv.ts';
import { Leases } from './lease/lease.ts';
import { Namespace } from './namespace.ts';
import type { ConnectionState } from './rpc/endpoints.ts';
import { type CallKind, RpcClient } from './rpc/rpc-client.ts';
import { readStream } from './rpc/server-stream.ts';
import type { Transport } from './rpc/transport.ts';
import { WATCH_RULES, type Watch, type WatchOptions } from './watch/watch.ts';
import { WatchHub } from './watch/watch-hub.ts';

/** The connections to one cluster. It is also the `Namespace` of all keys. */
export class Client extends Namespace implements AsyncDisposable {
  readonly kv: Kv;
  readonly lease: Leases;
  readonly cluster: Cluster;
  readonly maintenance: Maintenance;
  readonly auth: Auth;
  readonly inspect: Inspect;
  readonly quotas: Quotas;
  readonly limits: UserLimits;
  readonly settings: Settings;
  readonly certificates: Certificates;
  /** @internal */
  readonly rpc: RpcClient;
  /** Keyed by `requireLeader`, which applies to a whole stream. */
  readonly #hubs = new Map<boolean, WatchHub>();
  /** Those that have watches, including the ones that have split off. */
  readonly #busyHubs = new Set<WatchHub>();

  /** @internal */
  constructor(options: ConnectOptions, transport: Transport) {
    super();
    this.rpc = new RpcClient(resolveOptions(options), transport);
    this.kv = new Kv(this.rpc);
    this.lease = new Leases(this.rpc);
    this.cluster = new Cluster(this.rpc);
    this.maintenance = new Maintenance(this.rpc);
    this.auth = new Auth(this.rpc);
    this.inspect = new Inspect(this);
    this.quotas = new Quotas(this.rpc);
    this.limits = new UserLimits(this.rpc);
    this.settings = new Settings(this.rpc);
    this.certificates = new Certificates(this.rpc);
    if (options.followMembers) followMembers(this.rpc, this.cluster);
  }

  /** Whether the client is connected now, and to which endpoints. */
  get connection(): ConnectionState {
    return this.rpc.endpoints.state;
  }

  /**
   * Calls `listener` after each change of `connection`. Meanwhile the client keeps its endpoints connected,
   * also while it has no calls.
   * @returns what ends the subscription
   */
  onConnectionChange(listener: (connection: ConnectionState) => void): () => void {
    return this.rpc.endpoints.observe(listener);
  }

  /**
   * Watches one key or a range. The watch begins at once and goes on until it is cancelled or fails for good.
   */
  watch(selector: KeySelector, options: WatchOptions = {}): Watch {
    checkOptions(options, WATCH_RULES);
    const requireLeader = options.requireLeader ?? this.rpc.settings.requireLeader;
    const hub = this.#hubs.getOrInsertComputed(
      requireLeader,
      () => new WatchHub(this.rpc, requireLeader, this.#busyHubs),
    );
    return hub.watch(selector, options);
  }

  /**
   * Resolves when a selected key has changed after `revision`, when that revision has been compacted or lost
   * in a restore, or after `waitMs`. The caller reads again to find out which.
   * @param recheckMs a shorter limit, for a caller that reads again in case the watch has missed a change
   */
  async waitForChange(
    selector: KeySelector,
    revision: number,
    waitMs: number,
    signal?: AbortSignal,
    recheckMs: number = waitMs,
  ): Promise<void> {
    const watch = this.watch(selector, {
      startRevision: revision + 1,
      // The timer below is the limit. A shorter one would fail the caller, who could read from another
      // member.
      establishTimeoutMs: Number.POSITIVE_INFINITY,
      ...(signal && { signal }),
    });
    const timer = setRecheck(this.rpc.callClock, recheckMs, waitMs, () => watch.cancel());
    try {
      for await (const batch of watch) if (batch.events.length > 0) return;
    } catch (error) {
      if (!isHistoryLost(error)) throw error;
    } finally {
      timer.cancel();
      watch.cancel();
    }
  }

  /**
   * Asks for a progress report on all watches; it comes as a batch without events. etcd ignores the request
   * while any watch is catching up, or has started or resumed at a revision that does not exist yet.
   */
  requestWatchProgress(): void {
    for (const hub of this.#busyHubs) hub.requestProgress();
  }

  /**
   * Any unary call of the API with its wire messages, under the same rules of endpoints, tokens and
   * deadlines.
   * @param kind `read` when repeating the call does no harm
   */
  call<Q, R>(
    method: UnaryMethod<Q, R>,
    request: Init<Q>,
    kind: CallKind,
    options: CallOptions = {},
  ): Promise<R> {
    return this.rpc.unary(method, request, kind, callOptions(options));
  }

  /**
   * Makes any server-streaming call, with backpressure. Leaving the loop cancels the call. There is no time
   * limit unless `timeoutMs` is set.
   */
  stream<Q, R>(
    method: ServerStreamingMethod<Q, R>,
    request: Init<Q>,
    options: CallOptions = {},
  ): AsyncGenerator<R, void, void> {
    // Nothing is known about the method, so it may have an effect.
    return readStream(this.rpc, method, request, 'write', callOptions(options));
  }

  /** Fails all open calls, watches and keep-alives with CLOSED. */
  close(): void {
    this.rpc.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }
}

/** One endpoint, several separated by commas or in an array, or all options. */
export type ConnectTarget = ConnectOptions | ConnectOptions['endpoints'];

/** Like `connect`, on any transport. */
export function connectWith(transport: Transport, target: ConnectTarget): Client {
  const isList = typeof target === 'string' || Array.isArray(target);
  return new Client(isList ? { endpoints: target } : (target as ConnectOptions), transport);
}
