/**
 * The real transport. Packets to an address share one long gRPC stream. Each snapshot has a connection of its
 * own, so that heartbeats do not wait behind it.
 */
import { X509Certificate } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import { createSecureContext, type SecureContext } from 'node:tls';
import { createGrpcServer, type GrpcServer } from '@quorate/grpc-server';
import { MAX_PACKET_BYTES, type Receiver, type Transport } from '../transport.ts';
import { isLoopback, parseAddress } from './address.ts';
import { handlersFor, PACKETS_PATH, STREAM_PATH } from './incoming-calls.ts';
import { Link } from './link.ts';
import { OutgoingCall } from './outgoing-call.ts';

/** The bytes that a stream may have on their way, at the sender and at the receiver each. */
const WINDOW_BYTES = 4 * 1024 * 1024;

/** PEM text, and not the names of files. */
export interface TlsOptions {
  /**
   * The authority that signs the nodes' certificates. Whoever has one of them may join, so use a private one.
   */
  readonly ca: string | Buffer;
  /** It names the host of this node's address, and is valid both for a server and for a client. */
  readonly cert: string | Buffer;
  readonly key: string | Buffer;
}

/** See `RaftNodeOptions`. */
export interface GrpcTransportOptions {
  readonly listen: string;
  readonly tls?: TlsOptions | undefined;
  readonly allowPlaintext?: boolean | undefined;
}

export class GrpcTransport implements Transport {
  readonly #options: GrpcTransportOptions;
  readonly #secureContext: SecureContext | null;
  readonly #links = new Map<string, Link>();
  readonly #calls = new Set<OutgoingCall>();
  #server: GrpcServer | null = null;
  #receiver: Receiver | null = null;

  constructor(options: GrpcTransportOptions) {
    parseAddress(options.listen);
    this.#options = options;
    this.#secureContext = options.tls === undefined ? null : secureContextOf(options.tls);
  }

  async listen(receiver: Receiver): Promise<void> {
    const { listen, tls, allowPlaintext } = this.#options;
    const { host: name, port } = parseAddress(listen);
    const { address: host } = await lookup(name);
    if (tls === undefined && allowPlaintext !== true && !isLoopback(host)) {
      throw new Error(
        `${listen} is not a loopback address: set \`tls\`, or \`allowPlaintext\` on a trusted network`,
      );
    }
    this.#receiver = receiver;
    this.#server = createGrpcServer({
      handlers: handlersFor(receiver),
      limits: {
        maxRequestMessageBytes: MAX_PACKET_BYTES,
        streamWindowBytes: WINDOW_BYTES,
        connectionWindowBytes: 2 * WINDOW_BYTES,
      },
      // This ends the calls of a sender that has vanished.
      keepalive: { intervalMs: 10_000 },
    });
    const secure = tls && { tls: { ...tls, requestCert: true, rejectUnauthorized: true } };
    await this.#server.listen({ host, port, ...secure });
  }

  send(address: string, parts: readonly Uint8Array[]): void {
    if (this.#receiver === null) return;
    try {
      this.#links.getOrInsertComputed(address, () => this.#linkTo(address)).send(parts);
    } catch (error) {
      this.#receiver.onUnreachable(address, error as Error);
    }
  }

  async sendStream(address: string, head: Uint8Array, content: AsyncIterable<Uint8Array>): Promise<void> {
    if (this.#receiver === null) throw new Error('the transport is closed');
    const call = this.#call(address, STREAM_PATH);
    try {
      call.write([head]);
      for await (const chunk of content) {
        call.write([chunk]);
        await call.drain(WINDOW_BYTES);
        if (!call.isOpen) break;
      }
      call.end();
      const error = await call.ended;
      if (error !== null) throw error;
    } finally {
      call.destroy();
    }
  }

  checkAddress(address: string): void {
    parseAddress(address);
  }

  async close(): Promise<void> {
    this.#receiver = null;
    for (const call of this.#calls) call.destroy();
    await this.#server?.close({ graceMs: 0 });
  }

  #linkTo(address: string): Link {
    return new Link(
      () => this.#call(address, PACKETS_PATH),
      (error: Error) => this.#receiver?.onUnreachable(address, error),
    );
  }

  #call(address: string, path: string): OutgoingCall {
    const call = new OutgoingCall(address, path, this.#secureContext);
    this.#calls.add(call);
    void call.ended.then(() => this.#calls.delete(call));
    return call;
  }
}

function secureContextOf(tls: TlsOptions): SecureContext {
  const { ca, cert, key, ...rest } = tls;
  try {
    if (Object.keys(rest).length > 0) throw new Error(`it has \`${Object.keys(rest)[0]}\``);
    if (!ca || !cert || !key) throw new Error('one is missing');
    // Node would silently ignore an authority that it cannot read.
    new X509Certificate(ca);
    return createSecureContext({ ca, cert, key });
  } catch (cause) {
    const reason = (cause as Error).message;
    throw new TypeError(
      `\`tls\` takes \`ca\`, \`cert\` and \`key\` as PEM text, not as file names: ${reason}`,
      { cause },
    );
  }
}
