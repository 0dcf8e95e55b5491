/**
 * Answers plain gets in a connection thread, from the key cache.
 *
 * The gets of one turn share one request to the main thread (`read-permits.ts`), which is sent after they
 * have all arrived. Any other Range, and any get that cannot be answered here, is forwarded as it came.
 */
import { Status, type UnaryCall, type UnaryHandler } from '@quorate/grpc-server';
import type { Forwarder } from '@quorate/grpc-server/relay';
import { sizeDelimited } from '@quorate/proto';
import type { RangeOperation } from '../apply/operations.ts';
import { isFiltered } from '../apply/range.ts';
import type { ReadTimeline } from '../diagnostics/timeline.ts';
import type { Env } from '../env.ts';
import { checkCall } from '../services/guard.ts';
import { ResponseHeader } from '../services/header.ts';
import { decodeRangeRequest } from '../services/kv/requests.ts';
import { checkRange } from '../services/kv/validate.ts';
import { type KeyCacheReader, MAX_KEY_BYTES } from './key-cache.ts';
import {
  decodePermit,
  encodeKeys,
  PERMIT_LINEARIZABLE,
  PERMIT_SERIALIZABLE,
  type ReadPermit,
} from './protocol.ts';

export interface CachedGetsOptions {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly env: Pick<Env, 'monotonicMs' | 'afterPoll'>;
  readonly cache: KeyCacheReader;
  readonly forwarder: Pick<Forwarder, 'call'>;
  /** The forwarder's handler for Range. */
  readonly fallback: UnaryHandler;
}

interface Batch {
  readonly gets: { readonly request: Uint8Array; readonly key: Uint8Array; readonly call: UnaryCall }[];
  readonly missingKeys: Uint8Array[];
  readonly timeline: ReadTimeline;
}

/** A permit is only given by a member in this state. */
const SERVING = { leader: 1n, ended: false };

export class CachedGets implements UnaryHandler {
  readonly kind = 'unary';
  isEnabled = false;
  /** Gets answered from the cache. */
  total = 0;
  readonly #options: CachedGetsOptions;
  readonly #header: ResponseHeader;
  readonly #raft = { term: 0 };
  /** The batches of this turn, by the method that permits them. */
  readonly #open: Record<string, Batch | null> = { [PERMIT_LINEARIZABLE]: null, [PERMIT_SERIALIZABLE]: null };

  constructor(options: CachedGetsOptions) {
    this.#options = options;
    this.#header = new ResponseHeader(options.clusterId, options.memberId, this.#raft);
  }

  handle(request: Uint8Array, call: UnaryCall): void {
    const isCandidate =
      this.isEnabled && request.length <= MAX_KEY_BYTES && checkCall(call, SERVING) === null;
    if (!isCandidate || !this.#enqueue(Buffer.from(request), call))
      this.#options.fallback.handle(request, call);
  }

  #enqueue(request: Uint8Array, call: UnaryCall): boolean {
    const get = decodePlainGet(request);
    if (get === null) return false;
    const { key, serializable } = get;
    const state = this.#options.cache.state(key);
    if (state === 'too-large') return false;
    const method = serializable ? PERMIT_SERIALIZABLE : PERMIT_LINEARIZABLE;
    const batch = this.#open[method] ?? this.#begin(method);
    batch.gets.push({ request, key, call });
    if (state === 'missing') batch.missingKeys.push(key);
    if (!serializable) call.observerData = batch.timeline;
    return true;
  }

  #begin(method: string): Batch {
    const { env, forwarder } = this.#options;
    const batch: Batch = {
      gets: [],
      missingKeys: [],
      timeline: { kind: 'read', startedMs: env.monotonicMs(), confirmedMs: null, caughtUpMs: null },
    };
    this.#open[method] = batch;
    env.afterPoll(() => {
      this.#open[method] = null;
      forwarder.call(method, encodeKeys(batch.missingKeys), {
        reply: (permit) => {
          if (permit.length > 0) this.#answer(batch, decodePermit(permit));
          else for (const { request, call } of batch.gets) this.#forward(request, call);
        },
        fail(status, message) {
          for (const { call } of batch.gets) call.fail(status, message);
        },
      });
    });
    return batch;
  }

  #answer({ gets, timeline }: Batch, permit: ReadPermit): void {
    const { cache, env } = this.#options;
    timeline.confirmedMs = permit.confirmedMs;
    timeline.caughtUpMs = env.monotonicMs();
    this.#raft.term = permit.term;
    const encode = (record: Uint8Array, revision: number) =>
      encodeGetResponse(this.#header, Math.max(revision, permit.revision), record);
    for (const { request, key, call } of gets) {
      const response = cache.read(key, encode);
      if (response === null) this.#forward(request, call);
      else {
        this.total++;
        call.reply(response);
      }
    }
  }

  #forward(request: Uint8Array, call: UnaryCall): void {
    if (call.cancelled) call.fail(Status.CANCELLED, '');
    else this.#options.fallback.handle(request, call);
  }
}

/** Null unless the request is valid and asks for the whole current record of one key. */
function decodePlainGet(request: Uint8Array): RangeOperation | null {
  let range: RangeOperation;
  try {
    range = decodeRangeRequest(request);
  } catch {
    return null;
  }
  const isPlain = range.rangeEnd.length === 0 && range.revision === 0 && !range.keysOnly && !range.countOnly;
  return isPlain && !isFiltered(range) && checkRange(range) === null ? range : null;
}

/** A RangeResponse with `record` and a count of 1, or with neither if it is empty. */
function encodeGetResponse(header: ResponseHeader, revision: number, record: Uint8Array): Uint8Array {
  if (record.length === 0) return header.begin(revision, 0).buffer;
  const writer = header.begin(revision, sizeDelimited(record.length) + 2);
  writer.delimited(0x12, record);
  writer.numberField(0x20, 1);
  return writer.buffer;
}
