/**
 * Transactions: conditions, and what to do when all of them hold or when one does not.
 *
 * ```ts
 * await kv.txn()
 *   .if(compare.version('lock', '=', 0))
 *   .do(op.put('lock', 'me'))
 *   .else(op.get('lock'))
 *   .commit();
 * ```
 */
import type * as wire from '@quorate/proto';
import { Compare_CompareResult as Result, Compare_CompareTarget as Target } from '@quorate/proto';
import { type Bytes, checkId, checkInt64, toBytes } from '../base/bytes.ts';
import { checkOptions } from '../base/check-options.ts';
import { localError } from '../base/errors.ts';
import type { CallOptions } from '../base/options.ts';
import { type KeySelector, toRange } from '../base/range.ts';
import type { OpResult, TxnResult } from '../base/response.ts';
import {
  DELETE_RULES,
  type DeleteOptions,
  deleteRequest,
  PUT_RULES,
  type PutOptions,
  putRequest,
  RANGE_RULES,
  type RangeOptions,
  rangeRequest,
} from './request.ts';

/** One condition: on one key, or on every key of a range. */
export type Comparison = wire.Init<wire.Compare>;
declare const answeredBy: unique symbol;
/** One operation of a branch. Its type tells the kind of its answer. */
export type Op<Kind extends OpResult['kind'] = OpResult['kind']> = wire.Init<wire.RequestOp> & {
  readonly [answeredBy]?: Kind;
};
export type Relation = '=' | '!=' | '<' | '>';

const RELATIONS: Record<Relation, number> = {
  '=': Result.EQUAL,
  '!=': Result.NOT_EQUAL,
  '<': Result.LESS,
  '>': Result.GREATER,
};

function comparison(
  selector: KeySelector,
  relation: Relation,
): { key: Uint8Array; rangeEnd: Uint8Array; result: number } {
  // The wire's default is "equal", which would turn a misspelt condition into another one.
  if (!Object.hasOwn(RELATIONS, relation))
    throw new TypeError(`a relation is =, !=, < or >, got ${relation}`);
  const { key, end } = toRange(selector);
  return { key, rangeEnd: end, result: RELATIONS[relation] };
}

/**
 * Conditions. A key that does not exist has version, revisions and lease 0, and no value that equals
 * anything.
 */
export const compare = {
  /** Number of puts since creation: `compare.version(key, '=', 0)` holds when the key does not exist. */
  version: (selector: KeySelector, relation: Relation, version: number | bigint): Comparison => ({
    ...comparison(selector, relation),
    target: Target.VERSION,
    version: checkInt64(version),
  }),
  /** The revision at which the key was last created. */
  createRevision: (
    selector: KeySelector,
    relation: Relation,
    createRevision: number | bigint,
  ): Comparison => ({
    ...comparison(selector, relation),
    target: Target.CREATE,
    createRevision: checkInt64(createRevision),
  }),
  /** The revision of its last change. */
  modRevision: (selector: KeySelector, relation: Relation, modRevision: number | bigint): Comparison => ({
    ...comparison(selector, relation),
    target: Target.MOD,
    modRevision: checkInt64(modRevision),
  }),
  /** Values compare as unsigned bytes. */
  value: (selector: KeySelector, relation: Relation, value: Bytes): Comparison => ({
    ...comparison(selector, relation),
    target: Target.VALUE,
    value: toBytes(value),
  }),
  /** The id of its lease. */
  lease: (selector: KeySelector, relation: Relation, lease: bigint): Comparison => ({
    ...comparison(selector, relation),
    target: Target.LEASE,
    lease: checkId(lease),
  }),
};

/** Operations of a branch. */
export const op = {
  /** Reads a key or a range. */
  get: (selector: KeySelector, options: RangeOptions = {}): Op<'range'> => ({
    requestRange: rangeRequest(selector, checkOptions(options, RANGE_RULES)),
  }),
  /** Sets a key. For a TTL, grant a lease first. */
  put: (key: Bytes, value: Bytes, options: PutOptions = {}): Op<'put'> => ({
    requestPut: putRequest(key, value, checkOptions(options, PUT_RULES)),
  }),
  /** Deletes a key or a range. */
  delete: (selector: KeySelector, options: DeleteOptions = {}): Op<'delete'> => ({
    requestDeleteRange: deleteRequest(selector, checkOptions(options, DELETE_RULES)),
  }),
  /** A transaction inside the transaction; its conditions see the store as it was before the outer one. */
  txn: (inner: Txn): Op<'txn'> => ({ requestTxn: inner.request() }),
};

