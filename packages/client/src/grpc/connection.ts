/**
 * The grpc-js channel to one endpoint, with a stream of HTTP/2 for each call.
 *
 * Every endpoint has a channel of its own, and no channel shares sockets with another client, so that one
 * client's flow control or shutdown never touches another's.
 */
import { isIP } from 'node:net';
import { createSecureContext } from 'node:tls';
import {
  type Call,
  type ChannelCredentials,
  type ChannelOptions,
  Client,
  connectivityState,
  credentials,
  type experimental,
  Metadata,
  type ServiceError,
  type VerifyOptions,
} from '@grpc/grpc-js';
import { dialOptions } from '@quorate/go-compat/tls';
import { EMPTY_BYTES, metadataKeys } from '@quorate/proto';
import { type ClientError, localError } from '../base/errors.ts';
import type { Settings, TlsOptions } from '../base/options.ts';
import { parseAddress } from '../rpc/address.ts';
import type {
  CallHead,
  Cancellable,
  Channel,
  ChannelState,
  ChannelStream,
  Method,
  StreamListener,
  UnaryListener,
} from '../rpc/transport.ts';
import { batchWriter } from '../unsafe/batch-writer.ts';
import { DialGuard, GUARDED_SCHEME } from '../unsafe/dials.ts';
import { HandshakeGuard } from '../unsafe/handshakes.ts';
import { cancelCall } from './cancel-call.ts';
import { fromFailedCall, isOutOfStreams } from './errors.ts';

/**
 * What a server may send in one round trip. grpc-js never widens its default of 64 KiB, which is 2 MB/s at
 * 30 ms. With much more, pings and lease renewals would wait long behind a large answer on a slow link.
 */
const WINDOW_BYTES = 1024 * 1024;

/**
 * The TLS server name (SNI) that is sent to an IP address. grpc-js always sends one, by default the address,
 * which RFC 6066 forbids and Node warns about or refuses. The certificate is still checked for the address.
 */
const NO_SERVER_NAME = 'ip-address.invalid';

const STATES: Readonly<Record<connectivityState, ChannelState>> = {
  [connectivityState.IDLE]: 'idle',
  [connectivityState.CONNECTING]: 'connecting',
  [connectivityState.READY]: 'connected',
  [connectivityState.TRANSIENT_FAILURE]: 'failed',
  [connectivityState.SHUTDOWN]: 'idle',
};

/** The IP address that the server's certificate must list; null if it is checked for a host name. */
function expectedAddress(target: string, serverName: string | undefined): string | null {
  const host = hostOf(serverName ?? target);
  return isIP(host) ? host : null;
}

function hostOf(target: string): string {
  const authority = target.replace(/^dns:/, '');
  return isIP(authority) ? authority : authority.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1');
}

/** grpc-js would also use `http_proxy`, and a proxy for this host. Go's client does neither. */
function mayUseProxy(target: string): boolean {
  const isLoopback = /^(localhost|127(\.\d+){3}|::1)$/i.test(hostOf(target));
  return !isLoopback && Boolean(process.env.grpc_proxy || process.env.https_proxy);
}

function channelCredentials(
  secure: boolean,
  tls: TlsOptions | undefined,
  address: string | null,
): ChannelCredentials {
  if (!secure) return credentials.createInsecure();
  const { checkServerIdentity, ...options } = dialOptions(tls ?? {});
  const verification: VerifyOptions = {
    rejectUnauthorized: !(tls?.insecureSkipVerify ?? false),
    checkServerIdentity: (name, certificate) => checkServerIdentity(address ?? name, certificate),
  };
  // Only grpc-js knows which CAs its environment variables name.
  if (options.ca === undefined) return credentials.createSsl(null, options.key, options.cert, verification);
  const context = createSecureContext({ ...options, ciphers: process.env.GRPC_SSL_CIPHER_SUITES });
  return credentials.createFromSecureContext(context, verification);
}

function oneLine(text: string): string {
  return text.replace(/\s+/g, ' ').trim();
}

export class GrpcConnection implements Channel {
  readonly name: string;
  readonly #client: Client;
  readonly #maxSendBytes: number;
  readonly #dials = new DialGuard();
  readonly #handshakes: HandshakeGuard;
  #closed = false;

