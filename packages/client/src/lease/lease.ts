/** The Lease service. Keys attached to a lease are deleted when it ends. IDs are signed 64-bit integers. */

import { services } from '@quorate/proto';
import { checkId, toCount } from '../base/bytes.ts';
import { checkOptions, is, type Rules } from '../base/check-options.ts';
import { convertTime, systemClock, type Timer } from '../base/clock.ts';
import { localError } from '../base/errors.ts';
import { CALL_RULES, type CallOptions, callOptions } from '../base/options.ts';
import { printable } from '../base/printable.ts';
import { type Header, toHeader } from '../base/response.ts';
import type { KeyPrefix } from '../kv/key-prefix.ts';
import { wireTtl } from '../kv/request.ts';
import type { RpcClient } from '../rpc/rpc-client.ts';
import {
  type KeepAlive,
  KeepAliveHub,
  type KeepAliveOptions,
  KeepAliveState,
  type RenewalListener,
} from './keep-alive.ts';

const LeaseService = services['etcdserverpb.Lease'];

export interface LeaseGrant {
  readonly header: Header;
  readonly id: bigint;
  /** The granted TTL. The server raises a request that is below its minimum. */
  readonly ttlSec: number;
}

export interface LeaseInfo {
  readonly header: Header;
  readonly id: bigint;
  /** Whole seconds left; -1 when the lease does not exist. */
  readonly remainingSec: number;
  readonly grantedSec: number;
  /** The attached keys, if requested. */
  readonly keys: readonly Uint8Array[];
}

const KEEP_ALIVE_RULES: Rules<KeepAliveOptions> = {
  signal: is.signal,
  requireLeader: is.boolean,
  deadlineMs: is.number,
  lastsUntilMs: is.number,
  beginsInMs: is.number,
};

/** All namespaces renew their leases on the streams of their client. */
const hubsOfClient = new WeakMap<RpcClient, Map<boolean, KeepAliveHub>>();

/** Grants, renews and revokes leases. The keys attached to a lease are deleted when it ends. */
export class Leases {
  readonly #rpc: RpcClient;
  readonly #prefix: KeyPrefix | undefined;

  /**
   * @internal
   * @param prefix that of a namespace, which sees only its own keys
   */
  constructor(rpc: RpcClient, prefix?: KeyPrefix) {
    this.#rpc = rpc;
    this.#prefix = prefix;
  }

  /**
   * Creates a lease that ends after `ttlSec` unless it is renewed.
   * @param options.id the id to use; the server chooses one when absent
   */
  async grant(ttlSec: number, options: { id?: bigint } & CallOptions = {}): Promise<LeaseGrant> {
    checkOptions({ ttlSec }, { ttlSec: is.number });
    checkOptions(options, { id: is.id, ...CALL_RULES });
    const request = { TTL: wireTtl(ttlSec), ID: checkId(options.id) };
    const response = await this.#rpc.unary(LeaseService.LeaseGrant, request, 'write', options);
    return printable({ header: toHeader(response.header), id: response.ID, ttlSec: toCount(response.TTL) });
  }

  /** Ends a lease and deletes its keys. */
  async revoke(id: bigint, options: CallOptions = {}): Promise<Header> {
    const { header } = await this.#rpc.unary(
      LeaseService.LeaseRevoke,
      { ID: checkId(id) },
      'write',
      callOptions(options),
    );
    return toHeader(header);
  }

  /** The time that a lease has left. @param options.keys also list its keys */
  async timeToLive(id: bigint, options: { keys?: boolean } & CallOptions = {}): Promise<LeaseInfo> {
    checkOptions(options, { keys: is.boolean, ...CALL_RULES });
    const request = { ID: checkId(id), keys: options.keys };
    const response = await this.#rpc.unary(LeaseService.LeaseTimeToLive, request, 'read', options);
    const prefix = this.#prefix;
    return printable({
      header: toHeader(response.header),
      id: response.ID,
      remainingSec: toCount(response.TTL),
      grantedSec: toCount(response.grantedTTL),
      keys: prefix
        ? response.keys.filter((key) => prefix.contains(key)).map((key) => prefix.strip(key))
        : response.keys,
    });
  }

  /** The IDs of all leases, soonest expiry first. */
  async list(options: CallOptions = {}): Promise<readonly bigint[]> {
    const { leases } = await this.#rpc.unary(LeaseService.LeaseLeases, {}, 'read', callOptions(options));
    return printable(leases.map((lease) => lease.ID));
  }

  /** Keeps a lease alive until `stop`, the signal, or its loss. Renewed every third of its time. */
  keepAlive(id: bigint, options: KeepAliveOptions = {}): KeepAlive {
    checkOptions(options, KEEP_ALIVE_RULES);
    const { settings, clock } = this.#rpc;
    const hub = this.#hubFor(options.requireLeader ?? settings.requireLeader);
    const { lastsUntilMs = clock.monotonicMs() + settings.callTimeoutMs } = options;
    const deadlineMs =
      options.deadlineMs === undefined
        ? convertTime(lastsUntilMs, clock, hub.clock)
        : convertTime(options.deadlineMs, systemClock, hub.clock);
    // An untyped caller's bad id must fail here, and not in the timer that renews all leases.
    // Answers are matched by their id, which is signed.
    const keepAlive = new KeepAliveState(
      BigInt.asIntN(64, checkId(BigInt(id))),
      hub,
      deadlineMs,
      options.signal,
    );
    keepAlive.begin(options.beginsInMs ?? 0);
    return keepAlive;
  }

  /**
   * @internal Renews a recipe's lease after each third of its TTL, until it is lost or the timer is
   *   cancelled.
   * @param askedMs when the lease was asked for, which is no later than its time began
   */
  keepGranted(id: bigint, ttlSec: number, askedMs: number, listener?: RenewalListener): Timer {
    const beginsInMs = askedMs + (1000 * ttlSec) / 3 - this.#rpc.clock.monotonicMs();
    const keepAlive = this.keepAlive(id, { lastsUntilMs: askedMs + 1000 * ttlSec, beginsInMs });
    const follow = async (): Promise<void> => {
      for await (const _ of keepAlive) listener?.onRenewed();
    };
    follow().catch(() => listener?.onLost());
    return { cancel: () => keepAlive.stop() };
  }

  /** Renews a lease once. @throws ClientError LEASE_NOT_FOUND when it is gone */
  async keepAliveOnce(id: bigint, options: CallOptions = {}): Promise<LeaseGrant> {
    const { signal, requireLeader, timeoutMs = this.#rpc.settings.callTimeoutMs } = callOptions(options);
    const keepAlive = this.keepAlive(id, {
      signal,
      requireLeader,
      lastsUntilMs: this.#rpc.clock.monotonicMs() + timeoutMs,
    });
    try {
      for await (const renewal of keepAlive) return printable({ id, ...renewal });
      throw localError('CANCELLED', 'the renewal was stopped');
    } finally {
      keepAlive.stop();
    }
  }

  /** `requireLeader` holds for a whole stream, so each value has its own. */
  #hubFor(requireLeader: boolean): KeepAliveHub {
    const hubs = hubsOfClient.getOrInsertComputed(this.#rpc, () => new Map());
    return hubs.getOrInsertComputed(requireLeader, () => new KeepAliveHub(this.#rpc, requireLeader));
  }
}
