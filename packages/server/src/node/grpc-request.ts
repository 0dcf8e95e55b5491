/** One unary gRPC call on its own connection, for infrequent calls to servers outside the cluster. */
import type { LookupAddress } from 'node:dns';
import { connect, isIP, type Socket } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import { GrpcClient, Status } from '@quorate/grpc-server';
import { type EndpointUrl, isSecure } from '../config/urls.ts';
import { answerWith } from '../transport/connection.ts';

export interface GrpcRequestOptions {
  readonly dialTimeoutMs: number;
  /** Counted from when the connection is established. */
  readonly requestTimeoutMs: number;
  readonly metadata?: ReadonlyMap<string, string>;
  /** For `https` and `unixs` URLs. */
  readonly tls?: ConnectionOptions;
  /** Of the URL's host. By default it is looked up. */
  readonly addresses?: LookupAddress[] | undefined;
}

export class GrpcRequestError extends Error {
  override readonly name = 'GrpcRequestError';
  readonly status: Status;

  constructor(status: Status, message: string) {
    super(message);
    this.status = status;
  }
}

const MAX_RESPONSE_BYTES = 4 * 1024 * 1024;

/** @throws GrpcRequestError; connection failures and timeouts have the status UNAVAILABLE */
export function grpcRequest(
  url: EndpointUrl,
  path: string,
  request: Uint8Array,
  options: GrpcRequestOptions,
): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const socket = dial(url, options);
    const host = isIP(url.host) === 6 ? `[${url.host}]` : url.host;
    const client = new GrpcClient(socket, {
      scheme: isSecure(url) ? 'https' : 'http',
      authority: url.socketPath === null ? `${host}:${url.port}` : 'localhost',
      maxMessageBytes: MAX_RESPONSE_BYTES,
    });
    const timeOut = () => client.destroy(new Error('timed out'));
    let timer = setTimeout(timeOut, options.dialTimeoutMs);
    socket.once(isSecure(url) ? 'secureConnect' : 'connect', () => {
      clearTimeout(timer);
      timer = setTimeout(timeOut, options.requestTimeoutMs);
    });
    let response = new Uint8Array();
    const listener = {
      onMessage(message: Uint8Array) {
        response = Uint8Array.from(message);
      },
      onEnd(status: Status, message: string) {
        clearTimeout(timer);
        socket.destroy();
        if (status === Status.OK) resolve(response);
        else reject(new GrpcRequestError(status, `${url.text}: ${message}`));
      },
    };
    client.call(path, options.metadata ?? new Map(), listener, request);
  });
}

function dial(url: EndpointUrl, { tls, addresses }: GrpcRequestOptions): Socket {
  const { host, port, socketPath } = url;
  const lookup = addresses && answerWith(addresses);
  const target = socketPath === null ? { host, port: Number(port), lookup } : { path: socketPath };
  if (!isSecure(url)) return connect(target).setNoDelay();
  const name = isIP(host) === 0 ? { servername: host || 'localhost' } : {};
  // Given a path that fails at once, `tls.connect` throws and leaves a socket whose error ends the process.
  const secured = socketPath === null ? target : { socket: connect(target) };
  const options = { ...secured, ...name, ...tls, ALPNProtocols: ['h2'] };
  return process.getBuiltinModule('node:tls').connect(options).setNoDelay();
}
