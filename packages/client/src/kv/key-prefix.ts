/** Puts a namespace's prefix before the keys of requests, and takes it off those of responses. */
import type * as wire from '@quorate/proto';
import { EMPTY_BYTES, services } from '@quorate/proto';
import { concatBytes, equalBytes } from '../base/bytes.ts';
import { localError } from '../base/errors.ts';
import { copyRange, type KeyRange, type KeySelector, prefixEnd } from '../base/range.ts';
import { type KeyValue, withBytes } from '../base/response.ts';
import type { Caller } from '../rpc/run-on-member.ts';
import type { Watch, WatchBatch, WatchEvent } from '../watch/watch.ts';
import type { Comparison, Op } from './txn.ts';

const KV = services['etcdserverpb.KV'];

/** Marks a condition or an operation whose key has its prefix already. */
const ABSOLUTE = Symbol('absolute');

/** A condition or an operation that means the same key in whichever namespace it is used. */
export function absolute<Part extends Comparison | Op>(part: Part): Part {
  return Object.assign(part, { [ABSOLUTE]: true });
}

/** The fields in which the KV service's requests have keys. */
interface Request {
  readonly key?: Uint8Array | undefined;
  readonly rangeEnd?: Uint8Array | undefined;
}

interface TxnRequest {
  readonly compare: readonly Request[];
  readonly success: readonly RequestOp[];
  readonly failure: readonly RequestOp[];
}

interface RequestOp {
  readonly requestRange?: Request | undefined;
  readonly requestPut?: Request | undefined;
  readonly requestDeleteRange?: Request | undefined;
  readonly requestTxn?: TxnRequest | undefined;
}

/** The fields in which its responses have them. */
interface Response {
  readonly kvs?: readonly wire.KeyValue[];
  readonly prevKvs?: readonly wire.KeyValue[];
  readonly prevKv?: wire.KeyValue | undefined;
  readonly responses?: readonly wire.ResponseOp[];
}

export class KeyPrefix {
  readonly bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }

  range({ key, end }: KeyRange): KeyRange {
    // It would name the prefix itself, which `allKeys` does not select.
    if (key.length === 0) throw localError('INVALID_ARGUMENT', 'a key must not be empty');
    const isOpenEnded = end.length === 1 && end[0] === 0;
    const fullEnd = isOpenEnded ? prefixEnd(this.bytes) : concatBytes(this.bytes, end);
    return { key: concatBytes(this.bytes, key), end: end.length === 0 ? end : fullEnd };
  }

  contains(key: Uint8Array): boolean {
    return key.length > this.bytes.length && equalBytes(key.subarray(0, this.bytes.length), this.bytes);
  }

  strip(key: Uint8Array): Uint8Array {
    return key.subarray(this.bytes.length);
  }

  /** The same calls, within the namespace. */
  caller(inner: Caller): Caller {
    return {
      group: inner.group ?? inner,
      callClock: inner.callClock,
      unary: async (method, request, kind, options) => {
        let full: unknown = request;
        if (method.path === KV.Txn.path) full = this.#txn(full as TxnRequest);
        else if ('key' in request) full = this.#request(request as Request);
        const response = await inner.unary(method, full as typeof request, kind, options);
        this.#stripResponse(response as Response);
        return response;
      },
    };
  }

  /** @param inner watches the range that `selector` is in the whole store */
  watch(selector: KeySelector, inner: Watch): Watch {
    const strip = (kv: KeyValue): KeyValue => withBytes(kv, this.strip(kv.key), kv.value);
    const toEvent = ({ type, kv, previous }: WatchEvent): WatchEvent => ({
      type,
      kv: strip(kv),
      previous: previous && strip(previous),
    });
    return {
      range: copyRange(selector),
      created: inner.created,
      get ended() {
        return inner.ended;
      },
      cancel: () => inner.cancel(),
      async *events() {
        for await (const event of inner.events()) yield toEvent(event);
      },
      async *[Symbol.asyncIterator](): AsyncGenerator<WatchBatch, void, void> {
        for await (const { header, events } of inner) yield { header, events: events.map(toEvent) };
      },
      [Symbol.asyncDispose]: () => inner[Symbol.asyncDispose](),
    };
  }

  #request<T extends Request>(request: T): T {
    const { key, end } = this.range({
      key: request.key ?? EMPTY_BYTES,
      end: request.rangeEnd ?? EMPTY_BYTES,
    });
    return { ...request, key, rangeEnd: end };
  }

  #txn({ compare, success, failure }: TxnRequest): TxnRequest {
    const toOp = (op: RequestOp): RequestOp => ({
      requestRange: op.requestRange && this.#request(op.requestRange),
      requestPut: op.requestPut && this.#request(op.requestPut),
      requestDeleteRange: op.requestDeleteRange && this.#request(op.requestDeleteRange),
      requestTxn: op.requestTxn && this.#txn(op.requestTxn),
    });
    return {
      compare: compare.map((each) => (ABSOLUTE in each ? each : this.#request(each))),
      success: success.map((each) => (ABSOLUTE in each ? each : toOp(each))),
      failure: failure.map(toOp),
    };
  }

  /** A response belongs to its call alone, so it is changed in place. */
  #stripResponse({ kvs, prevKvs, prevKv, responses = [] }: Response): void {
    for (const kv of kvs ?? prevKvs ?? (prevKv ? [prevKv] : [])) kv.key = this.strip(kv.key);
    for (const op of responses)
      this.#stripResponse(
        op.responseRange ?? op.responsePut ?? op.responseDeleteRange ?? op.responseTxn ?? {},
      );
  }
}
