/**
 * The real `Network`: gRPC on the peer port. `README.md` describes the protocol.
 *
 * Each member opens two connections to every peer (control and log) and one more per snapshot, so that small
 * messages never wait behind large ones. It receives on the connections that its peers open. Where only
 * one side can dial, that one opens them all (`dial-back.ts`).
 *
 * The peers are the applied members plus *remotes*: callers from this cluster that are neither listed nor
 * removed. A remote may have been added, and become leader, while this member was down. It is dialled at the
 * URLs it advertises for as long as it keeps a stream open here.
 *
 * Read next: `handshake.ts`, `link.ts`, `incoming.ts`.
 */
import type { Server as HttpServer } from 'node:http';
import { createGrpcServer, type GrpcServer, nodeHttpHandOver } from '@quorate/grpc-server';
import { ThrottledLog } from '../logging/throttled-log.ts';
import { formatId } from '../membership/ids.ts';
import type { MemberKey } from '../membership/member-key.ts';
import { listenOn } from '../tls/listen.ts';
import { PeerError } from './errors.ts';
import { FRAME_HEADER_BYTES, messageBytes } from './frames.ts';
import { Gatekeeper } from './gatekeeper.ts';
import { HostResolver } from './host-resolver.ts';
import { createPeerHttp } from './http.ts';
import { PeerHandlers } from './incoming.ts';
import type {
  CallDone,
  CallHandler,
  MessageKind,
  Network,
  OutgoingMessage,
  PeerReport,
  Presence,
  SnapshotContent,
  SnapshotListener,
} from './network.ts';
import {
  type ClusterView,
  type PeerContext,
  type PeerNetworkOptions,
  peerLimits,
  type TransportContext,
} from './options.ts';
import { Peer } from './peer.ts';
import type { Process } from './process.ts';
import { PeerTraffic, type SnapshotSaves } from './traffic.ts';

/** The listener's HTTP/2 keepalive interval and timeout, as a multiple of `silenceMs`. */
const KEEPALIVE_FACTOR = 2;
/** A recurring problem is logged at most this often. */
const LOG_INTERVAL_MS = 30_000;

/** Resolves once the network is listening. On failure, nothing is left open. */
export async function createPeerNetwork(options: PeerNetworkOptions): Promise<PeerNetwork> {
  const network = new PeerNetwork(options);
  try {
    await network.listen();
  } catch (error) {
    await network.close();
    throw error;
  }
  return network;
}

export class PeerNetwork implements Network {
  readonly memberId: bigint;
  /** Bound addresses, such as `127.0.0.1:2380` or a socket path. */
  readonly addresses: string[] = [];
  readonly #options: PeerNetworkOptions;
  readonly #context: TransportContext;
  /** URLs from the applied member list. */
  #members: ReadonlyMap<bigint, readonly string[]> = new Map();
  /** URLs advertised by callers that have a stream open. */
  readonly #advertised = new Map<bigint, readonly string[]>();
  /** Members and remotes. */
  readonly #peers = new Map<bigint, Peer>();
  readonly #traffic = new Map<bigint, PeerTraffic>();
  readonly #incoming: PeerHandlers;
  /** Created on the first HTTP/1 request. */
  #http: HttpServer | null = null;
  readonly #server: GrpcServer;
  #onReport: ((report: PeerReport) => void) | null = null;
  #onPresence: (peer: bigint, presence: Presence) => void = () => {};
  /** Peers whose drops are reported at the end of this turn. */
  readonly #dropped = new Set<bigint>();
  /** The peers that have reported this member's removal. */
  readonly #reportedRemoval = new Set<bigint>();
  #closed: Promise<void> | null = null;

