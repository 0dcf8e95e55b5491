/**
 * One endpoint: its address in gRPC's terms, and the channel to it.
 *
 * Every endpoint has a channel of its own, and no channel shares sockets with another client, so that one
 * client's flow control or shutdown never touches another's. Connecting is a step of its own (`ready`), which
 * is how a retry knows that nothing was sent.
 */
import { isIP } from 'node:net';
import { createSecureContext } from 'node:tls';
import {
  type ChannelCredentials,
  type ChannelOptions,
  Client,
  connectivityState,
  credentials,
  type experimental,
  Metadata,
  type VerifyOptions,
} from '@grpc/grpc-js';
import { dialOptions } from '@quorate/proto/tls';
import { DialGuard, GUARDED_SCHEME } from './dials.ts';
import { HandshakeGuard } from './handshakes.ts';
import type { Settings, TlsOptions } from './options.ts';

/** How long finding out the reason of a failure may take. */
const FAILURE_REASON_MS = 50;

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

export interface Address {
  readonly target: string;
  readonly secure: boolean;
}

/** @throws TypeError when the text is not an endpoint */
export function parseEndpoint(endpoint: string, tlsByDefault: boolean): Address {
  const match = /^(?:(https?|unixs?):)?(?:\/\/)?(.+)$/i.exec(endpoint);
  const scheme = match?.[1]?.toLowerCase();
  const rest = match?.[2] ?? '';
  if (scheme === 'unix' || scheme === 'unixs') return { target: `unix:${rest}`, secure: scheme === 'unixs' };
  // As in Go, a path is ignored, and a port alone means this host.
  const authority = rest.replace(/\/.*/, '').replace(/^(?=:\d+$)/, 'localhost');
  if (authority === '') throw new TypeError(`not an endpoint: ${JSON.stringify(endpoint)}`);
  return { target: `dns:${authority}`, secure: scheme === undefined ? tlsByDefault : scheme === 'https' };
}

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

export class Endpoint {
  /** As the user wrote it. */
  readonly name: string;
  readonly channel: Client;
  private readonly dials = new DialGuard();
  private readonly handshakes: HandshakeGuard;
  private closed = false;
  /** Shared by the calls that fail together. */
  private pendingReason: Promise<string> | null = null;

  constructor(name: string, settings: Settings) {
    this.name = name;
    const { target, secure } = parseEndpoint(name, settings.tls !== undefined);
    const options: ChannelOptions = {
      ...this.dials.channelOptions(),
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
    this.handshakes = new HandshakeGuard(channelCredentials(secure, settings.tls, address), this.dials);
    this.channel = new Client(target.replace(/^dns(?=:)/, GUARDED_SCHEME), this.handshakes, options);
  }

  /** Whether the channel is connected. Starts connecting if it is not. */
  isReady(): boolean {
    return this.connect() === connectivityState.READY;
  }

  /** grpc-js would start connecting even after its channel has been closed, and then never stop. */
  private connect(): connectivityState {
    return this.channel.getChannel().getConnectivityState(!this.closed);
  }

  /**
   * Resolves to true once connected, or to false if the attempt fails or `deadline` (epoch ms) passes. During
   * the reconnect backoff it resolves to false immediately, so that callers try another endpoint.
   */
  async ready(deadline: number): Promise<boolean> {
    const channel = this.channel.getChannel();
    let state = this.connect();
    while (state === connectivityState.IDLE || state === connectivityState.CONNECTING) {
      const seen = state;
      const changed = await new Promise<boolean>((resolve) =>
        channel.watchConnectivityState(seen, deadline, (error) => resolve(error === undefined)),
      );
      if (!changed) return false;
      state = this.connect();
    }
    return state === connectivityState.READY;
  }

  /**
   * The transport's description of why connecting failed. grpc-js reveals it only by failing a call, so this
   * sends a health check, which is harmless if the channel has connected meanwhile.
   */
  failureReason(): Promise<string> {
    this.pendingReason ??= new Promise<string>((resolve) => {
      this.channel.makeUnaryRequest(
        '/grpc.health.v1.Health/Check',
        (bytes: Buffer) => bytes,
        (bytes: Buffer) => bytes,
        Buffer.alloc(0),
        { deadline: Date.now() + FAILURE_REASON_MS },
        (error) => resolve(oneLine(error?.details ?? '')),
      );
    }).finally(() => {
      this.pendingReason = null;
    });
    return this.pendingReason;
  }

  /**
   * Like `failureReason`, for a caller that cannot wait; null while connected. It asks the picker that
   * grpc-js would fail a call with. If a later version keeps that elsewhere, the reason is empty.
   */
  currentFailure(): string | null {
    const channel = this.channel.getChannel();
    const state = channel.getConnectivityState(false);
    if (state === connectivityState.READY) return null;
    if (state === connectivityState.CONNECTING) return 'still connecting';
    if (state !== connectivityState.TRANSIENT_FAILURE) return 'disconnected';
    const { internalChannel } = channel as {
      internalChannel?: { doPick?(metadata: Metadata, info: object): experimental.PickResult };
    };
    return oneLine(internalChannel?.doPick?.(new Metadata(), {}).status?.details ?? '');
  }

  /** Open calls fail as they do when a connection is lost, and the next one makes a new connection. */
  disconnect(): void {
    this.handshakes.disconnect();
  }

  close(): void {
    this.closed = true;
    this.channel.close();
    this.dials.abort();
    this.handshakes.close();
  }
}
