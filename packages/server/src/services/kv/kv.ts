/**
 * The KV service: Range, RangeStream, Put, DeleteRange, Txn, Compact.
 *
 * A request is decoded (`requests.ts`) and validated (`validate.ts`). A write is proposed and answered from
 * its outcome (`responses.ts`). A read, including a read-only txn (sem-069), waits for `confirmRead` unless
 * it is serializable (sem-034), and then for its turn (`../read-context.ts`).
 * Large ranges are sorted and encoded in time slices.
 */

import type { UnaryCall } from '@quorate/grpc-server';
import {
  type RangePage,
  type RangeResult,
  type Selection,
  type Steps,
  StoreReplacedError,
} from '@quorate/mvcc';
import { services } from '@quorate/proto';
import { WorkQueue } from '@quorate/runtime';
import type {
  CompactOperation,
  DeleteRangeOperation,
  Operation,
  RangeOperation,
  TxnOperation,
  TxnStep,
} from '../../apply/operations.ts';
import {
  COPIES_OF_RECORDS,
  isPage,
  rangeOptions,
  rangePageOptions,
  selectionOptions,
  shapeRange,
  shapeRangeInSteps,
} from '../../apply/range.ts';
import type { DeleteRangeOutcome, KvOutcome, Outcome, PutOutcome, TxnOutcome } from '../../apply/results.ts';
import { DomainError } from '../../errors.ts';
import type { ServedMember } from '../../member/views.ts';
import { confirmReadFor } from '../confirm-read.ts';
import type { ResponseHeader } from '../header.ts';
import { endIfAbandoned, fail, proposeFor, type Route, refuse, replyParts, unaryMethod } from '../unary.ts';
import { withAnswerLimit } from './answer-size.ts';
import { ListLines } from './list-lines.ts';
import { rangeStreamMethod } from './range-stream.ts';
import { isReadOnly, isSerializable, readTxn } from './read-txn.ts';
import {
  decodeCompactionRequest,
  decodeDeleteRangeRequest,
  decodePutRequest,
  decodeRangeRequest,
  decodeTxnRequest,
} from './requests.ts';
import { admitValue, ResponseThrottle } from './response-throttle.ts';
import {
  encodeDeleteRangeResponse,
  encodeHeaderResponse,
  encodeOutcomeParts,
  encodePutResponse,
  encodeRangeParts,
  encodeRangeResponse,
  encodeTxnResponse,
  fitsOneBatch,
  isBestInParts,
  rangeParts,
  releaseLarge,
  releaseOutcome,
  type WriteOutcome,
} from './responses.ts';
import { SharedValues } from './shared-values.ts';
import { checkDeleteRange, checkPut, checkRange, checkTxn } from './validate.ts';
import { WaitingKeys } from './waiting-keys.ts';
import { checkWriteSize } from './write-size.ts';

const KV = services['etcdserverpb.KV'];

interface Reader {
  readonly member: ServedMember;
  readonly header: ResponseHeader;
  readonly responses: WorkQueue;
  readonly scans: WorkQueue;
  readonly throttle: ResponseThrottle;
  readonly values: SharedValues;
  readonly lines: ListLines;
}

