/** The Quorate cluster that follows. `server/src/apply/move.ts` has the rules for its steps. */
import { createHash } from 'node:crypto';
import { type Client, ClientError, type ConnectOptions } from '@quorate/client/core';
import { hasCode } from '@quorate/client/tools';
import {
  type Init,
  MoveLogin,
  type MoveRequest,
  type MoveResponse,
  type MoveState,
  MoveStep,
  services,
} from '@quorate/proto';
import type { Context } from '../context.ts';

const { Move } = services['quoratepb.Quorate'];
const { Authenticate } = services['etcdserverpb.Auth'];
/** Well below what any sensible `--max-request-bytes` allows. */
const REQUEST_BYTES = 256 * 1024;
const REQUEST_STEPS = 1_000;

export interface CopyStatus extends Pick<MoveResponse, 'authEnabled' | 'authRevision' | 'leases'>, MoveState {
  readonly clusterId: bigint;
  readonly revision: number;
  readonly compactRevision: number;
}

export class Copy {
  readonly #context: Context;
  readonly #options: ConnectOptions;
  readonly #calls = new Set<Promise<unknown>>();
  #client: Promise<Client>;
  #anonymous: Promise<Client> | undefined;
  /** The pieces of two large steps must not mix. */
  #sending: Promise<unknown> = Promise.resolve();

  constructor(context: Context, options: ConnectOptions) {
    this.#context = context;
    this.#options = options;
    const token = options.auth && 'token' in options.auth ? options.auth.token : null;
    this.#client = this.#connect(typeof token === 'string' ? token : null);
  }

  /** A linearizable read. */
  status(listLeases = false): Promise<CopyStatus> {
    return this.#move({ listLeases });
  }

  /** Applies one small step. A step that is sent twice changes nothing, or is refused. */
  step(step: Init<MoveStep>): Promise<CopyStatus> {
    return this.#move({ steps: [step] });
  }

  /** Applies steps in order, however many and large they are. */
  send(fence: bigint, steps: readonly Init<MoveStep>[]): Promise<void> {
    const sent = this.#sending.then(async () => {
      for (const request of requestsOf(fence, steps)) await this.#move({ steps: request });
    });
    this.#sending = sent.catch(() => {});
    return sent;
  }

  /** Logs in when a call needs it. The SDK's own login is one that a following cluster turns away. */
  async call<T>(work: (client: Client) => Promise<T>): Promise<T> {
    const used = this.#client;
    try {
      return await this.#track(used.then(work));
    } catch (error) {
      const { auth } = this.#options;
      const needsLogin = error instanceof ClientError && error.retry === 'authenticate';
      if (!needsLogin || auth === undefined || 'token' in auth) throw error;
      const token = await this.#login(auth.username, auth.password);
      if (this.#client === used) {
        this.#client = this.#connect(token);
        // Otherwise each token that expires would leave its connections behind.
        if (used !== this.#anonymous)
          void Promise.allSettled(this.#calls).then(async () => (await used).close());
      }
      return this.#track(this.#client.then(work));
    }
  }

  #track<T>(call: Promise<T>): Promise<T> {
    this.#calls.add(call);
    return call.finally(() => this.#calls.delete(call));
  }

  async #login(name: string, password: string): Promise<string | null> {
    const method = { ...Authenticate, request: MoveLogin };
    try {
      const client = await this.#connect(null);
      return (await client.call(method, { name, password, forMove: true }, 'read')).token;
    } catch (error) {
      if (hasCode(error, 'AUTH_NOT_ENABLED')) return null;
      throw error;
    }
  }

  #connect(token: string | null): Promise<Client> {
    const { auth: _, ...options } = this.#options;
    if (token !== null) return this.#context.connect({ ...options, auth: { token } }, { login: false });
    this.#anonymous ??= this.#context.connect(options, { login: false });
    return this.#anonymous;
  }

  async #move(request: Init<MoveRequest>): Promise<CopyStatus> {
    const { header, state, ...rest } = await this.call((client) => client.call(Move, request, 'read'));
    const [revision, compactRevision] = [Number(header!.revision), Number(rest.compactRevision)];
    return { ...rest, ...state!, clusterId: header!.clusterId, revision, compactRevision };
  }
}

function* requestsOf(fence: bigint, steps: readonly Init<MoveStep>[]): Generator<Init<MoveStep>[]> {
  let request: Init<MoveStep>[] = [];
  let requestBytes = 0;
  for (const step of steps.map((given) => ({ ...given, fence }))) {
    const bytes = MoveStep.encode(step);
    if (
      request.length === REQUEST_STEPS ||
      (request.length > 0 && requestBytes + bytes.length > REQUEST_BYTES)
    ) {
      yield request;
      [request, requestBytes] = [[], 0];
    }
    if (bytes.length > REQUEST_BYTES) yield* partsOf(fence, bytes);
    else {
      request.push(step);
      requestBytes += bytes.length;
    }
  }
  if (request.length > 0) yield request;
}

function* partsOf(fence: bigint, bytes: Uint8Array): Generator<Init<MoveStep>[]> {
  for (let index = 0, at = 0; at < bytes.length; index++, at += REQUEST_BYTES) {
    const isLast = at + REQUEST_BYTES >= bytes.length;
    const sha256 = isLast ? createHash('sha256').update(bytes).digest() : undefined;
    yield [{ fence, part: { index, data: bytes.subarray(at, at + REQUEST_BYTES), sha256 } }];
  }
}
