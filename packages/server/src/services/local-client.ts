/**
 * What the recipes of `@quorate/client` need of a client, when the member runs them itself. Unlike the SDK's
 * client, it takes its time from the member's `Env`, and is light enough to be made for each HTTP request.
 */
import {
  ClientError,
  fromStatus,
  type KeySelector,
  Kv,
  localError,
  repeat,
  throwIfAborted,
  toRange,
} from '@quorate/client/internal';
import type { RecipeClient } from '@quorate/client/recipes';
import { type HandlerTable, type Metadata, Status } from '@quorate/grpc-server';
import { type Codec, errorFacts, type Init, services } from '@quorate/proto';
import type { Env } from '../env.ts';
import { LocalStreamCall, LocalUnaryCall } from './local-call.ts';

const { LeaseGrant, LeaseRevoke, LeaseKeepAlive } = services['etcdserverpb.Lease'];
const { Watch } = services['etcdserverpb.Watch'];
const { Time } = services['quoratepb.Quorate'];

export interface LocalClientOptions {
  readonly handlers: HandlerTable;
  readonly env: Env;
  /** Carries the credentials. */
  readonly metadata: Metadata;
  /** The caller's `host:port`, or a name for one within the member. */
  readonly peer: string;
  /** Aborts when the caller has gone. It cancels the calls under way, but not later ones, which clean up. */
  readonly callerGone?: AbortSignal;
  /** While it returns true, large answers wait, as with `UnaryCall.isBackedUp`. */
  readonly isBackedUp?: () => boolean;
}

interface Method<Request, Response> {
  readonly path: string;
  readonly request: Codec<Request>;
  readonly response: Codec<Response>;
}

interface CallOptions<Response> {
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal | undefined;
  /** Selects the message that ends a streaming call. Default: the first. */
  readonly until?: (response: Response) => boolean;
}

const CALL_TIMEOUT_MS = 10_000;
const READ_ATTEMPTS = 5;

export class LocalClient implements RecipeClient {
  readonly #options: LocalClientOptions;

  readonly isLocal = true;

  readonly kv = new Kv({
    unary: (method, request, kind, options) =>
      kind === 'read' ? this.#read(method, request, options) : this.#call(method, request, options),
  });

  readonly lease: RecipeClient['lease'] = {
    grant: async (ttlSec) => {
      const { ID, TTL } = await this.#call(LeaseGrant, { TTL: ttlSec });
      return { id: ID, ttlSec: Number(TTL) };
    },
    revoke: (ID) => this.#call(LeaseRevoke, { ID }),
    keepAliveOnce: async (ID) => {
      const { TTL } = await this.#call(LeaseKeepAlive, { ID });
      if (TTL <= 0n) throw fromStatus(Status.NOT_FOUND, errorFacts.LEASE_NOT_FOUND.message);
      return { ttlSec: Number(TTL) };
    },
    // Its calls open no streams. A waiter that has lost its place notices that when it reads.
    keepGranted: (id, ttlSec) =>
      repeat(this.clock, (1000 * ttlSec) / 3, () => this.lease.keepAliveOnce(id).catch(() => {})),
  };

  constructor(options: LocalClientOptions) {
    this.#options = options;
  }

  get clock(): Env {
    return this.#options.env;
  }

  /** Each HTTP request has a client of its own, so those of one member form a group. */
  get group(): object {
    return this.#options.handlers;
  }

  async now(): Promise<number | null> {
    try {
      return Number((await this.#read(Time, {}, {})).timeMs);
    } catch (error) {
      if (error instanceof ClientError && error.code === 'NOT_CAPABLE') return null;
      throw error;
    }
  }

  async waitForChange(
    selector: KeySelector,
    revision: number,
    waitMs: number,
    signal?: AbortSignal,
    recheckMs: number = waitMs,
  ): Promise<void> {
    const { key, end } = toRange(selector);
    const createRequest = { key, rangeEnd: end, startRevision: revision + 1 };
    try {
      const { canceled, compactRevision, cancelReason } = await this.#call(
        Watch,
        { createRequest },
        {
          timeoutMs: Math.min(waitMs, recheckMs),
          signal,
          until: (response) => response.canceled || response.events.length > 0,
        },
      );
      if (canceled && compactRevision === 0n) {
        // If the watch was denied, a read of the same range reports that with the proper status.
        await this.kv.count(selector);
        throw fromStatus(Status.UNAVAILABLE, cancelReason);
      }
    } catch (error) {
      if (!(error instanceof ClientError && error.code === 'DEADLINE_EXCEEDED')) throw error;
    }
  }

  /** Repeats a read that an election has interrupted, as other clients do, within the same time limit. */
  async #read<Request, Response>(
    method: Method<Request, Response>,
    request: Init<Request>,
    options: CallOptions<Response> = {},
  ): Promise<Response> {
    const { env } = this.#options;
    const deadlineMs = env.monotonicMs() + (options.timeoutMs ?? CALL_TIMEOUT_MS);
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#call(method, request, { ...options, timeoutMs: deadlineMs - env.monotonicMs() });
      } catch (error) {
        const isInterrupted = error instanceof ClientError && error.code === 'LEADER_CHANGED';
        if (!isInterrupted || attempt === READ_ATTEMPTS) throw error;
      }
    }
  }

  async #call<Request, Response>(
    method: Method<Request, Response>,
    request: Init<Request>,
    { timeoutMs = CALL_TIMEOUT_MS, signal, until = () => true }: CallOptions<Response> = {},
  ): Promise<Response> {
    throwIfAborted(signal);
    const { handlers, env, metadata, peer, callerGone, isBackedUp } = this.#options;
    const { promise, resolve, reject } = Promise.withResolvers<Response>();
    const options = {
      handlers,
      path: method.path,
      metadata,
      peer,
      deadlineMs: env.monotonicMs() + timeoutMs,
      defer: queueMicrotask,
      isBackedUp,
    };
    const onResponse = (bytes: Uint8Array): void => {
      const response = method.response.decode(bytes);
      if (until(response)) resolve(response);
    };
    const call =
      handlers.get(method.path)?.kind === 'unary'
        ? new LocalUnaryCall(options, { onResponse, onError: reject })
        : new LocalStreamCall(options, {
            onMessage: onResponse,
            onEnd: (error) => reject(error ?? fromStatus(Status.UNAVAILABLE, 'the stream ended')),
          });
    const timer = env.setTimer(timeoutMs, () => reject(localError('DEADLINE_EXCEEDED', 'request timed out')));
    const abort = () => reject(localError('CANCELLED', 'the call was cancelled'));
    signal?.addEventListener('abort', abort);
    const cancel = () => {
      call.cancelled = true;
    };
    callerGone?.addEventListener('abort', cancel);
    try {
      const bytes = method.request.encode(request);
      if (call instanceof LocalUnaryCall) call.start(bytes);
      else call.open().send(bytes);
      return await promise;
    } finally {
      timer.cancel();
      signal?.removeEventListener('abort', abort);
      callerGone?.removeEventListener('abort', cancel);
      call.cancel();
    }
  }
}