/** Anything else would be sent as an empty condition. */
function checkComparison(given: Comparison): Comparison {
  if (given?.key !== undefined) return given;
  throw localError('INVALID_ARGUMENT', 'if() takes conditions made by `compare`, one for each argument');
}

function checkOp(given: Op): Op {
  if (given?.requestRange ?? given?.requestPut ?? given?.requestDeleteRange ?? given?.requestTxn)
    return given;
  throw localError('INVALID_ARGUMENT', 'do() and else() take operations made by `op`, one for each argument');
}

type Answers<Ops extends readonly Op[]> = {
  [At in keyof Ops]: Extract<OpResult, { kind: NonNullable<Ops[At][typeof answeredBy]> }>;
};

/** More may follow, since a builder can also get operations outside its chain of calls. */
type Responses<Ops extends readonly Op[]> = readonly [...Answers<Ops>, ...OpResult[]];

/** A `Txn` whose operations are known, and with them the types of its responses. */
export interface TypedTxn<
  Do extends readonly Op[],
  Else extends readonly Op[],
  HasConditions extends boolean,
> {
  if(...comparisons: readonly Comparison[]): TypedTxn<Do, Else, true> & this;
  do<Ops extends readonly Op[]>(...ops: Ops): TypedTxn<[...Do, ...Ops], Else, HasConditions> & this;
  else<Ops extends readonly Op[]>(...ops: Ops): TypedTxn<Do, [...Else, ...Ops], HasConditions> & this;
  commit(
    options?: CallOptions,
  ): Promise<TxnResult<Responses<Do>, Responses<HasConditions extends true ? Else : Do>>>;
}

/** A transaction that is being built. `kv.txn()` starts one. */
export class Txn {
  readonly #send: (txn: Txn, options: CallOptions) => Promise<TxnResult>;
  readonly #comparisons: Comparison[] = [];
  readonly #success: Op[] = [];
  readonly #failure: Op[] = [];
  readonly #appended: Op[] = [];

  /** @internal */
  constructor(send: (txn: Txn, options: CallOptions) => Promise<TxnResult>) {
    this.#send = send;
  }

  /** Adds conditions; all must hold. With none at all the `do` branch runs. */
  if(...comparisons: readonly Comparison[]): TypedTxn<[], [], true> & Txn {
    this.#comparisons.push(...comparisons.map(checkComparison));
    return this as never;
  }

  /** What to do when they hold. (Not `then`: `await` would take the builder for a promise.) */
  do<Ops extends readonly Op[]>(...ops: Ops): TypedTxn<Ops, [], false> & Txn {
    this.#success.push(...ops.map(checkOp));
    return this as never;
  }

  /** What to do when one of them does not. */
  else<Ops extends readonly Op[]>(...ops: Ops): TypedTxn<[], Ops, true> & Txn {
    this.#failure.push(...ops.map(checkOp));
    return this as never;
  }

  /** @internal For a queue. Its writes come last, so each response is where the caller's types say. */
  append(added: Op): void {
    this.#appended.push(added);
  }

  /** @internal */
  request(): wire.Init<wire.TxnRequest> {
    const success = this.#appended.length === 0 ? this.#success : [...this.#success, ...this.#appended];
    return { compare: this.#comparisons, success, failure: this.#failure };
  }

  /** @internal Whether the transaction has no writes and is therefore safe to retry. */
  get readOnly(): boolean {
    return [...this.#success, ...this.#appended, ...this.#failure].every(
      (one) => one.requestRange !== undefined,
    );
  }

  /** Sends it. All of its operations take effect at one revision, or none does. */
  commit(options: CallOptions = {}): Promise<TxnResult> {
    return this.#send(this, options);
  }
}
