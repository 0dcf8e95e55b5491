/**
 * Accepts connections, detects their protocol and holds the state that they share. Read next:
 * `http2/connection.ts`, `grpc/call.ts`.
 */

import { createServer, type Server, type Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { Budget, turnMsOf } from '@quorate/runtime';
import { isGrpcContentType } from './grpc/content-type.ts';
import { DeadlineWheel } from './grpc/deadline.ts';
import { readGrpcRequest } from './grpc/request.ts';
import { StreamCallImpl } from './grpc/stream-call.ts';
import { recurringFields, trailersOnly } from './grpc/trailers.ts';
import { UnaryCallImpl } from './grpc/unary-call.ts';
import { Status } from './handler.ts';
import { encodeLiteral } from './hpack/encoder.ts';
import { Http2Exchange } from './http/http2-exchange.ts';
import { Connection, type ConnectionHost } from './http2/connection.ts';
import { TokenBucket } from './http2/flood-guard.ts';
import { ProbePacer } from './http2/probe-pacer.ts';
import { ReassemblyPool } from './http2/reassembly-pool.ts';
import type { RequestHead } from './http2/request-head.ts';
import type { Stream, StreamConsumer } from './http2/stream.ts';
import { InputBudget } from './input-budget.ts';
import { defaultLimits, type Limits } from './limits.ts';
import { nodeEnv } from './node/env.ts';
import { afterHandshake } from './node/handshake-end.ts';
import { sniffProtocol } from './node/sniff.ts';
import { SocketWire } from './node/socket-wire.ts';
import {
  type ConnectionEnd,
  defaultKeepalive,
  type GrpcServer,
  type GrpcServerOptions,
  type Keepalive,
  type Listening,
  type ListenOptions,
  type RefusalReason,
  type ServerStats,
  type TransportEnv,
} from './options.ts';
import { identifyPeer, isTls, type PeerInfo } from './peer.ts';
import { ReadPacer } from './read-pacer.ts';
import { SharedGauges } from './shared-gauges.ts';
import { SlotList } from './slot-list.ts';
import { type Counters, newCounters } from './stats.ts';
import { readDirectly } from './unsafe/direct-read.ts';

/** Interval between timeout checks. */
const TICK_MS = 1_000;
/** A stream must be stalled this long before memory pressure resets it. */
const MIN_STALL_MS = 5_000;
/**
 * While others wait, an upload loses its turn after this time, so that a stalled one cannot stop the line.
 */
const UPLOAD_TURN_MS = 1_000;
/** Writing goes on in the next turn after this long, so that a large fan-out holds up no timers. */
const FLUSH_TURN_MS = turnMsOf('output');
/** The kernel lowers it to `somaxconn`. Beyond Node's default of 511, a client would retry after a second. */
const LISTEN_BACKLOG = 65_535;

export function createGrpcServer(options: GrpcServerOptions): GrpcServer {
  return new TransportServer(options);
}

class TransportServer implements GrpcServer, ConnectionHost {
  readonly limits: Limits;
  readonly keepalive: Keepalive;
  readonly counters: Counters = newCounters();
  readonly resets: TokenBucket;
  readonly recurringFields = recurringFields;
  readonly probes: ProbePacer;
  readonly deadlines: DeadlineWheel;
  readonly reassemblyPool: ReassemblyPool;
  readonly uploads: Budget;
  readonly observer: GrpcServerOptions['observer'];
  readonly isExpress: GrpcServerOptions['isExpress'];
  readonly #options: GrpcServerOptions;
  readonly #env: TransportEnv;
  readonly #sharedGauges: SharedGauges | undefined;
  readonly #inputBudget: InputBudget;
  readonly #connections = new Set<Connection>();
  /** Sockets whose protocol is not known yet. */
  readonly #undecided = new SlotList<Socket>();
  readonly #listeners = new Set<Server>();
  #dirty: Connection[] = [];
  #ticking: { cancel(): void } | undefined;
  #closing = false;
  /** One for each `close` that waits. */
  readonly #onAllClosed: (() => void)[] = [];

  constructor(options: GrpcServerOptions) {
    this.#options = options;
    this.#env = options.env ?? nodeEnv;
    this.limits = { ...defaultLimits, ...options.limits };
    this.keepalive = { ...defaultKeepalive, ...options.keepalive };
    this.observer = options.observer;
    this.isExpress = options.isExpress;
    this.#sharedGauges = options.sharedGauges && new SharedGauges(options.sharedGauges, this.counters);
    this.resets = new TokenBucket(this.limits.serverResets, this.#env.monotonicMs());
    this.#inputBudget = new InputBudget(options.inputLoop ?? this.#env);
    this.probes = new ProbePacer(this.#env);
    this.deadlines = new DeadlineWheel(this.#env);
    this.reassemblyPool = new ReassemblyPool((callback) => this.#env.afterPoll(callback));
    this.uploads = new Budget(this.#env, {
      maxBytes: this.limits.concurrentUploadBytes,
      maxStallMs: UPLOAD_TURN_MS,
    });
  }

  // ── Connections ──────────────────────────────────────────────────────────────────────────────────────────

  handleConnection(socket: Socket | TLSSocket): void {
    if (this.#closing) {
      socket.destroy();
      return;
    }
    socket.setNoDelay(true);
    // A socket error is always followed by 'close', which is where it is dealt with.
    socket.on('error', () => {});
    const pacer = ReadPacer.attach(socket, this.#inputBudget);
    if (isTls(socket) && socket.alpnProtocol === 'h2') {
      this.#serveHttp2(socket, pacer);
      return;
    }
    const forget = this.#undecided.add(socket);
    const timer = this.#env.setTimer(this.limits.prefaceTimeoutMs, () => {
      this.counters.timeoutsTotal++;
      this.refused('prefaceTimeoutMs', identifyPeer(socket));
      socket.destroy();
    });
    sniffProtocol(socket, (protocol, bytes) => {
      timer.cancel();
      forget();
      if (protocol === 'h2') this.#serveHttp2(socket, pacer, bytes);
      else if (protocol === 'http1') this.#handOver(socket, bytes);
    });
  }

  #handOver(socket: Socket, bytes: Buffer): void {
    const { http } = this.#options;
    if (http === undefined) {
      socket.destroy();
      return;
    }
    this.counters.http1ConnectionsTotal++;
    socket.unshift(bytes);
    http.connection(socket);
  }

  #serveHttp2(socket: Socket, pacer: ReadPacer, bytes?: Buffer): void {
    const connection = new Connection(
      this,
      new SocketWire(socket),
      identifyPeer(socket),
      0.9 + Math.random() * 0.2,
    );
    this.#connections.add(connection);
    this.counters.connections++;
    this.counters.connectionsTotal++;
    readDirectly(socket, pacer, (chunk) => {
      this.#sharedGauges?.sync();
      connection.receive(chunk);
    });
    socket.on('drain', () => connection.drained());
    socket.on('end', () => connection.socketClosed());
    socket.on('close', () => connection.socketClosed());
    this.#ticking ??= this.#env.setTimer(TICK_MS, () => this.#tick());
    if (bytes !== undefined) connection.receive(bytes);
  }

  connectionClosed(connection: Connection, end: Omit<ConnectionEnd, 'peer'> | undefined): void {
    this.#connections.delete(connection);
    this.counters.connections--;
    this.#sharedGauges?.sync();
    if (end !== undefined) this.#options.onConnectionEnd?.({ peer: connection.peer.address, ...end });
    if (this.#connections.size === 0) for (const resolve of this.#onAllClosed.splice(0)) resolve();
  }

  refused(reason: RefusalReason, { address }: PeerInfo): void {
    this.#options.onRefusal?.({ peer: address, reason });
  }

  monotonicMs(): number {
    return this.#env.monotonicMs();
  }

  scheduleFlush(connection: Connection): void {
    if (this.#dirty.length === 0) this.#env.afterPoll(() => this.#flushAll());
    const previous = this.#dirty.at(-1);
    this.#dirty.push(connection);
    // Requests are mostly answered in the order in which they were read, so the previous one has them all.
    previous?.flushEarly();
  }

  #flushAll(): void {
    const dirty = this.#dirty;
    const count = dirty.length;
    const endMs = this.#env.monotonicMs() + FLUSH_TURN_MS;
    let flushed = 0;
    do dirty[flushed++]!.flush();
    while (flushed < count && this.#env.monotonicMs() < endMs);
    this.#dirty = dirty.slice(flushed);
    if (this.#dirty.length > 0) this.#env.afterPoll(() => this.#flushAll());
    this.#sharedGauges?.sync();
  }

  #tick(): void {
    this.#ticking = undefined;
    this.#sharedGauges?.sync();
    const nowMs = this.#env.monotonicMs();
    for (const connection of this.#connections) connection.tick(nowMs);
    this.reassemblyPool.trim();
    if (this.counters.queuedResponseBytes > this.limits.serverQueueBytes) this.#resetStalledStreams(nowMs);
    // Abandoned calls outlive their connections, and the other servers have to learn of their end.
    const hasMoreToShare = this.#sharedGauges !== undefined && this.counters.abandonedCalls > 0;
    if (this.#connections.size > 0 || hasMoreToShare || this.reassemblyPool.keptBytes > 0)
      this.#ticking = this.#env.setTimer(TICK_MS, () => this.#tick());
  }

  /** Under memory pressure, resets the streams that have been stalled the longest. */
  #resetStalledStreams(nowMs: number): void {
    const stalled: Stream[] = [];
    for (const connection of this.#connections) connection.collectStalled(nowMs - MIN_STALL_MS, stalled);
    stalled.sort((a, b) => a.stalledSinceMs - b.stalledSinceMs);
    for (const stream of stalled) {
      if (this.counters.queuedResponseBytes <= this.limits.serverQueueBytes) break;
      this.refused('serverQueueBytes', stream.connection.peer);
      stream.resetStalled();
    }
  }

  // ── Requests ─────────────────────────────────────────────────────────────────────────────────────────────

  openStream(stream: Stream, head: RequestHead): StreamConsumer | undefined {
    if (isGrpcContentType(head.contentType)) return this.#openCall(stream, head);
    const { http } = this.#options;
    const isRoutable = head.path.startsWith('/') || (head.path === '*' && head.method === 'OPTIONS');
    if (http !== undefined && isRoutable) return new Http2Exchange(stream, head, http);
    stream.release();
    // PROTOCOL-HTTP2.md: "If Content-Type does not begin with "application/grpc", gRPC servers SHOULD respond
    // with HTTP status of 415".
    const status = http === undefined ? '415' : head.method === 'CONNECT' ? '501' : '400';
    stream.sendHead(encodeLiteral([[':status', status]]), true);
    return undefined;
  }

  #openCall(stream: Stream, head: RequestHead): StreamConsumer | undefined {
    head.memo ??= readGrpcRequest(head, this.#options.handlers);
    const request = head.memo as ReturnType<typeof readGrpcRequest>;
    if (request instanceof Uint8Array) {
      stream.release();
      stream.sendHead(request, true);
      return undefined;
    }
    const { handler } = request;
    return handler.kind === 'unary'
      ? new UnaryCallImpl(handler, stream, request, this)
      : new StreamCallImpl(handler, stream, request, this);
  }

  refuseLargeHead(stream: Stream, listBytes: number): void {
    stream.release();
    this.refused('maxHeaderListBytes', stream.connection.peer);
    const message = `received metadata larger than max (${listBytes} vs. ${this.limits.maxHeaderListBytes})`;
    stream.sendHead(trailersOnly(Status.RESOURCE_EXHAUSTED, message, 431), true);
  }

  // ── Lifecycle ────────────────────────────────────────────────────────────────────────────────────────────

  async listen(options: ListenOptions): Promise<Listening> {
    const { tls, accept = (socket: Socket) => this.handleConnection(socket) } = options;
    const listener: Server =
      tls === undefined
        ? createServer({ pauseOnConnect: options.pauseOnConnect ?? false })
        : // Not imported above: loading TLS costs a tenth of a start, and few listeners have it.
          process.getBuiltinModule('node:tls').createServer({
            handshakeTimeout: this.limits.handshakeTimeoutMs,
            ALPNProtocols: this.#options.http === undefined ? ['h2'] : ['h2', 'http/1.1'],
            ...tls,
          });
    if (tls === undefined) listener.on('connection', accept);
    else listener.on('secureConnection', (socket: TLSSocket) => this.#acceptWhenFlushed(socket, accept));
    // Node reports a handshake that timed out, but leaves its socket open.
    listener.on('tlsClientError', (_error: Error, socket: Socket) => socket.destroy());
    await new Promise<void>((resolve, reject) => {
      listener.once('error', reject);
      const { path, port = 0, host, reusePort = false } = options;
      const where = path !== undefined ? { path } : { port, host, reusePort };
      // Workers of `node:cluster` would otherwise share the port, even port 0, and get each other's clients.
      listener.listen({ ...where, backlog: LISTEN_BACKLOG, exclusive: true }, () => {
        listener.off('error', reject);
        resolve();
      });
    });
    if (this.#closing) {
      listener.close();
      throw new Error('the server is closed');
    }
    // The listener keeps running after a failed accept.
    listener.on('error', () => {});
    this.#listeners.add(listener);
    const address = listener.address();
    return {
      host: typeof address === 'object' && address !== null ? address.address : (options.path ?? ''),
      port: typeof address === 'object' && address !== null ? address.port : 0,
      close: () => this.#closeListener(listener),
    };
  }

  #acceptWhenFlushed(socket: TLSSocket, accept: (socket: Socket) => void): void {
    const forget = this.#undecided.add(socket);
    const timer = this.#env.setTimer(this.limits.handshakeTimeoutMs, () => socket.destroy());
    const stopWaiting = (): void => {
      timer.cancel();
      forget();
    };
    socket.on('error', () => {}).once('close', stopWaiting);
    afterHandshake(socket, this.#env, () => {
      stopWaiting();
      if (!socket.destroyed) accept(socket);
    });
  }

  /** Does not wait for Node's callback, which only fires when all connections have closed. */
  async #closeListener(listener: Server): Promise<void> {
    this.#listeners.delete(listener);
    listener.close();
  }

  async close(options: { readonly graceMs?: number } = {}): Promise<void> {
    this.#closing = true;
    for (const listener of this.#listeners) await this.#closeListener(listener);
    for (const socket of this.#undecided.values()) socket.destroy();
    for (const connection of this.#connections) connection.drain();
    if (this.#connections.size > 0) {
      await new Promise<void>((resolve) => {
        const deadline = this.#env.setTimer(options.graceMs ?? 5_000, () => {
          for (const connection of [...this.#connections]) {
            // With a short grace, this timer can come before the turn that writes the last answers.
            connection.flush();
            connection.destroy();
          }
        });
        this.#onAllClosed.push(() => {
          deadline.cancel();
          resolve();
        });
      });
    }
    this.#ticking?.cancel();
    this.deadlines.close();
  }

  stats(): ServerStats {
    // A server without connections has no other occasion to learn the totals.
    this.#sharedGauges?.sync();
    return { ...this.counters };
  }
}
