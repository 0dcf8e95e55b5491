/** The server's options and public interface. Read next: `handler.ts`, `limits.ts`, `http/exchange.ts`. */
import type { Socket } from 'node:net';
import type { TLSSocket, TlsOptions } from 'node:tls';
import type { CallContext, HandlerTable, Status } from './handler.ts';
import type { HttpHandOver } from './http-exchange.ts';
import type { Limits } from './limits.ts';

export interface GrpcServerOptions {
  /** Looked up once per distinct header block: must not change while the server runs. */
  readonly handlers: HandlerTable;
  /** Takes HTTP/1.x connections and HTTP/2 requests that are not gRPC. Without it they are refused. */
  readonly http?: HttpHandOver;
  readonly limits?: Partial<Limits>;
  readonly keepalive?: Partial<Keepalive>;
  /**
   * From `createSharedGauges`. Servers that are given the same one, in any thread, count held requests,
   * queued responses and abandoned calls together, both for their limits and in `stats`.
   */
  readonly sharedGauges?: SharedArrayBuffer | undefined;
  /** Clock and timers; `nodeEnv` unless given. */
  readonly env?: TransportEnv;
  /** The clock and the turns by which busy connections are read; those of `env` unless given. */
  readonly inputLoop?: Pick<TransportEnv, 'monotonicMs' | 'afterPoll'>;
  /**
   * Whether a unary call is likely to have a small response, and so need not wait behind the unread ones
   * that fill `connectionQueueBytes`. Such calls have an eighth of that for themselves. Asked only of
   * uncompressed requests that would wait. It must not throw or keep `request`.
   */
  readonly isExpress?: (path: string, request: Uint8Array) => boolean;
  /** Observes every call of a known method, for metrics. */
  readonly observer?: CallObserver;
  /** Called for every refusal, without rate limiting, so it should count rather than log. */
  readonly onRefusal?: (refusal: Refusal) => void;
  /** Called when a connection ends abnormally, outside any handler. */
  readonly onConnectionEnd?: (end: ConnectionEnd) => void;
}

/** Keepalive and age, with the meaning grpc-go and etcd's `--grpc-keepalive-*` flags give them. */
export interface Keepalive {
  /** Minimum interval between client PINGs; 0 allows any. Three violations close with `too_many_pings`. */
  readonly minTimeMs: number;
  /** Whether a client without open streams may send PINGs at that pace (else: one in two hours). */
  readonly permitWithoutStream: boolean;
  /** Silence after which the server sends a PING of its own. Infinity or 0: never. */
  readonly intervalMs: number;
  /** How long a PING may stay unanswered before the connection counts as dead. Infinity or 0: for ever. */
  readonly timeoutMs: number;
  /** Age at which a connection gets GOAWAY, with up to 10 % of jitter. Infinity: never. */
  readonly maxAgeMs: number;
  /** How long calls may continue after that. */
  readonly maxAgeGraceMs: number;
  /** Time without streams after which a connection gets GOAWAY. Infinity: never. */
  readonly maxIdleMs: number;
}

export const defaultKeepalive: Keepalive = {
  minTimeMs: 5_000,
  permitWithoutStream: false,
  intervalMs: 2 * 60 * 60_000,
  timeoutMs: 20_000,
  maxAgeMs: Number.POSITIVE_INFINITY,
  maxAgeGraceMs: Number.POSITIVE_INFINITY,
  maxIdleMs: Number.POSITIVE_INFINITY,
};

/** The clock and timers the transport uses; nothing in this package reads one by itself. */
export interface TransportEnv {
  /** Monotonic milliseconds, with fractions. */
  monotonicMs(): number;
  /** Runs `callback` once, not before `delayMs` from now. Must not keep the process alive by itself. */
  setTimer(delayMs: number, callback: () => void): { cancel(): void };
  /** Runs `callback` after pending I/O events, so that their responses can share one write. */
  afterPoll(callback: () => void): void;
}

/** Sees every call of a known method. Unknown paths are not reported, so that labels stay bounded. */
export interface CallObserver {
  /** @param call calls with the same header block share one `metadata` object */
  callStarted?(path: string, kind: 'unary' | 'stream', call: CallContext): void;
  messageReceived?(path: string, bytes: number): void;
  messageSent?(path: string, bytes: number): void;
  /** @param status the status sent, or CANCELLED if the client had gone */
  callEnded?(path: string, status: Status, elapsedMs: number, call: CallContext): void;
}

/** The name of the exceeded limit, `keepalive` for the PING policy, or `protocol` for an HTTP/2 violation. */
export type RefusalReason = keyof Limits | 'keepalive' | 'protocol';

export interface Refusal {
  readonly peer: string;
  readonly reason: RefusalReason;
}

export interface ConnectionEnd {
  readonly peer: string;
  /** A protocol violation, a flood, a timeout or a network failure. */
  readonly kind: 'error' | 'abuse' | 'timeout' | 'socket';
  /** A constant sentence. */
  readonly reason: string;
}

export interface ListenOptions {
  /** Default: every address, of IPv6 too if the machine has it. */
  readonly host?: string;
  /** 0 picks a free one. */
  readonly port?: number;
  /** Sets SO_REUSEPORT, so that other sockets may listen on the same port. */
  readonly reusePort?: boolean;
  /** Path of a Unix socket, instead of host and port. */
  readonly path?: string;
  /** Enables TLS, with ALPN (`h2`, `http/1.1`). */
  readonly tls?: TlsOptions;
  /** Takes each new connection in place of the server, and passes those it admits to `handleConnection`. */
  readonly accept?: (socket: Socket) => void;
  /** Nothing is read from a plain connection until `accept` resumes it. */
  readonly pauseOnConnect?: boolean;
}

export interface Listening {
  readonly host: string;
  readonly port: number;
  /** Stops accepting; open connections go on. */
  close(): Promise<void>;
}

export interface GrpcServer {
  /** Serves an accepted plain socket, or a TLS socket after its handshake. Never throws. */
  handleConnection(socket: Socket | TLSSocket): void;
  /** Opens a listener whose connections this server serves. Rejects if `close` is called first. */
  listen(options: ListenOptions): Promise<Listening>;
  /**
   * Stops listening, sends GOAWAY and waits up to `graceMs` (default 5,000) for running calls. HTTP/1.x
   * connections that were handed over are not closed. A TLS handshake in progress is closed when it ends or
   * times out.
   */
  close(options?: { readonly graceMs?: number }): Promise<void>;
  stats(): ServerStats;
}

/** Counters since the start (`...Total`) and gauges. */
export interface ServerStats {
  readonly connections: number;
  readonly connectionsTotal: number;
  /** HTTP/1.x connections handed over. */
  readonly http1ConnectionsTotal: number;
  readonly streams: number;
  readonly streamsTotal: number;
  /** Cancelled unary calls whose handlers have not answered yet. */
  readonly abandonedCalls: number;
  readonly receivedBytesTotal: number;
  readonly sentBytesTotal: number;
  /** Socket writes. `sentBytesTotal / writesTotal` shows how well responses are batched. */
  readonly writesTotal: number;
  /** Request bytes held because their message is incomplete, its handler paused, or their head is large. */
  readonly heldRequestBytes: number;
  /** Response bytes waiting for windows or sockets. A message counts in full until all of it has gone. */
  readonly queuedResponseBytes: number;
  readonly resetsReceivedTotal: number;
  readonly resetsSentTotal: number;
  readonly pingsReceivedTotal: number;
  /** Connections closed for protocol violations, floods and timeouts. */
  readonly protocolErrorsTotal: number;
  readonly abuseTotal: number;
  readonly timeoutsTotal: number;
}
