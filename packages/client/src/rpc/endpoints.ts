/** A client's endpoints: which one takes the next call, and what is known about their connections. */

import { guarded } from '../base/call-hook.ts';
import { type Clock, repeat, upkeepOf } from '../base/clock.ts';
import { type ClientError, connectionFailed } from '../base/errors.ts';
import type { Settings } from '../base/options.ts';
import { soon } from '../base/waiting.ts';
import { parseAddress } from './address.ts';
import { ClusterChoice, type Identified } from './cluster-choice.ts';
import { askClusterId } from './identify.ts';
import type { ChannelState, Transport } from './transport.ts';

/** How long an endpoint that a stream has left is used only if no other is connected. */
const AVOID_MS = 10_000;
const OBSERVED_REDIAL_MS = 250;
/** The pause after an endpoint has not told its cluster. */
const ASK_AGAIN_MS = 250;

export interface Endpoint extends Identified {
  /** Its unanswered calls, as far as they count against the limit of `Dispatcher`. */
  openCalls: number;
  /** It is not asked for its cluster before this time on the clock of the calls. */
  askAfterMs: number;
}

export interface EndpointState {
  readonly endpoint: string;
  readonly state: ChannelState;
  /**
   * Why the last attempt to connect failed, or why the endpoint is not used. It is null unless the state is
   * `failed`.
   */
  readonly failure: string | null;
}

export interface ConnectionState {
  /** That of the best endpoint, in the order `connected`, `connecting`, `idle`, `failed`; or `closed`. */
  readonly state: ChannelState | 'closed';
  readonly endpoints: readonly EndpointState[];
}

/** How the transports report a connection that the server closed or reset before it spoke HTTP/2. */
const CLOSED_EARLY = /(Failed to connect|(read|write) (ECONNRESET|EPIPE))( \([^)]*\))?/;
/** How grpc-js reports a reset during the TLS handshake, as by a proxy that has no server behind it. */
const RESET_IN_HANDSHAKE = /Error: (read|write) E/;
const TLS_CLOSED = 'the server closed the TLS connection';
const CERTIFICATE_REFUSED = `${TLS_CLOSED}: is the client's certificate revoked, expired or not allowed? The server's log says which`;

/** A server gives no reason when it refuses a certificate that has passed the handshake. */
function explained(failure: string, endpoint: string, { tls }: Settings): string {
  if (!parseAddress(endpoint, tls !== undefined).secure) return failure;
  const hasShownCertificate = tls?.cert && !RESET_IN_HANDSHAKE.test(failure);
  return failure.replace(CLOSED_EARLY, hasShownCertificate ? CERTIFICATE_REFUSED : TLS_CLOSED);
}

const BEST_FIRST: readonly ChannelState[] = ['connected', 'connecting', 'idle', 'failed'];

export class Endpoints {
  #list: readonly Endpoint[] = [];
  readonly #choice = new ClusterChoice(() => this.#list);
  readonly #settings: Settings;
  readonly #transport: Transport;
  readonly #clock: Clock;
  readonly #listeners = new Set<() => void>();
  /** One at most, since all followers fall silent when their leader does. */
  #avoided = { name: '', untilMs: 0 };
  #next = 0;
  #isClosed = false;

  constructor(settings: Settings, transport: Transport, clock: Clock) {
    this.#clock = clock;
    this.#settings = settings;
    this.#transport = transport;
    this.#list = settings.endpoints.map((name) => this.#open(name, true));
  }

  get count(): number {
    return this.#list.length;
  }

