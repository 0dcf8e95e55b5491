/** Reads and writes the keys of a discovery service, which is any etcd or Quorate cluster. */
import { readFileSync } from 'node:fs';
import type { ConnectionOptions } from 'node:tls';
import { type DialOptions, dialOptions } from '@quorate/go-compat/tls';
import { Status } from '@quorate/grpc-server';
import {
  AuthenticateRequest,
  AuthenticateResponse,
  errorFacts,
  PutRequest,
  RangeRequest,
  RangeResponse,
  services,
} from '@quorate/proto';
import { BootstrapError } from '../cluster/bootstrap.ts';
import type { DiscoveryKey, DiscoveryService } from '../cluster/discovery.ts';
import type { DiscoveryConfig } from '../config/discovery.ts';
import { ConfigError } from '../config/errors.ts';
import { GrpcRequestError, grpcRequest } from './grpc-request.ts';

const { Range, Put } = services['etcdserverpb.KV'];
const { Authenticate } = services['etcdserverpb.Auth'];

export class DiscoveryClient implements DiscoveryService {
  readonly #config: DiscoveryConfig;
  readonly #tls: ConnectionOptions;
  /** Each failure moves on to the next endpoint. */
  #failures = 0;
  #credentials: ReadonlyMap<string, string> | null = null;

  /** @throws ConfigError if a TLS file cannot be read or used */
  constructor(config: DiscoveryConfig) {
    this.#config = config;
    this.#tls = { ...loadTlsFiles(config.tlsFiles), rejectUnauthorized: config.verifyServer };
  }

  async list(folder: string): Promise<readonly DiscoveryKey[]> {
    // '0' is the character after '/'.
    const range = { key: Buffer.from(`${folder}/`), rangeEnd: Buffer.from(`${folder}0`) };
    const { kvs } = RangeResponse.decode(await this.#call(Range.path, RangeRequest.encode(range)));
    return kvs
      .toSorted((a, b) => Number(a.createRevision - b.createRevision))
      .map(({ key, value }) => ({ key: Buffer.from(key).toString(), value: Buffer.from(value).toString() }));
  }

  async put(key: string, value: string): Promise<void> {
    await this.#call(Put.path, PutRequest.encode({ key: Buffer.from(key), value: Buffer.from(value) }));
  }

  async #call(path: string, request: Uint8Array): Promise<Uint8Array> {
    try {
      this.#credentials ??= await this.#authenticate();
      return await this.#send(path, request, this.#credentials);
    } catch (error) {
      this.#failures++;
      this.#credentials = null;
      if (!isAccessDenied(error)) throw error;
      throw new BootstrapError(
        `discovery: ${error.message}: check --discovery-user, its password and its role`,
      );
    }
  }

  async #authenticate(): Promise<ReadonlyMap<string, string>> {
    const { user } = this.#config;
    if (user === null) return new Map();
    try {
      const response = await this.#send(Authenticate.path, AuthenticateRequest.encode(user), new Map());
      return new Map([['token', AuthenticateResponse.decode(response).token]]);
    } catch (error) {
      // The service has authentication switched off.
      if (error instanceof GrpcRequestError && error.status === Status.FAILED_PRECONDITION) return new Map();
      throw error;
    }
  }

  #send(path: string, request: Uint8Array, metadata: ReadonlyMap<string, string>): Promise<Uint8Array> {
    const { endpoints, dialTimeoutMs, requestTimeoutMs } = this.#config;
    const url = endpoints[this.#failures % endpoints.length]!;
    return grpcRequest(url, path, request, { dialTimeoutMs, requestTimeoutMs, metadata, tls: this.#tls });
  }
}

function loadTlsFiles(paths: DiscoveryConfig['tlsFiles']): DialOptions {
  const files = Object.entries(paths).filter(([, path]) => path !== '');
  try {
    return dialOptions(Object.fromEntries(files.map(([option, path]) => [option, readFileSync(path)])));
  } catch (cause) {
    const names = files.map(([, path]) => path).join(' and ');
    throw new ConfigError(`discovery: cannot load ${names}: ${(cause as Error).message}`, { cause });
  }
}

/** An expired or outdated token is not among these: logging in again repairs it. */
function isAccessDenied(error: unknown): error is Error {
  const final = ['AUTH_FAILED', 'USER_EMPTY', 'PERMISSION_DENIED'] as const;
  return (
    error instanceof GrpcRequestError &&
    final.some((code) => error.message.endsWith(errorFacts[code].message))
  );
}
