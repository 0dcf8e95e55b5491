/** The connection of a following member to a member of etcd. */
import { isIP } from 'node:net';
import { checkServerIdentity, type SecureContext } from 'node:tls';
import { Client, connectivityState, credentials, Metadata } from '@grpc/grpc-js';
import { services, WatchRequest, WatchResponse } from '@quorate/proto';
import type { Env } from '../env.ts';
import { ThrottledLog } from '../logging/throttled-log.ts';

/** Marks our calls, so that a URL which leads back to a following member makes no loop. */
export const PROXIED_HEADER = 'quorate-relayed';
/** With this header, etcd does not take the name in our certificate for that of the caller. */
const GATEWAY_HEADER = 'grpcgateway-accept';
const WATCH = services['etcdserverpb.Watch'].Watch.path;
const CONNECT_TIMEOUT_MS = 5_000;
const RETRY_MS = 1_000;
const LOG_INTERVAL_MS = 60_000;
const CHANNEL_OPTIONS = {
  'grpc.max_receive_message_length': -1,
  // By default, etcd closes a connection that pings more often than every five seconds.
  'grpc.keepalive_time_ms': 10_000,
  'grpc.keepalive_timeout_ms': 10_000,
  'grpc.enable_retries': 0,
  'grpc.enable_http_proxy': 0,
  'grpc.use_local_subchannel_pool': 1,
};

export const asBuffer = (bytes: Uint8Array): Buffer =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

export function proxyMetadata(): Metadata {
  const metadata = new Metadata();
  for (const name of [PROXIED_HEADER, GATEWAY_HEADER]) metadata.set(name, 'true');
  return metadata;
}

export class Upstream {
  readonly #env: Env;
  readonly #callers: string;
  readonly #secureContext: () => SecureContext;
  readonly #log: ThrottledLog;
  #client: Client | null = null;
  #connecting: Promise<void> | null = null;
  /** When the last attempt failed, or null if it did not. */
  #failedMs: number | null = null;
  #isClosed = false;

  /** @param callers says in the log whose calls this connection is for */
  constructor(env: Env, callers: string, secureContext: () => SecureContext) {
    this.#env = env;
    this.#callers = callers;
    this.#secureContext = secureContext;
    this.#log = new ThrottledLog(env, LOG_INTERVAL_MS);
  }

  /** Null if etcd cannot be reached. After a failure, callers do not wait for the next attempt. */
  async client(urls: readonly string[], clusterId: bigint): Promise<Client | null> {
    if (this.#client?.getChannel().getConnectivityState(false) === connectivityState.READY)
      return this.#client;
    const failedMs = this.#failedMs;
    if (failedMs === null || this.#env.monotonicMs() - failedMs >= RETRY_MS)
      this.#connecting ??= this.#connect(urls, clusterId).finally(() => {
        this.#connecting = null;
      });
    if (failedMs === null) await this.#connecting;
    return this.#client;
  }

  close(): void {
    this.#isClosed = true;
    this.#client?.close();
    this.#client = null;
  }

  async #connect(urls: readonly string[], clusterId: bigint): Promise<void> {
    this.#client?.close();
    this.#client = null;
    const dialled: Client[] = [];
    const dial = async (url: string): Promise<Client> => {
      const client = this.#open(new URL(url));
      dialled.push(client);
      // An address such as 127.0.0.1 may lead to another cluster from here than from the operator's machine.
      if ((await clusterIdAt(client, this.#env)) !== clusterId)
        throw new Error(`${url} is a member of another cluster`);
      return client;
    };
    try {
      const client = await Promise.any(urls.map(dial));
      if (!this.#isClosed) this.#client = client;
      this.#failedMs = null;
    } catch (error) {
      this.#failedMs = this.#env.monotonicMs();
      const errors = (error as AggregateError).errors.map(String);
      const fields = { callers: this.#callers, urls, errors };
      this.#log.log('', 'warn', 'cannot pass calls on to etcd, so clients are turned away', fields);
    }
    for (const client of dialled) if (client !== this.#client) client.close();
  }

  #open({ protocol, host, hostname }: URL): Client {
    if (protocol !== 'https:') return new Client(host, credentials.createInsecure(), CHANNEL_OPTIONS);
    const name = hostname.replace(/^\[|\]$/g, '');
    const secure = credentials.createFromSecureContext(this.#secureContext(), {
      checkServerIdentity: (_, certificate) => checkServerIdentity(name, certificate),
    });
    // The library would send an IP address as the server's name, which TLS and Node forbid.
    const serverName = isIP(name) === 0 ? name : 'etcd.invalid';
    return new Client(host, secure, { ...CHANNEL_OPTIONS, 'grpc.ssl_target_name_override': serverName });
  }
}

/** Only a watch tells it without a login: even its refusal has a header. A learner serves none. */
function clusterIdAt(client: Client, env: Env): Promise<bigint | undefined> {
  const deadline = env.wallMs() + CONNECT_TIMEOUT_MS;
  const stream = client.makeBidiStreamRequest(WATCH, asBuffer, WatchResponse.decode, proxyMetadata(), {
    deadline,
  });
  stream.write(WatchRequest.encode({ createRequest: { key: Uint8Array.of(0) } }));
  return new Promise<bigint | undefined>((resolve, reject) => {
    stream.on('error', reject).on('end', () => resolve(undefined));
    stream.once('data', ({ header }: WatchResponse) => resolve(header?.clusterId));
  }).finally(() => stream.cancel());
}
