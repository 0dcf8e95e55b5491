/**
 * Streams over WebSockets, as etcd offers them to browsers: `GET /v3/watch` with an upgrade.
 *
 * Each incoming message holds one or more requests; each response line is one message. Browsers cannot set
 * headers here, so the token may come as a subprotocol (`Bearer, TOKEN`) or in the `token` cookie.
 */
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import type { Status } from '@quorate/grpc-server';
import type { MethodDescriptor } from '@quorate/proto';
import { type RawData, type WebSocket, WebSocketServer } from 'ws';
import type { Env, Timer } from '../../env.ts';
import type { Gateway } from './gateway.ts';
import { errorLine } from './status.ts';
import type { LineSink } from './stream-call.ts';
import { UnfinishedMessage } from './unfinished-message.ts';

/** `write` signals backpressure at this many unsent bytes. */
const HIGH_WATER_BYTES = 256 * 1024;
/**
 * A longer message goes in several frames, to bound what a slow reader holds. etcd never splits one, and
 * Vitastor drops the events of one that is split, so this is far above a batch of revisions.
 */
const FRAGMENT_BYTES = 16 * 1024 * 1024;
/** Bounds the per-chunk overhead of a frame that arrives in tiny reads. */
const MAX_CHUNKS_PER_FRAME = 8_192;
/** Two header bytes and a four-byte mask. */
const CONTROL_FRAME_HEADER_BYTES = 6;
/** Input that may be buffered during the closing handshake. */
const MAX_BYTES_AFTER_CLOSE = 64 * 1024;
/** How long a member that stops waits for the answer to its close frame, after an error. */
const CLOSE_REPLY_MS = 200;
/** RFC 6455, 7.4.1. Clients take the first as a reason not to dial again. */
const CLOSE_NORMAL = 1000;
const CLOSE_FAILED = 1011;

export class WebSocketStreams {
  readonly #gateway: Gateway;
  readonly #server: WebSocketServer;
  readonly #env: Pick<Env, 'setTimer'>;
  /** What `drain` does, for each open connection. */
  readonly #drainers = new Set<() => void>();

