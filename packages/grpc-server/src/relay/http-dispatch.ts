/**
 * Hands the tunnels of `http-forward.ts` to an `HttpHandOver`.
 *
 * The real socket is in the other thread. Its stand-in has what `node:http` needs, the remote address, and
 * with TLS `encrypted`, `authorized` and the common name of `getPeerCertificate()`.
 */
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { type Handler, type HandlerTable, Status, type StreamCall, type StreamListener } from '../handler.ts';
import type { HttpHandOver } from '../http-exchange.ts';
import type { InputBudget } from '../input-budget.ts';
import { ReadPacer } from '../read-pacer.ts';
import {
  CREDIT_BYTES,
  type ExchangeJson,
  fromJson,
  HTTP_CONNECTION,
  HTTP_EXCHANGE,
  type ResponseJson,
  type SocketJson,
  toJson,
} from './protocol.ts';

/** To be added to a dispatcher's table. @param budget for parsing HTTP/1.x, which happens in this thread */
export function httpHandlers(http: HttpHandOver, budget: InputBudget): HandlerTable {
  return new Map([
    [HTTP_CONNECTION, tunnel<SocketJson>((call, head) => openConnection(http, budget, call, head))],
    [HTTP_EXCHANGE, tunnel<ExchangeJson>((call, head) => openExchange(http, call, head))],
  ]);
}

/** A stream whose first request describes it. */
function tunnel<Head>(open: (call: StreamCall, head: Head) => StreamListener): Handler {
  return {
    kind: 'stream',
    open(call) {
      let listener: StreamListener | null = null;
      return {
        onMessage(message) {
          if (listener === null) listener = open(call, fromJson(message));
          else listener.onMessage(message);
        },
        onHalfClose: () => listener?.onHalfClose(),
      };
    },
  };
}

function openConnection(
  http: HttpHandOver,
  budget: InputBudget,
  call: StreamCall,
  head: SocketJson,
): StreamListener {
  const socket = new TunnelSocket(call);
  ReadPacer.attach(socket, budget);
  http.connection(asSocket(socket, head));
  return socket;
}

function openExchange(http: HttpHandOver, call: StreamCall, head: ExchangeJson): StreamListener {
  let heldBytes = 0;
  const listener = http.exchange({
    ...head,
    socket: asSocket(new TunnelSocket(call), head.socket),
    respond: (status, fields) => void call.write(toJson<ResponseJson>([status, [...fields]])),
    write(bytes) {
      if (call.write(bytes)) return true;
      call.onDrain(() => listener.onDrain());
      return false;
    },
    end: () => call.end(),
    abort: () => call.end(Status.ABORTED),
    consumed(byteCount) {
      heldBytes -= byteCount;
      // Deferred, because the consumer does not expect more of the body during this call.
      if (heldBytes < CREDIT_BYTES) queueMicrotask(() => call.resume());
    },
  });
  call.onCancel(() => listener.onAbort());
  return {
    onMessage(bytes) {
      heldBytes += bytes.length;
      listener.onBody(bytes);
      if (heldBytes >= CREDIT_BYTES) call.pause();
    },
    onHalfClose: () => listener.onBodyEnd(),
  };
}

function asSocket(stream: TunnelSocket, { tls, ...address }: SocketJson): Socket {
  const secure = tls && {
    encrypted: true,
    authorized: tls.authorized,
    getPeerCertificate: () => ({ subject: { CN: tls.commonName } }),
  };
  return Object.assign(stream, address, secure) as Duplex as Socket;
}

class TunnelSocket extends Duplex implements StreamListener {
  readonly #call: StreamCall;
  #idleTimer: NodeJS.Timeout | undefined;

  constructor(call: StreamCall) {
    super({ allowHalfOpen: false });
    this.#call = call;
    call.onCancel(() => this.destroy());
    // An error is always followed by 'close', which is where it is dealt with.
    this.on('error', () => {});
    this.on('finish', () => this.destroy());
  }

  onMessage(bytes: Uint8Array): void {
    this.#idleTimer?.refresh();
    if (!this.push(bytes)) this.#call.pause();
  }

  onHalfClose(): void {
    this.push(null);
  }

  /** Emits 'timeout' after that long without traffic; 0 turns it off. */
  setTimeout(timeoutMs: number): this {
    clearTimeout(this.#idleTimer);
    const isOff = timeoutMs === 0 || this.destroyed;
    this.#idleTimer = isOff ? undefined : setTimeout(() => this.emit('timeout'), timeoutMs).unref();
    return this;
  }

  /** It is always set on the real socket. */
  setKeepAlive(): this {
    return this;
  }

  override _read(): void {
    this.#call.resume();
  }

  /** Joins a response's corked head and body, which then reach the real socket in one write. */
  override _writev(chunks: { chunk: Buffer }[], callback: () => void): void {
    this.#idleTimer?.refresh();
    const bytes = chunks.length === 1 ? chunks[0]!.chunk : Buffer.concat(chunks.map(({ chunk }) => chunk));
    if (this.#call.write(bytes)) callback();
    else this.#call.onDrain(callback);
  }

  /**
   * Like the kernel after a close, the other thread still sends what it took, unless the client is stalled.
   */
  override _destroy(error: Error | null, callback: (error: Error | null) => void): void {
    this.setTimeout(0);
    this.#call.end(this.writableLength === 0 ? Status.OK : Status.ABORTED);
    callback(error);
  }
}