/** @param excessBytes see `GrpcServer.excessResponseBytes` */
export function kvHandlers(member: ServedMember, header: ResponseHeader, excessBytes = () => 0): Route[] {
  const { limits, env } = member;
  const responses = new WorkQueue(env, 'scans');
  const scans = new WorkQueue(env, 'reads');
  // Each may wait for the disk, and they lack the slices of `confirmRead`. They still overtake lists.
  const localGets = new WorkQueue(env, 'reads');
  const waiting = new WaitingKeys(member.store);
  const throttle = new ResponseThrottle(env, excessBytes, limits.maxCallBytes);
  const lines = new ListLines(member, scans);
  const reader: Reader = { member, header, responses, scans, throttle, values: new SharedValues(env), lines };

  /** @param operation null if the call has failed already */
  function propose<Kind extends Outcome['kind']>(
    operation: Operation | null,
    encodedBytes: number,
    call: UnaryCall,
    kind: Kind,
    respond: (call: UnaryCall, outcome: Extract<Outcome, { kind: Kind }>) => void,
  ): void {
    if (operation === null) return;
    proposeFor(member, call, operation, encodedBytes, (error, outcome) => {
      if (error !== null) fail(call, error);
      else if (outcome?.kind !== kind) throw new Error('an operation gave an outcome of another kind');
      else respond(call, outcome as Extract<Outcome, { kind: Kind }>);
    });
  }

  function answerPut(call: UnaryCall, outcome: PutOutcome): void {
    if (isBarePut(outcome)) call.reply(encodePutResponse(header, outcome));
    else answerOutcome(reader, call, outcome, encodePutResponse);
  }

  function answerDelete(call: UnaryCall, outcome: DeleteRangeOutcome): void {
    answerOutcome(reader, call, outcome, encodeDeleteRangeResponse);
  }

  function answerTxn(call: UnaryCall, outcome: TxnOutcome): void {
    if (outcome.responses.every(isBarePut)) call.reply(encodeTxnResponse(header, outcome));
    else answerOutcome(reader, call, outcome, encodeTxnResponse);
  }

  /** @returns what to propose, or null after failing the call */
  function admitSize(operation: DeleteRangeOperation | TxnOperation, call: UnaryCall): Operation | null {
    try {
      checkWriteSize(member.store, operation, limits);
      return withAnswerLimit(member, operation);
    } catch (error) {
      fail(call, error as Error);
      return null;
    }
  }

  function range(operation: RangeOperation, call: UnaryCall, encodedBytes: number): void {
    const refusal = checkRange(operation);
    if (refusal !== null) refuse(call, refusal);
    else if (operation.serializable && member.isStale) refuse(call, 'MEMBER_JOINING');
    else if (operation.serializable) {
      const queue = operation.rangeEnd.length === 0 ? localGets : scans;
      queue.admit(() => readRange(reader, operation, call));
    } else {
      const group = operation.rangeEnd.length === 0 ? waiting.add(operation.key) : null;
      confirmReadFor(member, call, encodedBytes, (error) => {
        if (group !== null) waiting.prefetch(group);
        if (error !== null) fail(call, error);
        else startRange(reader, operation, call);
      });
    }
  }

  function txn(given: TxnOperation, call: UnaryCall, encodedBytes: number): void {
    const refusal = checkTxn(given, limits.maxTxnOps);
    if (refusal !== null) {
      refuse(call, refusal);
      return;
    }
    const operation = readsNegativeRevision(given) ? atCurrentRevision(given) : given;
    if (isReadOnly(operation)) readOnlyTxn(operation, call, encodedBytes);
    else propose(admitSize(operation, call), encodedBytes, call, 'txn', answerTxn);
  }

  function readOnlyTxn(operation: TxnOperation, call: UnaryCall, encodedBytes: number): void {
    const read = (): void =>
      readTxn({ member, scans, throttle, call }, operation, (error, outcome) => {
        if (error !== null) fail(call, error);
        else answerTxn(call, outcome!);
      });
    const isLocal = isSerializable(operation);
    if (isLocal && member.isStale) refuse(call, 'MEMBER_JOINING');
    else if (isLocal) read();
    else {
      confirmReadFor(member, call, encodedBytes, (error) => {
        if (error !== null) fail(call, error);
        else read();
      });
    }
  }

  function compact(operation: CompactOperation, call: UnaryCall, encodedBytes: number): void {
    proposeFor(member, call, operation, encodedBytes, (error, outcome) => {
      if (error !== null) {
        fail(call, error);
        return;
      }
      if (outcome?.kind !== 'compact') throw new Error('an operation gave an outcome of another kind');
      const reply = (): void => call.reply(encodeHeaderResponse(header, outcome.revision));
      if (!operation.physical) reply();
      else {
        member.store.whenCompacted(operation.revision, (removalError) => {
          if (removalError !== null) fail(call, removalError);
          else reply();
        });
      }
    });
  }

  return [
    [KV.Range.path, unaryMethod(member, (bytes) => decodeRangeRequest(copy(bytes)), range)],
    [KV.RangeStream.path, rangeStreamMethod(member, header, { scans, throttle }, responses)],
    [
      KV.Put.path,
      unaryMethod(member, decodePutRequest, (operation, call, encodedBytes) => {
        const refusal = checkPut(operation);
        if (refusal !== null) refuse(call, refusal);
        else propose(operation, encodedBytes, call, 'put', answerPut);
      }),
    ],
    [
      KV.DeleteRange.path,
      unaryMethod(member, decodeDeleteRangeRequest, (operation, call, encodedBytes) => {
        const refusal = checkDeleteRange(operation);
        if (refusal !== null) refuse(call, refusal);
        else propose(admitSize(operation, call), encodedBytes, call, 'delete-range', answerDelete);
      }),
    ],
    [KV.Txn.path, unaryMethod(member, (bytes) => decodeTxn(bytes, limits.maxTxnOps), txn)],
    [KV.Compact.path, unaryMethod(member, decodeCompactionRequest, compact)],
  ];
}

/** Request bytes are valid only during this turn. Writes are encoded at once; reads wait and need a copy. */
function copy(bytes: Uint8Array): Uint8Array {
  return Buffer.from(bytes);
}

function decodeTxn(bytes: Uint8Array, maxTxnOps: number): TxnOperation {
  const operation = decodeTxnRequest(bytes, maxTxnOps);
  return isReadOnly(operation) ? decodeTxnRequest(copy(bytes), maxTxnOps) : operation;
}

function readsNegativeRevision(step: TxnStep): boolean {
  if (step.kind !== 'txn') return step.kind === 'range' && step.revision < 0;
  return step.success.some(readsNegativeRevision) || step.failure.some(readsNegativeRevision);
}

/** Rewrites negative revisions to 0 ("current"), since the applier would treat them as compacted. */
function atCurrentRevision(txn: TxnOperation): TxnOperation {
  const corrected = (step: TxnStep): TxnStep => {
    if (step.kind === 'range' && step.revision < 0) return { ...step, revision: 0 };
    return step.kind === 'txn' ? atCurrentRevision(step) : step;
  };
  return { ...txn, success: txn.success.map(corrected), failure: txn.failure.map(corrected) };
}