  constructor(gateway: Gateway, env: Pick<Env, 'setTimer'>) {
    this.#gateway = gateway;
    this.#env = env;
    this.#server = new WebSocketServer({
      noServer: true,
      maxPayload: gateway.maxBodyBytes,
      maxBufferedChunks: MAX_CHUNKS_PER_FRAME,
      clientTracking: true,
      perMessageDeflate: false,
      handleProtocols: (protocols) => (protocols.has('Bearer') ? 'Bearer' : false),
    });
  }

  upgrade(method: MethodDescriptor, request: IncomingMessage, socket: Duplex, head: Buffer): void {
    const token = tokenOf(request);
    if (token !== null) request.headers.authorization = `Bearer ${token}`;
    // The client may have offered other protocols too, which `ws` would refuse.
    request.headers.upgrade = 'websocket';
    this.#server.handleUpgrade(request, socket, head, (webSocket) => {
      // Always followed by 'close'.
      webSocket.on('error', () => {});
      const unfinished = new UnfinishedMessage();
      const sink = new WebSocketSink(webSocket, socket, unfinished, this.#env);
      const call = this.#gateway.openStream(method, request, sink);
      const drain = (): void => {
        call?.endIfUnused();
        sink.drain();
      };
      this.#drainers.add(drain);
      webSocket.on('close', () => this.#drainers.delete(drain));
      if (call === null) return;
      // Count the bytes before `ws` consumes them.
      socket.prependListener('data', (part: Buffer) => {
        unfinished.onRead(part.length);
        sink.closeIfOverLimit();
        call.setUpstreamBytes(unfinished.heldBytes);
      });
      const onControlFrame = (data: Buffer): void => {
        unfinished.onControlFrame(CONTROL_FRAME_HEADER_BYTES + data.length);
        call.setUpstreamBytes(unfinished.heldBytes);
      };
      webSocket.on('ping', onControlFrame);
      webSocket.on('pong', onControlFrame);
      webSocket.on('message', (data: RawData) => {
        unfinished.onEnd();
        call.feed(data as Buffer);
      });
      webSocket.on('close', () => call.abandon());
    });
  }

  /** Begins a stop: lets go of the connections that have nothing under way. */
  drain(): void {
    for (const drain of this.#drainers) drain();
  }

  /** Drops all remaining connections. */
  close(): void {
    for (const webSocket of this.#server.clients) webSocket.terminate();
    this.#server.close();
  }
}

class WebSocketSink implements LineSink {
  readonly #socket: WebSocket;
  readonly #connection: Duplex;
  readonly #unfinished: UnfinishedMessage;
  readonly #env: Pick<Env, 'setTimer'>;
  #isEnded = false;
  #isDraining = false;
  #closeTimer: Timer | null = null;
  #closeCode = CLOSE_NORMAL;
  /** What is unsent of the current line, which must arrive as one message. Kept off the heap. */
  readonly #line: Buffer[] = [];
  #lineBytes = 0;
  #unsentBytes = 0;
  #drainListener: (() => void) | null = null;

  constructor(
    socket: WebSocket,
    connection: Duplex,
    unfinished: UnfinishedMessage,
    env: Pick<Env, 'setTimer'>,
  ) {
    this.#socket = socket;
    this.#connection = connection;
    this.#unfinished = unfinished;
    this.#env = env;
    socket.on('close', () => this.#closeTimer?.cancel());
  }

  begin(_status: Status): void {}

  announceFailure(): void {
    this.#closeCode = CLOSE_FAILED;
  }

  refuse(status: Status, message: string): void {
    this.announceFailure();
    this.write(errorLine(status, message));
    this.end();
  }

  write(text: string): boolean {
    const fin = text.endsWith('\n');
    const part = Buffer.from(fin ? text.slice(0, -1) : text);
    this.#line.push(part);
    this.#lineBytes += part.length;
    if (!fin && this.#lineBytes < FRAGMENT_BYTES) return true;
    const fragment = this.#line.length === 1 ? part : Buffer.concat(this.#line);
    const { length } = fragment;
    this.#line.length = this.#lineBytes = 0;
    this.#unsentBytes += length;
    this.#socket.send(fragment, { fin, binary: false }, () => {
      this.#unsentBytes -= length;
      if (this.#unsentBytes >= HIGH_WATER_BYTES) return;
      const listener = this.#drainListener;
      this.#drainListener = null;
      listener?.();
    });
    return this.#unsentBytes < HIGH_WATER_BYTES;
  }

  onDrain(listener: () => void): void {
    this.#drainListener = listener;
  }

  end(): void {
    this.#isEnded = true;
    this.#socket.close(this.#closeCode);
    // A stream may end while it is paused, and the client's close frame still has to be read.
    this.#socket.resume();
    this.closeIfOverLimit();
    this.#hurryClose();
  }

  /** From now on, a stream that has failed waits only briefly for the closing handshake. */
  drain(): void {
    this.#isDraining = true;
    this.#hurryClose();
  }

  /** Not for a complete stream: a ping that meets a closed socket could cost a snapshot its unread end. */
  #hurryClose(): void {
    if (!this.#isDraining || !this.#isEnded || this.#closeCode !== CLOSE_FAILED) return;
    this.#closeTimer ??= this.#env.setTimer(CLOSE_REPLY_MS, () => this.#hangUp());
  }

  /** `ws` waits 30 s for the closing handshake; the client must not fill our memory meanwhile. */
  closeIfOverLimit(): void {
    if (this.#isEnded && this.#unfinished.heldBytes > MAX_BYTES_AFTER_CLOSE) this.#hangUp();
  }

  /** Closes the connection once all output has left. */
  #hangUp(): void {
    this.#connection.end(() => this.#socket.terminate());
  }

  abort(): void {
    this.#socket.terminate();
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }
}

/** The token from the subprotocol or the cookie, if any. */
function tokenOf(request: IncomingMessage): string | null {
  const [name, token] = (request.headers['sec-websocket-protocol'] ?? '')
    .split(',')
    .map((part) => part.trim());
  if (name === 'Bearer' && token) return token;
  for (const cookie of (request.headers.cookie ?? '').split(';')) {
    const [key, ...parts] = cookie.trim().split('=');
    // RFC 6265, 4.1.1 allows quotes around a value.
    const value = parts.join('=').replace(/^"(.*)"$/, '$1');
    if (key === 'token' && value !== '') return value;
  }
  return null;
}
