/**
 * The KV service: Range, RangeStream, Put, DeleteRange, Txn, Compact.
 *
 * A request is decoded (`requests.ts`) and validated (`validate.ts`). A write is proposed and answered from
 * its outcome (`responses.ts`). A read, including a read-only txn (sem-069), waits for `confirmRead` unless
 * it is serializable (sem-034), and then for its turn (`../read-context.ts`).
 * Large ranges are sorted and encoded in time slices.
 */

import type { UnaryCall } from '@quorate/grpc-server';
import { type RangePage, type RangeResult, type Steps, StoreReplacedError } from '@quorate/mvcc';
import { services } from '@quorate/proto';
import { SMALL_BYTES, WorkQueue } from '@quorate/runtime';
import type {
  CompactOperation,
  DeleteRangeOperation,
  Operation,
  PutOperation,
  RangeOperation,
  TxnOperation,
  TxnStep,
} from '../../apply/operations.ts';
import {
  COPIES_OF_RECORDS,
  isPage,
  rangeOptions,
  rangePageOptions,
  shapeRange,
  shapeRangeInSteps,
} from '../../apply/range.ts';
import type { DeleteRangeOutcome, KvOutcome, Outcome, PutOutcome, TxnOutcome } from '../../apply/results.ts';
import { DomainError } from '../../errors.ts';
import type { ServedMember } from '../../member/views.ts';
import { Answers, NO_ROOM, Room } from '../answers.ts';
import { ownerOf } from '../auth/authorized-call.ts';
import { confirmReadFor } from '../confirm-read.ts';
import type { ResponseHeader } from '../header.ts';
import { fail, proposeFor, type Route, refuse, replyParts, unaryMethod } from '../unary.ts';
import { withAnswerLimit } from './answer-size.ts';
import { proposeFairly } from './large-writes.ts';
import { rangeStreamMethod } from './range-stream.ts';
import { isReadOnly, isSerializable, readTxn } from './read-txn.ts';
import {
  decodeCompactionRequest,
  decodeDeleteRangeRequest,
  decodePutRequest,
  decodeRangeRequest,
  decodeTxnRequest,
} from './requests.ts';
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
import { ResultSizes, withOwnBytes } from './result-size.ts';
import { SharedValues } from './shared-values.ts';
import { checkDeleteRange, checkPut, checkRange, checkTxn } from './validate.ts';
import { checkWriteSize } from './write-size.ts';

const KV = services['etcdserverpb.KV'];

type Respond<Kind> = (call: UnaryCall, outcome: Extract<Outcome, { kind: Kind }>, room?: Room) => void;

interface Reader {
  readonly member: ServedMember;
  readonly header: ResponseHeader;
  readonly responses: WorkQueue;
  readonly scans: WorkQueue;
  readonly answers: Answers;
  readonly values: SharedValues;
}