  constructor(name: string, settings: Settings, onStateChange: () => void) {
    this.name = name;
    this.#maxSendBytes = settings.maxSendBytes;
    const { kind, place, secure } = parseAddress(name, settings.tls !== undefined);
    const target = `${kind === 'unix' ? 'unix' : 'dns'}:${place}`;
    const options: ChannelOptions = {
      ...this.#dials.channelOptions(),
      'grpc.use_local_subchannel_pool': 1,
      'grpc.enable_http_proxy': Number(mayUseProxy(target)),
      // The default is 30 s, which a lease may not survive when its member returns under a new address.
      'grpc.dns_min_time_between_resolutions_ms': 1_000,
      'grpc.service_config_disable_resolution': 1,
      'grpc.keepalive_time_ms': settings.keepaliveTimeMs,
      'grpc.keepalive_timeout_ms': settings.keepaliveTimeoutMs,
      'grpc.max_send_message_length': settings.maxSendBytes,
      'grpc.max_receive_message_length': settings.maxReceiveBytes,
      'grpc.initial_reconnect_backoff_ms': 100,
      'grpc.max_reconnect_backoff_ms': 2_000,
      'grpc-node.flow_control_window': WINDOW_BYTES,
    };
    if (settings.tls?.serverName !== undefined) {
      options['grpc.ssl_target_name_override'] = settings.tls.serverName;
      options['grpc.default_authority'] = settings.tls.serverName;
    }
    const address = secure ? expectedAddress(target, settings.tls?.serverName) : null;
    if (address !== null) options['grpc.ssl_target_name_override'] = NO_SERVER_NAME;
    this.#handshakes = new HandshakeGuard(channelCredentials(secure, settings.tls, address), this.#dials);
    this.#client = new Client(target.replace(/^dns(?=:)/, GUARDED_SCHEME), this.#handshakes, options);
    this.#watchState(onStateChange);
  }

  get state(): ChannelState {
    return STATES[this.#client.getChannel().getConnectivityState(false)];
  }

  /** It asks the picker that grpc-js would fail a call with. */
  get failure(): string {
    const { internalChannel } = this.#client.getChannel() as {
      internalChannel?: { doPick?(metadata: Metadata, info: object): experimental.PickResult };
    };
    return oneLine(internalChannel?.doPick?.(new Metadata(), {}).status?.details ?? '');
  }

  connect(): void {
    // grpc-js would start connecting even after its channel has been closed, and then never stop.
    this.#client.getChannel().getConnectivityState(!this.#closed);
  }

  unary(method: Method, request: Uint8Array, head: CallHead, listener: UnaryListener): Cancellable {
    let isCancelled = false;
    const call = this.#client.makeUnaryRequest(
      method.path,
      toBuffer,
      asIs,
      request,
      metadataOf(head),
      optionsOf(head),
      (error, response) => {
        if (isCancelled) return;
        if (error) listener.onError(this.#errorOf(error, call, head));
        else listener.onResponse(response ?? EMPTY_BYTES);
      },
    );
    return {
      cancel() {
        isCancelled = true;
        cancelCall(call);
      },
    };
  }

  /** @param batches whether the requests of a turn are sent together */
  stream(
    method: Method,
    head: CallHead,
    listener: StreamListener,
    batches: boolean = method.requestStream,
  ): ChannelStream {
    const call = this.#client.makeBidiStreamRequest(
      method.path,
      asIs,
      asIs,
      metadataOf(head),
      optionsOf(head),
    );
    const write = batches ? batchWriter(call, this.#maxSendBytes) : (bytes: Buffer) => call.write(bytes);
    let isOpen = true;
    const end = (error: ClientError | null): void => {
      if (!isOpen) return;
      isOpen = false;
      listener.onEnd(error);
    };
    call.on('data', (bytes: Buffer) => isOpen && listener.onMessage(bytes));
    // Cancelling emits an error too, which would be thrown without a listener.
    call.on('error', (error: Error) => isOpen && end(this.#errorOf(error, call, head)));
    call.on('end', () => end(null));
    return {
      send: (request) => void write(toBuffer(request)),
      end: () => void call.end(),
      pause: () => void call.pause(),
      resume: () => void call.resume(),
      cancel() {
        isOpen = false;
        cancelCall(call);
      },
    };
  }

  #errorOf(error: Error, call: Pick<Call, 'getAuthContext'>, { deadline }: CallHead): ClientError {
    if (!isServiceError(error)) return localError('CONNECTION_LOST', error.message, error);
    // grpc-js would keep the connection, and fail every further call on it.
    if (isOutOfStreams(error)) this.#handshakes.disconnect();
    return fromFailedCall(error, call, this.name, deadline);
  }

  #watchState(onStateChange: () => void): void {
    const channel = this.#client.getChannel();
    channel.watchConnectivityState(channel.getConnectivityState(false), Number.POSITIVE_INFINITY, () => {
      if (this.#closed) return;
      this.#watchState(onStateChange);
      // grpc-js is in the middle of the change, and not yet ready for calls.
      queueMicrotask(onStateChange);
    });
  }

  close(): void {
    this.#closed = true;
    this.#client.close();
    this.#dials.abort();
    this.#handshakes.close();
  }
}

function metadataOf({ token, requireLeader, traceparent }: CallHead): Metadata {
  const metadata = new Metadata();
  if (requireLeader) metadata.set(metadataKeys.hasLeader, 'true');
  if (token !== undefined) metadata.set(metadataKeys.token, token);
  if (traceparent !== undefined) metadata.set('traceparent', traceparent);
  return metadata;
}

function optionsOf({ deadline }: CallHead): { deadline?: number } {
  return deadline === Number.POSITIVE_INFINITY ? {} : { deadline };
}

function isServiceError(error: Error): error is ServiceError {
  return 'details' in error && typeof error.details === 'string';
}

function asIs(bytes: Buffer): Buffer {
  return bytes;
}

/** The bytes as grpc-js wants them, without a copy. */
function toBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