  get state(): ConnectionState {
    if (this.#isClosed) return { state: 'closed', endpoints: [] };
    const endpoints = this.#list.map((endpoint) => ({ endpoint: endpoint.name, ...this.#stateOf(endpoint) }));
    return { state: BEST_FIRST.find((best) => endpoints.some(({ state }) => state === best))!, endpoints };
  }

  /**
   * Call it with each response.
   * @returns the error for the call if another cluster has answered, and otherwise null
   */
  checkCluster(endpoint: Endpoint, response: unknown, path: string): ClientError | null {
    const clusterId = (response as { header?: { clusterId: bigint } }).header?.clusterId ?? 0n;
    const isNews = clusterId !== 0n && clusterId !== endpoint.clusterId;
    const isAccepted = this.#choice.accepts(endpoint, clusterId, path);
    if (isNews) soon(() => this.#notify());
    return isAccepted ? null : this.#choice.mismatch(endpoint);
  }

  /** @returns what removes the listener */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Tells a user's listener of each change, and keeps the endpoints connected. @returns what ends both */
  observe(listener: (state: ConnectionState) => void): () => void {
    let last = JSON.stringify(this.state);
    // A channel that has lost its connection waits for the next call to make another.
    const redial = repeat(upkeepOf(this.#clock), OBSERVED_REDIAL_MS, () => this.#connect(), true);
    const remove = this.onChange(() => {
      if (this.#isClosed) redial.cancel();
      const { state } = this;
      const text = JSON.stringify(state);
      if (text === last) return;
      last = text;
      guarded(() => listener(state));
    });
    const stop = (): void => {
      redial.cancel();
      remove();
    };
    if (this.#isClosed) stop();
    this.#connect();
    return stop;
  }

  /** The next connected endpoint in turn that has fewer open calls than `limit`. The others get dialled. */
  pick(limit: number): Endpoint | undefined {
    const endpoint = this.#nextInTurn(limit);
    if (endpoint !== undefined) this.#choice.use(endpoint);
    return endpoint;
  }

  #nextInTurn(limit: number): Endpoint | undefined {
    const list = this.#list;
    const avoided = this.#avoided;
    const shunned = avoided.untilMs > 0 && this.#clock.monotonicMs() < avoided.untilMs ? avoided.name : null;
    const first = this.#next++;
    let lastResort: Endpoint | undefined;
    let hasOthers = false;
    for (let i = 0; i < list.length; i++) {
      const endpoint = list[(first + i) % list.length]!;
      if (!this.#isUsable(endpoint)) continue;
      hasOthers ||= endpoint.name !== shunned;
      if (endpoint.openCalls >= limit) continue;
      if (endpoint.name !== shunned) return endpoint;
      lastResort = endpoint;
    }
    // Without an endpoint to show for it, this was nobody's turn.
    if (hasOthers || lastResort === undefined) this.#next = first;
    return hasOthers ? undefined : lastResort;
  }

  /** The next connected endpoint after the one named, if there is another. */
  after(name: string): Endpoint | undefined {
    const at = this.#list.findIndex((endpoint) => endpoint.name === name);
    return [...this.#list.slice(at + 1), ...this.#list.slice(0, Math.max(0, at))].find((other) =>
      this.#isUsable(other),
    );
  }

  /** Dials every endpoint that is not connected. */
  #connect(): void {
    if (!this.#isClosed) for (const endpoint of this.#list) this.#isUsable(endpoint);
  }

  /** Why no endpoint is connected; undefined if one is. */
  outage(): ClientError | undefined {
    const { state, endpoints } = this.state;
    if (state === 'connected') return undefined;
    return connectionFailed(
      endpoints.map(({ endpoint, state, failure }) => ({
        endpoint,
        reason: failure ?? (state === 'connecting' ? 'still connecting' : 'disconnected'),
      })),
    );
  }

  /** Sends the next calls, such as the login for a new stream, to other endpoints. */
  avoid(name: string): void {
    this.#avoided = { name, untilMs: this.#clock.monotonicMs() + AVOID_MS };
  }

  /** Call it when that endpoint has turned out not to serve. */
  onUnavailable(name: string): void {
    // An endpoint that has failed may be worse than the one that is avoided.
    if (name !== this.#avoided.name) this.#avoided.untilMs = 0;
  }

  /** Whether `error` is a learner's refusal and there are other endpoints. It is then avoided. */
  leavesLearner(error: ClientError, name: string): boolean {
    if (error.code !== 'NOT_SUPPORTED_FOR_LEARNER' || this.count === 1) return false;
    this.avoid(name);
    return true;
  }

  /** Replaces the endpoints that are used beside those of the settings, with members of the cluster named. */
  setDiscovered(names: readonly string[], clusterId: bigint): void {
    if (this.#isClosed) return;
    this.#choice.listedId = clusterId;
    const given = this.#list.slice(0, this.#settings.endpoints.length);
    const former = this.#list.slice(given.length);
    const discovered = names.map(
      (name) => former.find((known) => known.name === name) ?? this.#open(name, false),
    );
    this.#list = [...given, ...discovered];
    for (const endpoint of former) if (!discovered.includes(endpoint)) endpoint.channel.close();
    this.#notify();
  }

  close(): void {
    this.#isClosed = true;
    for (const { channel } of this.#list) channel.close();
    this.#notify();
    this.#listeners.clear();
  }

  #open(name: string, isGiven: boolean): Endpoint {
    const channel = this.#transport(name, this.#settings, () => {
      // The next connection may reach another server.
      if (channel.state === 'connected') this.#isUsable(endpoint);
      else {
        endpoint.isIdentified = false;
        endpoint.inquiry = 'open';
      }
      this.#notify();
    });
    const unknown = { clusterId: 0n, formerClusterId: 0n, isIdentified: false, inquiry: 'open' } as const;
    const endpoint: Endpoint = { name, channel, isGiven, ...unknown, openCalls: 0, askAfterMs: 0 };
    return endpoint;
  }

  #stateOf(endpoint: Endpoint): Omit<EndpointState, 'endpoint'> {
    const { name, channel } = endpoint;
    const { state } = channel;
    if (state === 'failed') return { state, failure: explained(channel.failure, name, this.#settings) };
    if (state !== 'connected' || this.#choice.admits(endpoint)) return { state, failure: null };
    if (this.#choice.isSuspect(endpoint)) return { state: 'connecting', failure: null };
    return { state: 'failed', failure: this.#choice.describe(endpoint) };
  }

  /** If it is not, this starts to connect to it, or to ask for its cluster. */
  #isUsable(endpoint: Endpoint): boolean {
    if (endpoint.channel.state !== 'connected') endpoint.channel.connect();
    else if (this.#choice.admits(endpoint)) return true;
    else if (this.#choice.isSuspect(endpoint) && this.#clock.monotonicMs() >= endpoint.askAfterMs)
      void this.#identify(endpoint);
    return false;
  }

  async #identify(endpoint: Endpoint): Promise<void> {
    endpoint.askAfterMs = Number.POSITIVE_INFINITY;
    const clusterId = await Promise.try(askClusterId, endpoint.channel, this.#clock).catch(() => null);
    endpoint.askAfterMs = clusterId === null ? this.#clock.monotonicMs() + ASK_AGAIN_MS : 0;
    if (endpoint.channel.state !== 'connected') return;
    endpoint.inquiry = clusterId === null ? 'refused' : 'answered';
    if (clusterId !== null) this.#choice.identify(endpoint, clusterId);
    this.#notify();
  }

  #notify(): void {
    for (const listener of this.#listeners) listener();
  }
}