  constructor(options: PeerNetworkOptions) {
    this.#options = options;
    const {
      env,
      clusterId,
      memberId,
      serverVersion,
      tls = null,
      judge = null,
      initialPeerUrls = [],
    } = options;
    this.memberId = memberId;
    const own = {
      clusterId,
      memberId,
      serverVersion,
      featureLevel: options.featureLevel,
      incarnation: judge?.own().incarnation,
      peerUrls: () =>
        options.describe().members.find(({ id }) => id === memberId)?.peerUrls ?? initialPeerUrls,
    };
    const limits = peerLimits(options.electionMs, options.limits, options.maxRequestBytes);
    const logger = new ThrottledLog(env, LOG_INTERVAL_MS);
    const { snapshotBytesPerSec = Number.POSITIVE_INFINITY, clusterLevel = () => 0 } = options;
    const listedUrls = (id: bigint): readonly string[] | undefined => this.#members.get(id);
    const { keys, isRemoved } = options;
    const gatekeeper = keys ? new Gatekeeper({ ...keys, clusterId, memberId, isRemoved, listedUrls }) : null;
    this.#context = {
      env,
      own,
      clusterLevel,
      gatekeeper,
      judge,
      limits,
      logger,
      resolver: new HostResolver(env),
      tls,
      snapshotBytesPerSec,
    };
    this.#incoming = new PeerHandlers(this.#context, {
      isKnown: (id) => this.#isKnown(id),
      isRemoved: options.isRemoved,
      onClaim: (claim) => options.onClaim?.(claim),
      admitsRemotes: () => options.admitsRemotes?.() ?? true,
      admit: (from, peerUrls) => this.#admit(from, peerUrls),
      onCalledBy: (from) => this.#peers.get(from)?.retryNow(),
      onLastStreamClosed: (from) => this.#onLastStreamClosed(from),
      traffic: (from) => this.#trafficOf(from),
      describe: () => this.#describe(),
    });
    this.#server = createGrpcServer({
      handlers: this.#incoming.handlers,
      http: nodeHttpHandOver(async () => {
        this.#http = createPeerHttp(() => this.#describe(), options.hostWhitelist ?? []);
        return this.#http.on('connect', (request) => this.#incoming.acceptDialBack(request));
      }),
      env,
      limits: {
        maxRequestMessageBytes: limits.maxMessageBytes,
        // Members do not compress, and the largest message must not be had for a few kilobytes.
        inflatedBytes: { burst: 0, perSecond: 0 },
        // A connection carries one message stream plus the calls.
        maxConcurrentStreams: limits.maxCalls + 16,
        maxHeaderListBytes: 16 * 1024,
        maxHeaderBlockBytes: 16 * 1024,
        streamWindowBytes: limits.snapshotWindowBytes,
        connectionWindowBytes: 4 * limits.snapshotWindowBytes,
      },
      keepalive: {
        minTimeMs: 0,
        permitWithoutStream: true,
        intervalMs: limits.silenceMs * KEEPALIVE_FACTOR,
        timeoutMs: limits.silenceMs * KEEPALIVE_FACTOR,
      },
      onConnectionEnd: ({ peer, kind, reason }) => {
        this.#context.logger.log(`connection ${kind}`, 'info', 'ended a connection on the peer port', {
          'remote-address': peer,
          kind,
          reason,
        });
      },
    });
  }

  async listen(): Promise<void> {
    const { listenUrls, tls = null, reusePort } = this.#options;
    this.addresses.push(...(await listenOn(this.#server, listenUrls, tls, { reusePort })));
  }

  send(to: bigint, message: OutgoingMessage, kind: MessageKind): void {
    const peer = this.#peers.get(to);
    if (
      peer !== undefined &&
      messageBytes(message) + FRAME_HEADER_BYTES <= this.#context.limits.maxMessageBytes
    ) {
      peer.send(message, kind);
      return;
    }
    if (peer !== undefined) {
      this.#context.logger.log(`long ${to}`, 'error', 'a message is longer than peers accept', {
        'remote-member-id': formatId(to),
        bytes: messageBytes(message),
      });
    }
    this.#drop(to);
  }

  flush(): void {
    for (const peer of this.#peers.values()) peer.flush();
  }

  sendSnapshot(to: bigint, message: Uint8Array, content: SnapshotContent): void {
    const peer = this.#peers.get(to);
    if (
      peer === undefined ||
      messageBytes(message) + FRAME_HEADER_BYTES > this.#context.limits.maxMessageBytes
    ) {
      content.close();
      this.#options.env.afterPoll(() => this.#report({ to, what: 'snapshot-failed' }));
      return;
    }
    peer.sendSnapshot(message, content, (error) => {
      // Deferred, so that the report never re-enters the caller.
      this.#options.env.afterPoll(() => {
        this.#report({ to, what: error === null ? 'snapshot-ok' : 'snapshot-failed' });
      });
    });
  }

  call(to: bigint, method: string, request: Uint8Array, timeoutMs: number, done: CallDone): void {
    const peer = this.#peers.get(to);
    if (peer !== undefined) {
      peer.call(method, request, timeoutMs, done);
      return;
    }
    const error = new PeerError('PEER_UNREACHABLE', `${formatId(to)} is not a peer of this member`);
    this.#options.env.afterPoll(() => done(error, null));
  }

  onMessage(listener: (from: bigint, message: Uint8Array) => void): void {
    this.#incoming.onMessage = listener;
  }

  onSnapshot(listener: SnapshotListener): void {
    this.#incoming.onSnapshot = listener;
  }

  onCall(method: string, handler: CallHandler): void {
    this.#incoming.callHandlers.set(method, handler);
  }

  onReport(listener: (report: PeerReport) => void): void {
    this.#onReport = listener;
  }

  onPresence(listener: (peer: bigint, presence: Presence) => void): void {
    this.#onPresence = listener;
  }

  setPeers(peers: ReadonlyMap<bigint, readonly string[]>): void {
    if (this.#closed !== null) return;
    const before = this.#members;
    this.#members = new Map(peers);
    for (const id of this.#advertised.keys()) if (this.#options.isRemoved(id)) this.#advertised.delete(id);
    for (const [id, peer] of this.#peers) {
      const isRemote = !before.has(id) && !this.#options.isRemoved(id);
      if (peers.has(id) || isRemote) continue;
      this.#forget(id);
      peer.close();
    }
    for (const id of peers.keys()) this.#updateUrls(id);
    this.recheck();
  }

  probe(id: bigint, done: (process: Process | null) => void): void {
    const peer = this.#peers.get(id);
    if (peer === undefined) this.#options.env.afterPoll(() => done(null));
    else peer.probe(this.#members.get(id) ?? [], done);
  }

  recheck(): void {
    for (const peer of this.#peers.values()) peer.recheck();
    this.#incoming.membershipChanged();
  }

  keyToRegister(id: bigint): MemberKey | null {
    const { gatekeeper } = this.#context;
    if (gatekeeper === null) return null;
    if (id === this.memberId) return gatekeeper.endorseIfNew(id);
    const key = this.#peers.get(id)?.provenKey;
    return key === undefined ? null : gatekeeper.endorseIfNew(id, key);
  }

  #admit(from: bigint, peerUrls: readonly string[]): boolean {
    if (this.#closed !== null) return false;
    if (!this.#isKnown(from)) {
      if (this.#peers.size - this.#members.size >= this.#context.limits.maxRemotes) return false;
      this.#context.logger.log(
        `remote ${from}`,
        'info',
        'let in a caller that is not known as a member here yet',
        {
          'remote-member-id': formatId(from),
          'peer-urls': peerUrls,
        },
      );
    }
    if (peerUrls.length > 0) {
      this.#advertised.set(from, peerUrls);
      this.#updateUrls(from);
    }
    return true;
  }

  #onLastStreamClosed(from: bigint): void {
    this.#advertised.delete(from);
    if (this.#members.has(from)) return;
    this.#peers.get(from)?.close();
    this.#forget(from);
  }

  #forget(id: bigint): void {
    this.#peers.delete(id);
    this.#advertised.delete(id);
    this.#traffic.delete(id);
  }

  /** Dials both listed and advertised URLs. The handshake detects one that leads to the wrong member. */
  #updateUrls(id: bigint): void {
    let peer = this.#peers.get(id);
    if (peer === undefined) {
      peer = this.#newPeer(id);
      this.#peers.set(id, peer);
    }
    const [listed, advertised] = [this.#members.get(id) ?? [], this.#advertised.get(id) ?? []];
    peer.setUrls([...listed, ...advertised.filter((url) => !listed.includes(url))]);
  }

  #isKnown(id: bigint): boolean {
    return this.#peers.has(id) || this.#members.has(id) || this.#advertised.has(id);
  }

  #trafficOf(id: bigint): PeerTraffic {
    let traffic = this.#traffic.get(id);
    if (traffic === undefined) {
      traffic = new PeerTraffic();
      // Late traffic from a removed peer must not recreate its metrics.
      if (this.#isKnown(id)) this.#traffic.set(id, traffic);
    }
    return traffic;
  }

  traffic(): Iterable<readonly [bigint, PeerTraffic]> {
    return this.#traffic;
  }

  get snapshotSaves(): SnapshotSaves {
    return this.#incoming.snapshotSaves;
  }

  connectedSince(id: bigint): number | null {
    return this.#peers.get(id)?.connectedSinceMs ?? null;
  }

  isLogDown(id: bigint): boolean {
    return this.#peers.get(id)?.isLogDown ?? false;
  }

  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  async #close(): Promise<void> {
    for (const peer of this.#peers.values()) peer.close();
    this.#peers.clear();
    this.#incoming.close();
    this.#http?.closeAllConnections();
    await this.#server.close({ graceMs: 0 });
  }

  #newPeer(to: bigint): Peer {
    const context: PeerContext = {
      ...this.#context,
      to,
      traffic: this.#trafficOf(to),
      dialBackOffer: () => this.#incoming.dialBackOffer(to),
      requestDialBack: (url, take) => this.#incoming.requestDialBack(to, url, take),
      serve: (socket) => this.#server.handleConnection(socket),
    };
    return new Peer(context, {
      onDrop: () => this.#drop(to),
      onConnected: (process) => {
        this.#context.judge?.onLinked(to, process);
        // The peer may have said that proof is required, and another process may have streams in its name.
        this.#options.env.afterPoll(() => this.recheck());
        this.#onPresence(to, 'connected');
      },
      onNoListener: () => {
        // Otherwise it runs, and the URL is wrong or a firewall is closed one way.
        if (!this.#incoming.hasStreamFrom(to)) this.#onPresence(to, 'gone');
      },
      onFoundCopy: () => {
        if (this.#members.has(to) && !this.#options.isRemoved(to)) this.#context.judge?.onFoundCopy(to);
      },
      onRemoved: () => {
        // A remote's membership is unverified, so it cannot make this member stop. Nor can a removed member,
        // which is still dialled for a moment: it may have been forced into a cluster of its own.
        if (this.#reportedRemoval.has(to) || !this.#members.has(to) || this.#options.isRemoved(to)) return;
        this.#reportedRemoval.add(to);
        this.#options.onRemoved?.(to);
      },
    });
  }

  #drop(to: bigint): void {
    if (this.#dropped.size === 0) {
      this.#options.env.afterPoll(() => {
        const dropped = [...this.#dropped];
        this.#dropped.clear();
        for (const id of dropped) this.#report({ to: id, what: 'unreachable' });
      });
    }
    this.#dropped.add(to);
  }

  #report(report: PeerReport): void {
    if (this.#closed === null) this.#onReport?.(report);
  }

  #describe(): ClusterView {
    const { own, gatekeeper } = this.#context;
    return { ...own, ...this.#options.describe(), ...(gatekeeper?.requiresProof && { requiresProof: true }) };
  }
}
