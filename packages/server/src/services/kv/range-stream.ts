/**
 * KV.RangeStream: a range in chunks, so that neither side holds all of it (sem-036..038).
 *
 * All chunks are read at the revision of the first, each once the previous one has been sent. Their key count
 * adapts towards `--max-request-bytes`. Only the last has the header, `more` and `count`, so merging the
 * chunks gives the response of a plain Range.
 */
import type { StreamCall, StreamHandler } from '@quorate/grpc-server';
import { type RangeResult, successor } from '@quorate/mvcc';
import type { RangeOperation } from '../../apply/operations.ts';
import { rangeOptions, shapeRange } from '../../apply/range.ts';
import type { Member } from '../../member/member.ts';
import { checkCall } from '../guard.ts';
import type { ResponseHeader } from '../header.ts';
import { failStream, IGNORE, singleRequest } from '../streams.ts';
import { decodeRangeRequest } from './requests.ts';
import { encodeRangeStreamResponse } from './responses.ts';
import { checkRangeStream } from './validate.ts';

const FIRST_CHUNK_KEYS = 10;

export function rangeStreamMethod(member: Member, header: ResponseHeader): StreamHandler {
  return {
    kind: 'stream',
    open(call) {
      const refusal = checkCall(call, member);
      if (refusal !== null) {
        failStream(call, refusal);
        return IGNORE;
      }
      return singleRequest(call, decodeRangeRequest, (range) => streamRange(member, header, range, call));
    },
  };
}

function streamRange(member: Member, header: ResponseHeader, range: RangeOperation, call: StreamCall): void {
  let chunkKeys = FIRST_CHUNK_KEYS;
  let keysLeft = range.limit > 0 ? range.limit : Number.MAX_SAFE_INTEGER;
  /** The first read fixes the revision and the count for the whole stream. */
  let first: RangeResult | null = null;

  function readChunk(key: Uint8Array): void {
    if (call.cancelled) return;
    if (member.ended) {
      failStream(call, 'SERVER_STOPPED');
      return;
    }
    const limit = Math.min(chunkKeys, keysLeft);
    const revision = range.revision > 0 ? range.revision : (first?.revision ?? 0);
    const chunk = { ...range, key, revision, limit };
    member.store.range(rangeOptions(chunk), (error, result) => {
      if (call.cancelled) return;
      if (error !== null) failStream(call, error);
      else sendChunk(chunk, result!);
    });
  }

  function sendChunk(chunk: RangeOperation, result: RangeResult): void {
    first ??= result;
    const outcome = shapeRange(chunk, { ...first, records: result.records });
    keysLeft -= outcome.records.length;
    if (!outcome.more || keysLeft === 0) {
      call.write(encodeRangeStreamResponse(header, outcome));
      call.end();
      return;
    }
    const message = encodeRangeStreamResponse(null, { ...outcome, more: false, count: 0 });
    const targetBytes = member.limits.maxRequestBytes;
    if (message.length < targetBytes / 2) chunkKeys *= 2;
    else if (message.length > targetBytes * 2) chunkKeys = Math.max(1, Math.floor(chunkKeys / 2));
    const nextKey = successor(outcome.records.at(-1)!.key);
    if (call.write(message)) member.env.afterPoll(() => readChunk(nextKey));
    else call.onDrain(() => readChunk(nextKey));
  }

  const start = (error: Error | null) => (error === null ? readChunk(range.key) : failStream(call, error));
  const refusal = checkRangeStream(range);
  if (refusal !== null) failStream(call, refusal);
  else if (range.serializable) start(null);
  else member.confirmRead(call.deadlineMs, start);
}