/** The most frequent outcome, which has no record to measure or to free. */
function isBarePut(outcome: KvOutcome): boolean {
  return outcome.kind === 'put' && outcome.previous === null;
}

/** @param encode for an outcome that is best sent as one message */
function answerOutcome<Written extends WriteOutcome>(
  { header, responses }: Reader,
  call: UnaryCall,
  outcome: Written,
  encode: (header: ResponseHeader, outcome: Written) => Uint8Array,
): void {
  const release = releaseOutcome(outcome);
  if (isBestInParts(outcome)) answerInSlices(responses, call, encodeOutcomeParts(header, outcome), release);
  else {
    answer(call, () => encode(header, outcome));
    release?.();
  }
}

/** Replies with the result of `encode`, or fails the call if it throws. */
function answer(call: UnaryCall, encode: () => Uint8Array | Uint8Array[], onSent?: () => void): void {
  let response: Uint8Array | Uint8Array[];
  try {
    response = encode();
  } catch (error) {
    fail(call, error as Error);
    return;
  }
  if (Array.isArray(response)) replyParts(call, response, onSent);
  else call.reply(response);
}

/** A get of one key is too cheap to be worth queueing, and so overtakes lists. */
function startRange(reader: Reader, operation: RangeOperation, call: UnaryCall): void {
  if (operation.rangeEnd.length === 0) readRange(reader, operation, call);
  else reader.scans.admit(() => readRange(reader, operation, call));
}

/** Answers from the local store. */
function readRange(reader: Reader, operation: RangeOperation, call: UnaryCall): void {
  const { member, header, throttle, lines } = reader;
  if (endIfAbandoned(call)) return;
  if (member.ended) {
    refuse(call, 'SERVER_STOPPED');
    return;
  }
  const { limits } = member;
  if (isPage(operation)) {
    lines.run<RangePage>(
      call,
      operation,
      (done, onLarge, defersOnLarge) =>
        member.store.rangePage(
          rangePageOptions(operation, limits.maxCallBytes, throttle, onLarge, defersOnLarge),
          done,
          call,
        ),
      (error, page) => {
        if (error !== null) retryOrFail(reader, operation, call, error);
        else answer(call, () => rangeParts(header, page!, page!.count > page!.records), page!.release);
      },
    );
    return;
  }
  const maxBytes = Math.floor(limits.maxCallBytes / COPIES_OF_RECORDS);
  const selection = selectionOptions(operation, maxBytes, throttle);
  if (selection !== null) {
    lines.run<Selection>(
      call,
      operation,
      (done, onLarge, defersOnLarge) =>
        member.store.select({ ...selection, onLarge, defersOnLarge }, done, call),
      (error, page) => {
        if (error !== null) retryOrFail(reader, operation, call, error);
        else answer(call, () => rangeParts(header, page!, page!.more), page!.release);
      },
    );
    return;
  }
  member.store.range(
    rangeOptions(operation, maxBytes, throttle),
    (error, result) => {
      if (error !== null) retryOrFail(reader, operation, call, error);
      else answerRange(reader, operation, result!, call);
    },
    call,
  );
}

/** If a snapshot has replaced the store meanwhile, reads the newer state instead. */
function retryOrFail(reader: Reader, operation: RangeOperation, call: UnaryCall, error: Error): void {
  if (error instanceof StoreReplacedError) readRange(reader, operation, call);
  else fail(call, error);
}

function answerRange(reader: Reader, operation: RangeOperation, result: RangeResult, call: UnaryCall): void {
  const { header, responses, values } = reader;
  const { records } = result;
  const isOneValue = records.length === 1 && !operation.keysOnly;
  const joined = isOneValue ? values.join(records[0]!) : null;
  // A read of the past has made its own copy by now.
  if (joined !== null) records[0]!.release?.();
  if (joined === null && fitsOneBatch(records)) {
    call.reply(encodeRangeResponse(header, shapeRange(operation, result)));
    return;
  }
  // A later state is as linearizable as the one that was confirmed.
  const readAgain = (): void => readRange(reader, operation, call);
  if (joined === null && !admitValue({ ...reader, call }, operation, result, readAgain)) return;
  if (isOneValue) {
    const { record, release } = joined ?? values.offer(records[0]!);
    answerInSlices(responses, call, largeRange(header, operation, { ...result, records: [record] }), release);
  } else answerInSlices(responses, call, largeRange(header, operation, result), releaseLarge(records));
}

function* largeRange(header: ResponseHeader, operation: RangeOperation, result: RangeResult) {
  return yield* encodeRangeParts(header, yield* shapeRangeInSteps(operation, result));
}

function answerInSlices(
  responses: WorkQueue,
  call: UnaryCall,
  steps: Steps<Uint8Array[]>,
  onSent?: () => void,
): void {
  const check = (): void => {
    if (call.cancelled) throw new DomainError('REQUEST_CANCELED');
  };
  responses.run(
    steps,
    (error, parts) => (error === null ? answer(call, () => parts!, onSent) : fail(call, error)),
    check,
  );
}
