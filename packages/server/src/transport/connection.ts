/**
 * One gRPC connection to a peer. It never reconnects or retries; `link.ts` does that. `destroy` closes the
 * socket at once, without waiting for calls in flight.
 */
import type { LookupAddress } from 'node:dns';
import { connect, isIP, type LookupFunction, type Socket } from 'node:net';
import type { ConnectionOptions as TlsConnectionOptions } from 'node:tls';
import { type ClientCall, type ClientCallListener, GrpcClient, Status } from '@quorate/grpc-server';
import { isSecure, parseUrl } from '../config/urls.ts';
import type { TlsEndpoint } from '../tls/endpoint.ts';
import type { CallDone } from './network.ts';

export interface DialOptions {
  /** For `https` URLs. Without it no certificate is presented, and Node's default CAs are trusted. */
  readonly tls?: TlsEndpoint | null;
  /** The addresses of the URL's host, at least one. Without them the socket looks it up. */
  readonly addresses?: LookupAddress[] | undefined;
}

export interface ConnectionOptions extends DialOptions {
  readonly maxMessageBytes: number;
  /** A connection that the peer has opened for us (`dial-back.ts`). Then nothing is dialled. */
  readonly socket?: Socket;
}

export type CallMetadata = ReadonlyMap<string, string>;

export class Connection {
  readonly #client: GrpcClient;
  #foundNoListener = false;

  /** Starts connecting, or throws if `url` is malformed. */
  constructor(url: string, options: ConnectionOptions) {
    const parsed = parseUrl(url);
    const { host, port, socketPath } = parsed;
    const isFile = socketPath !== null;
    const authority = host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
    const socket = options.socket ?? dial(url, 'h2', options);
    socket.once('error', (error) => {
      this.#foundNoListener = isNoListener(error);
    });
    this.#client = new GrpcClient(socket, {
      scheme: isSecure(parsed) ? 'https' : 'http',
      authority: isFile ? 'localhost' : authority,
      maxMessageBytes: options.maxMessageBytes,
      // The peer is shutting down, so do not wait for the streams to drain.
      onGoaway: (reason) => this.#client.destroy(new Error(reason)),
    });
  }

  /** Whether the host answered that nothing listens at the URL. */
  get foundNoListener(): boolean {
    return this.#foundNoListener;
  }

  stream(path: string, metadata: CallMetadata, listener: ClientCallListener): ClientCall {
    return this.#client.call(path, metadata, listener);
  }

  /** @returns a function that cancels the call, after which `done` is not called */
  unary(path: string, metadata: CallMetadata, request: Uint8Array, done: CallDone): () => void {
    let response: Uint8Array | null = null;
    const call = this.#client.call(
      path,
      metadata,
      {
        onMessage: (message) => {
          if (response === null) {
            response = Uint8Array.from(message);
            return;
          }
          call.cancel();
          done(new Error('the peer answered twice'), null);
        },
        onEnd: (status, message) => {
          if (status === Status.OK) done(null, response);
          else done(new Error(message), null);
        },
      },
      request,
    );
    return () => call.cancel();
  }

  destroy(): void {
    this.#client.destroy(new Error('this side has closed'));
  }
}

function isNoListener(error: NodeJS.ErrnoException): boolean {
  if (error instanceof AggregateError) return error.errors.every(isNoListener);
  return error.code === 'ECONNREFUSED' || error.code === 'ENOENT';
}

type Protocol = 'h2' | 'http/1.1';

/** Starts connecting, or throws if `url` is malformed. */
export function dial(url: string, protocol: Protocol, { tls = null, addresses }: DialOptions): Socket {
  const parsed = parseUrl(url);
  const { host, port, socketPath } = parsed;
  const isFile = socketPath !== null;
  const lookup = addresses && answerWith(addresses);
  const target = isFile ? { path: socketPath } : { host, port: Number(port), noDelay: true, lookup };
  if (!isSecure(parsed)) return connect(target);
  // Given a path that fails at once, `tls.connect` throws and leaves a socket whose error ends the process.
  if (isFile) return connectSecurely({ socket: connect(target) }, 'localhost', protocol, tls);
  return connectSecurely(target, host, protocol, tls);
}

/** Answers asynchronously, as sockets expect. */
export function answerWith(addresses: LookupAddress[]): LookupFunction {
  const { address, family } = addresses[0]!;
  return (_host, { all }, done) => queueMicrotask(() => done(null, all ? addresses : address, family));
}

function connectSecurely(
  target: TlsConnectionOptions,
  host: string,
  protocol: Protocol,
  tls: TlsEndpoint | null,
): Socket {
  const options = { ...target, ALPNProtocols: [protocol] };
  const socket =
    tls?.dial(options, host) ??
    process
      .getBuiltinModule('node:tls')
      .connect({ ...options, ...(isIP(host) === 0 ? { servername: host } : {}) });
  // Older releases of Node ignore the `noDelay` option of `tls.connect`.
  socket.setNoDelay(true);
  socket.once('secureConnect', () => {
    if (protocol === 'h2' && socket.alpnProtocol !== 'h2')
      socket.destroy(new Error('the peer does not speak HTTP/2'));
  });
  return socket;
}
