/** Implements `HttpExchange` on a stream. */
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { encodeLiteral, type FieldPair } from '../hpack/encoder.ts';
import type { HttpExchange, HttpExchangeListener, HttpHandOver } from '../http-exchange.ts';
import { ErrorCode } from '../http2/frame.ts';
import { isFieldName, isFieldValue, type RequestHead } from '../http2/request-head.ts';
import type { CloseReason, Stream, StreamConsumer } from '../http2/stream.ts';
import { HELD_SHARE_WITHOUT_TIMEOUT } from '../limits.ts';

/** RFC 9113 §8.2.2 forbids these in HTTP/2. */
const connectionSpecific = new Set([
  'connection',
  'proxy-connection',
  'keep-alive',
  'transfer-encoding',
  'upgrade',
]);

/** What a piece of a body takes besides its bytes. A DATA frame may carry a single one. */
const CHUNK_OVERHEAD_BYTES = 512;
/** An exchange that holds no more is never refused, as a gRPC message that arrives whole is not. */
const SMALL_BODY_BYTES = 4 * 1024;

export class Http2Exchange implements HttpExchange, StreamConsumer {
  readonly fields: readonly (readonly [name: string, value: string])[];
  readonly #head: RequestHead;
  readonly #stream: Stream;
  /** Dropped at the end with its unread body, since the stream stays until the response has been read. */
  #listener: HttpExchangeListener | null;
  #responded = false;
  #ended = false;
  /** Body bytes that were handed on and not consumed yet. */
  #heldBytes = 0;
  /** Their memory, which is counted in `heldRequestBytes`. */
  #chargedBytes = 0;

  constructor(stream: Stream, head: RequestHead, handOver: HttpHandOver) {
    this.#stream = stream;
    this.#head = head;
    // curl drops an early response if it reads the following RST_STREAM at the same time.
    stream.lingers = true;
    this.fields = plainFields(head);
    const listener = handOver.exchange(this);
    this.#listener = this.#ended ? null : listener;
  }

  get method(): string {
    return this.#head.method;
  }
  get path(): string {
    return this.#head.path;
  }
  get scheme(): string {
    return this.#head.scheme;
  }
  get authority(): string {
    return this.#head.authority;
  }
  get socket(): Socket | TLSSocket {
    return this.#stream.connection.peer.socket;
  }

  /** Runs only while a body is discarded. Until the response, the HTTP handler enforces its own timeout. */
  waitingSinceMs = Number.POSITIVE_INFINITY;

  /** The response is still unread: once it has left, the connection ends the stream much sooner. */
  onMessageTimeout(): void {
    this.#stream.reset(ErrorCode.CANCEL);
  }

  onData(bytes: Buffer, start: number, end: number, endStream: boolean): void {
    if (this.#ended) {
      const { nowMs } = this.#stream.connection;
      this.waitingSinceMs = endStream ? Number.POSITIVE_INFINITY : Math.min(this.waitingSinceMs, nowMs);
      this.#discardBody();
      return;
    }
    if (end > start) this.#deliver(bytes.subarray(start, end));
    if (endStream) this.#listener?.onBodyEnd();
  }

  #deliver(chunk: Buffer): void {
    const { host, limits, peer } = this.#stream.connection;
    this.#heldBytes += chunk.length;
    this.#charge(chunk.length + CHUNK_OVERHEAD_BYTES);
    // Not from Node's pool, where a small chunk would keep a whole slab alive.
    this.#listener?.onBody(new Uint8Array(chunk));
    if (this.#chargedBytes <= SMALL_BODY_BYTES) return;
    if (host.counters.heldRequestBytes <= HELD_SHARE_WITHOUT_TIMEOUT * limits.maxHeldRequestBytes) return;
    host.refused('maxHeldRequestBytes', peer);
    // Not REFUSED_STREAM, which promises that the request has had no effect.
    this.#stream.reset(ErrorCode.ENHANCE_YOUR_CALM);
  }

  #charge(bytes: number): void {
    this.#chargedBytes += bytes;
    this.#stream.connection.host.counters.heldRequestBytes += bytes;
  }

  consumed(byteCount: number): void {
    const counted = Math.min(byteCount, this.#heldBytes);
    if (counted > 0) this.#charge(-Math.floor(this.#chargedBytes * (counted / this.#heldBytes)));
    this.#heldBytes -= counted;
    this.#stream.replenishWindow(this.#heldBytes, 0);
  }

  respond(status: number, fields: Iterable<readonly [name: string, value: string]>): void {
    if (this.#responded || this.#ended) return;
    this.#responded = true;
    const encoded: FieldPair[] = [[':status', String(status)]];
    for (const [name, value] of fields) {
      const lower = name.toLowerCase();
      // Drop invalid fields, to prevent header injection.
      if (connectionSpecific.has(lower) || !isFieldName(lower) || !isFieldValue(value)) continue;
      encoded.push([lower, value]);
    }
    this.#stream.sendHead(encodeLiteral(encoded), false);
  }

  write(bytes: Uint8Array): boolean {
    return this.#ended ? true : this.#stream.sendBytes(bytes);
  }

  end(): void {
    if (this.#ended) return;
    this.#markEnded();
    this.#stream.finish('data');
    this.#discardBody();
  }

  /** Lets the rest of an unwanted body come. HAProxy would otherwise hold up requests until the reset. */
  #discardBody(): void {
    this.#stream.replenishWindow(0, 0);
  }

  abort(): void {
    if (this.#ended) return;
    this.#markEnded();
    this.#stream.reset(ErrorCode.INTERNAL_ERROR);
  }

  onDrained(): void {
    this.#listener?.onDrain();
  }

  onClosed(_reason: CloseReason): void {
    if (this.#ended) return;
    const listener = this.#listener;
    this.#markEnded();
    listener?.onAbort();
  }

  #markEnded(): void {
    this.#ended = true;
    this.#listener = null;
    this.#charge(-this.#chargedBytes);
    this.#heldBytes = 0;
    this.#stream.release();
  }
}

/**
 * §8.2.3: "If there are multiple Cookie header fields after decompression, these MUST be concatenated [...]
 * using "; "".
 */
function plainFields(head: RequestHead): [name: string, value: string][] {
  const fields: [string, string][] = [];
  const cookies: string[] = [];
  for (const { name, value } of head.fields) {
    if (name === 'cookie') cookies.push(value);
    else fields.push([name, value]);
  }
  if (cookies.length > 0) fields.push(['cookie', cookies.join('; ')]);
  return fields;
}
