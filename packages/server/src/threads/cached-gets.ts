/**
 * Answers plain gets in a connection thread, from the key cache.
 *
 * The gets of one turn share one request to the main thread (`read-permits.ts`), which is sent after they
 * have all arrived, unless an earlier permit still stands (`standing-permit.ts`). Any other Range, and any
 * get that cannot be answered here, is forwarded.
 */
import { Status, type UnaryCall, type UnaryHandler } from '@quorate/grpc-server';
import type { Forwarder, UnarySink } from '@quorate/grpc-server/relay';
import { RangeRequest, sizeDelimited } from '@quorate/proto';
import type { RangeOperation } from '../apply/operations.ts';
import { isFiltered } from '../apply/range.ts';
import type { Env } from '../env.ts';
import { checkCall } from '../services/guard.ts';
import { ResponseHeader } from '../services/header.ts';
import { decodeRangeRequest } from '../services/kv/requests.ts';
import { checkRange } from '../services/kv/validate.ts';
import type { ReadTimeline } from '../telemetry/timeline.ts';
import { type KeyCacheReader, MAX_KEY_BYTES } from './key-cache.ts';
import {
  decodePermit,
  encodeKeys,
  PERMIT_LINEARIZABLE,
  PERMIT_SERIALIZABLE,
  type ReadPermit,
} from './protocol.ts';
import type { PermitBoard } from './standing-permit.ts';

export interface CachedGetsOptions {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly env: Pick<Env, 'monotonicMs' | 'afterPoll'>;
  readonly board: PermitBoard;
  readonly forwarder: Pick<Forwarder, 'call'>;
  /** The forwarder's handler for Range. */
  readonly fallback: UnaryHandler;
}

interface WaitingGet {
  readonly request: Uint8Array;
  readonly key: Uint8Array;
  readonly call: UnaryCall;
  readonly wasCached: boolean;
}

interface Batch {
  readonly gets: WaitingGet[];
  readonly missingKeys: Uint8Array[];
  readonly timeline: ReadTimeline;
  /** The latest deadline of its gets. Expired ones count as abandoned calls until the batch ends. */
  deadlineMs: number;
}

/** The gets that need the same kind of permit. */
interface Lane {
  readonly method: string;
  /** The batch of this turn. */
  open: Batch | null;
  standing: ReadPermit | null;
}

/** A permit is only given by a member in this state. */
const SERVING = { leader: 1n, ended: false };
/** Appended to a request, it overrides that field. */
const SERIALIZABLE = RangeRequest.encode({ serializable: true });

export class CachedGets implements UnaryHandler {
  readonly kind = 'unary';
  /** While it is null, every get is forwarded. It may be replaced at any time. */
  cache: KeyCacheReader | null = null;
  /** Gets answered from the cache. */
  total = 0;
  readonly #options: CachedGetsOptions;
  readonly #header: ResponseHeader;
  readonly #raft = { term: 0 };
  readonly #linearizable: Lane = { method: PERMIT_LINEARIZABLE, open: null, standing: null };
  readonly #serializable: Lane = { method: PERMIT_SERIALIZABLE, open: null, standing: null };

  constructor(options: CachedGetsOptions) {
    this.#options = options;
    this.#header = new ResponseHeader(options.clusterId, options.memberId, this.#raft);
  }

  handle(request: Uint8Array, call: UnaryCall): void {
    const isCandidate =
      this.cache !== null && request.length <= MAX_KEY_BYTES && checkCall(call, SERVING) === null;
    if (!isCandidate || !this.#take(Buffer.from(request), call)) this.#options.fallback.handle(request, call);
  }

  #take(request: Uint8Array, call: UnaryCall): boolean {
    const get = decodePlainGet(request);
    if (get === null) return false;
    const { key, serializable } = get;
    const lane = serializable ? this.#serializable : this.#linearizable;
    if (lane.standing !== null && this.#answerNow(key, call, lane.standing)) return true;
    const state = this.cache!.state(key);
    if (state === 'too-large') return false;
    const batch = lane.open ?? this.#begin(lane);
    batch.gets.push({ request, key, call, wasCached: state !== 'missing' });
    batch.deadlineMs = Math.max(batch.deadlineMs, call.deadlineMs);
    if (state === 'missing') batch.missingKeys.push(key);
    if (!serializable) call.observerData = batch.timeline;
    return true;
  }

  #answerNow(key: Uint8Array, call: UnaryCall, permit: ReadPermit): boolean {
    const { board, env } = this.#options;
    const revision = board.revisionFor(permit, env.monotonicMs());
    return revision !== null && this.#reply(key, call, revision, permit.term);
  }

  #begin(lane: Lane): Batch {
    const { env, forwarder } = this.#options;
    const batch: Batch = {
      gets: [],
      missingKeys: [],
      timeline: { kind: 'read', startedMs: env.monotonicMs(), confirmedMs: null, caughtUpMs: null },
      deadlineMs: 0,
    };
    lane.open = batch;
    env.afterPoll(() => {
      lane.open = null;
      const sink: UnarySink = {
        reply: (permit) => {
          if (permit.length > 0) this.#answer(lane, batch, decodePermit(permit));
          else for (const { request, call } of batch.gets) this.#forward(request, call);
        },
        fail(status, message) {
          for (const { call } of batch.gets) call.fail(status, message);
        },
      };
      forwarder.call(lane.method, encodeKeys(batch.missingKeys), sink, batch.deadlineMs);
    });
    return batch;
  }

  #answer(lane: Lane, { gets, timeline }: Batch, permit: ReadPermit): void {
    lane.standing = permit.epoch === null ? null : permit;
    timeline.confirmedMs = permit.confirmedMs;
    timeline.caughtUpMs = this.#options.env.monotonicMs();
    for (const { request, key, call, wasCached } of gets) {
      if (this.#reply(key, call, permit.revision, permit.term)) continue;
      // The store has caught up for this batch, so a key that has just changed needs no second round.
      this.#forward(wasCached ? Buffer.concat([request, SERIALIZABLE]) : request, call);
    }
  }

  /** Returns false if the key is not cached. */
  #reply(key: Uint8Array, call: UnaryCall, revision: number, term: number): boolean {
    this.#raft.term = term;
    const response = this.cache?.read(key, (record, loadedAt) =>
      encodeGetResponse(this.#header, Math.max(loadedAt, revision), record),
    );
    if (!response) return false;
    this.total++;
    call.reply(response);
    return true;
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
function encodeGetResponse(header: ResponseHeader, revision: number, record: Buffer): Uint8Array {
  if (record.length === 0) return header.begin(revision, 0).buffer;
  const writer = header.begin(revision, sizeDelimited(record.length) + 2);
  writer.beginDelimited(0x12, record.length);
  writer.position += record.copy(writer.buffer, writer.position);
  writer.numberField(0x20, 1);
  return writer.buffer;
}