export function kvHandlers(member: ServedMember, header: ResponseHeader): Route[] {
  const { limits, env } = member;
  const responses = new WorkQueue(env, 'scans');
  const scans = new WorkQueue(env, 'reads');
  // Each may wait for the disk, and they lack the slices of `confirmRead`. They still overtake lists.
  const localGets = new WorkQueue(env, 'reads');
  const answers = new Answers(member);
  const resultSizes = new ResultSizes(member.store);
  const reader: Reader = { member, header, responses, scans, answers, values: new SharedValues(env) };

  function propose<Kind extends Outcome['kind']>(
    operation: Operation,
    encodedBytes: number,
    call: UnaryCall,
    kind: Kind,
    respond: Respond<Kind>,
    room?: Room,
  ): void {
    proposeFairly(member, call, operation, encodedBytes, (error, outcome) => {
      if (error !== null) failIn(room, call, error);
      else if (outcome?.kind !== kind) throw new Error('an operation gave an outcome of another kind');
      else respond(call, outcome as Extract<Outcome, { kind: Kind }>, room);
    });
  }

  /** Proposes a write that may be too large, or may have to wait for room for the records that it returns. */
  function proposeSized<Write extends PutOperation | DeleteRangeOperation | TxnOperation>(
    given: Write,
    encodedBytes: number,
    call: UnaryCall,
    respond: Respond<Write['kind']>,
  ): void {
    let operation: Operation & TxnStep = given;
    let resultBytes: number;
    try {
      if (given.kind !== 'put') {
        checkWriteSize(member.store, given, limits);
        operation = withAnswerLimit(member, given);
      }
      resultBytes = resultSizes.expectedBytes(operation);
    } catch (error) {
      fail(call, error as Error);
      return;
    }
    if (resultBytes < SMALL_BYTES) {
      propose(operation, encodedBytes, call, given.kind, respond);
      return;
    }
    const retry = (error: Error | null): void => {
      if (error !== null) failIn(room, call, error);
      else if (call.cancelled) failIn(room, call, new DomainError('REQUEST_CANCELED'));
      else propose(operation, encodedBytes, call, given.kind, respond, room);
    };
    const room = new Room(answers, call, retry, { account: 'write_results', requestBytes: encodedBytes });
    if (room.claim(resultBytes)) propose(operation, encodedBytes, call, given.kind, respond, room);
    else operation = withOwnBytes(operation);
  }

  function answerPut(call: UnaryCall, outcome: PutOutcome, room?: Room): void {
    if (room === undefined && isBarePut(outcome)) call.reply(encodePutResponse(header, outcome));
    else answerOutcome(reader, call, outcome, encodePutResponse, room);
  }

  function answerDelete(call: UnaryCall, outcome: DeleteRangeOutcome, room?: Room): void {
    answerOutcome(reader, call, outcome, encodeDeleteRangeResponse, room);
  }

  function answerTxn(call: UnaryCall, outcome: TxnOutcome, room?: Room): void {
    if (room === undefined && outcome.responses.every(isBarePut))
      call.reply(encodeTxnResponse(header, outcome));
    else answerOutcome(reader, call, outcome, encodeTxnResponse, room);
  }

  function range(operation: RangeOperation, call: UnaryCall, encodedBytes: number): void {
    const refusal = checkRange(operation);
    if (refusal !== null) refuse(call, refusal);
    else if (operation.serializable && member.isStale) refuse(call, 'MEMBER_JOINING');
    else if (operation.serializable) {
      const queue = operation.rangeEnd.length === 0 ? localGets : scans;
      queue.admit(() => readRange(reader, operation, call), ownerOf(call));
    } else {
      confirmReadFor(member, call, encodedBytes, (error) => {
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
    else proposeSized(operation, encodedBytes, call, answerTxn);
  }

  function readOnlyTxn(operation: TxnOperation, call: UnaryCall, encodedBytes: number): void {
    const read = (problem: Error | null): void => {
      if (problem !== null) fail(call, problem);
      else {
        readTxn({ member, scans, answers, room, call }, operation, (error, outcome) => {
          if (error === null) answerTxn(call, outcome!, room);
          else if (error !== NO_ROOM) failIn(room, call, error);
        });
      }
    };
    const room = new Room(answers, call, read, { requestBytes: encodedBytes });
    const isLocal = isSerializable(operation);
    if (isLocal && member.isStale) refuse(call, 'MEMBER_JOINING');
    else if (isLocal) read(null);
    else confirmReadFor(member, call, encodedBytes, read);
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
    [KV.RangeStream.path, rangeStreamMethod(member, header, { scans, answers }, responses)],
    [
      KV.Put.path,
      unaryMethod(member, decodePutRequest, (operation, call, encodedBytes) => {
        const refusal = checkPut(operation);
        if (refusal !== null) refuse(call, refusal);
        else if (operation.prevKv) proposeSized(operation, encodedBytes, call, answerPut);
        else propose(operation, encodedBytes, call, 'put', answerPut);
      }),
    ],
    [
      KV.DeleteRange.path,
      unaryMethod(member, decodeDeleteRangeRequest, (operation, call, encodedBytes) => {
        const refusal = checkDeleteRange(operation);
        if (refusal !== null) refuse(call, refusal);
        else proposeSized(operation, encodedBytes, call, answerDelete);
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
  room?: Room,
): void {
  const release = releaseOutcome(outcome);
  if (isBestInParts(outcome))
    answerInSlices(responses, call, encodeOutcomeParts(header, outcome), release, room);
  else {
    answer(call, () => encode(header, outcome));
    release?.();
    room?.release();
  }
}

function failIn(room: Room | undefined, call: UnaryCall, error: Error): void {
  room?.release();
  fail(call, error);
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
  else reader.scans.admit(() => readRange(reader, operation, call), ownerOf(call));
}

/**
 * Answers from the local store.
 * @param granted is given if the read has waited for memory
 */
function readRange(reader: Reader, operation: RangeOperation, call: UnaryCall, granted?: Room): void {
  const { member } = reader;
  if (call.cancelled || member.ended)
    failIn(granted, call, new DomainError(call.cancelled ? 'REQUEST_CANCELED' : 'SERVER_STOPPED'));
  else if (operation.rangeEnd.length > 0)
    readList(reader, operation, call, granted ?? roomOf(reader, operation, call));
  else {
    member.store.range(
      rangeOptions(operation),
      (error, result) => {
        if (error !== null) retryOrFail(reader, operation, call, error, granted);
        else answerRange(reader, operation, result!, call, granted);
      },
      call,
    );
  }
}

function roomOf(reader: Reader, operation: RangeOperation, call: UnaryCall): Room {
  const retry = (error: Error | null): void => {
    if (error !== null) fail(call, error);
    else reader.scans.admit(() => readRange(reader, operation, call, room), ownerOf(call));
  };
  const requestBytes = operation.key.length + operation.rangeEnd.length;
  const room = new Room(reader.answers, call, retry, { requestBytes });
  return room;
}

function readList(reader: Reader, operation: RangeOperation, call: UnaryCall, room: Room): void {
  const { member, header, answers } = reader;
  const { store, limits } = member;
  // With nothing to wait for, its size matters only if it runs on beside others. Guessing it takes time.
  const growth = { onLarge: room.onLarge, defersOnLarge: answers.isClear(call) };
  const onPage = (error: Error | null, page: RangePage | null): void => {
    if (page === null) {
      retryOrFail(reader, operation, call, error!, room);
      return;
    }
    answer(call, () => rangeParts(header, page, page.count > page.records), page.release);
    room.release();
  };
  if (isPage(operation)) {
    store.rangePage(rangePageOptions(operation, limits.maxCallBytes, growth), onPage, call);
    return;
  }
  const maxBytes = Math.floor(limits.maxCallBytes / COPIES_OF_RECORDS);
  const onResult = (error: Error | null, result: RangeResult | null): void => {
    if (error !== null) retryOrFail(reader, operation, call, error, room);
    else answerRange(reader, operation, result!, call, room);
  };
  store.range(rangeOptions(operation, maxBytes, growth), onResult, call);
}

/** If a snapshot has replaced the store meanwhile, reads the newer state instead. */
function retryOrFail(
  reader: Reader,
  operation: RangeOperation,
  call: UnaryCall,
  error: Error,
  room?: Room,
): void {
  if (error instanceof StoreReplacedError) readRange(reader, operation, call, room);
  else if (error !== NO_ROOM) failIn(room, call, error);
}

function answerRange(
  reader: Reader,
  operation: RangeOperation,
  result: RangeResult,
  call: UnaryCall,
  granted?: Room,
): void {
  const { header, responses, values, answers } = reader;
  const { records } = result;
  const isOneValue = records.length === 1 && !operation.keysOnly;
  const joined = isOneValue ? values.join(records[0]!) : null;
  // A read of the past has made its own copy by now.
  if (joined !== null) records[0]!.release?.();
  // Only loading a value tells its size. One that is shared takes no further memory.
  const bytes = isOneValue && joined === null ? records[0]!.encoded.length : 0;
  const mustClaim = bytes >= SMALL_BYTES && !answers.isClear(call);
  const room = granted ?? (mustClaim ? roomOf(reader, operation, call) : undefined);
  if (mustClaim && !room!.claim(bytes)) records[0]!.release?.();
  else if (joined === null && fitsOneBatch(records)) {
    call.reply(encodeRangeResponse(header, shapeRange(operation, result)));
    room?.release();
  } else if (isOneValue) {
    const { record, release } = joined ?? values.offer(records[0]!);
    answerInSlices(
      responses,
      call,
      largeRange(header, operation, { ...result, records: [record] }),
      release,
      room,
    );
  } else answerInSlices(responses, call, largeRange(header, operation, result), releaseLarge(records), room);
}

function* largeRange(header: ResponseHeader, operation: RangeOperation, result: RangeResult) {
  return yield* encodeRangeParts(header, yield* shapeRangeInSteps(operation, result));
}

function answerInSlices(
  responses: WorkQueue,
  call: UnaryCall,
  steps: Steps<Uint8Array[]>,
  onSent: (() => void) | undefined,
  room: Room | undefined,
): void {
  const check = (): void => {
    if (call.cancelled) throw new DomainError('REQUEST_CANCELED');
  };
  responses.run(
    steps,
    (error, parts) => {
      if (error === null) answer(call, () => parts!, onSent);
      else fail(call, error);
      room?.release();
    },
    check,
    ownerOf(call),
  );
}
