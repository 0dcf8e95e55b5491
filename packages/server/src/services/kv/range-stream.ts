/**
 * KV.RangeStream: a range in chunks, so that neither side holds all of it (sem-036..038).
 *
 * All chunks are read at the revision of the first, each once the previous one has been sent. Their key count
 * adapts towards `--max-request-bytes`. Only the last has the header, `more` and `count`, so merging the
 * chunks gives the response of a plain Range.
 */

import type { StreamCall, StreamHandler } from '@quorate/grpc-server';
import { ReadTooLargeError, successor } from '@quorate/mvcc';
import { sizeDelimited } from '@quorate/proto';
import type { WorkQueue } from '@quorate/runtime';
import type { RangeOperation } from '../../apply/operations.ts';
import type { RangeOutcome } from '../../apply/results.ts';
import type { ServedMember } from '../../member/views.ts';
import { NO_ROOM, Room } from '../answers.ts';
import { confirmReadFor } from '../confirm-read.ts';
import { checkCall } from '../guard.ts';
import type { ResponseHeader } from '../header.ts';
import { failStream, IGNORE, singleRequest, writeParts } from '../streams.ts';
import { type AnswerContext, readOutcome } from './read-outcome.ts';
import { decodeRangeRequest } from './requests.ts';
import { rangeStreamParts } from './responses.ts';
import { checkRangeStream } from './validate.ts';

const FIRST_CHUNK_KEYS = 10;

export function rangeStreamMethod(
  member: ServedMember,
  header: ResponseHeader,
  pacing: Pick<AnswerContext, 'scans' | 'answers'>,
  chunks: WorkQueue,
): StreamHandler {
  return {
    kind: 'stream',
    open(call) {
      const refusal = checkCall(call, member);
      if (refusal !== null) {
        failStream(call, refusal);
        return IGNORE;
      }
      const decode = (bytes: Uint8Array) => [decodeRangeRequest(bytes), bytes.length] as const;
      return singleRequest(call, decode, ([range, encodedBytes]) => {
        const start = (error: Error | null): void => {
          if (error !== null) failStream(call, error);
          else streamRange(member, header, { member, ...pacing, call }, chunks, range, call);
        };
        const problem = checkRangeStream(range);
        if (problem !== null) failStream(call, problem);
        else if (range.serializable && member.isStale) failStream(call, 'MEMBER_JOINING');
        else if (range.serializable) start(null);
        else confirmReadFor(member, call, encodedBytes, start);
      });
    },
  };
}

function streamRange(
  member: ServedMember,
  header: ResponseHeader,
  reading: Omit<AnswerContext, 'room'>,
  chunks: WorkQueue,
  range: RangeOperation,
  call: StreamCall,
): void {
  let chunkKeys = FIRST_CHUNK_KEYS;
  let keysLeft = range.limit > 0 ? range.limit : Number.MAX_SAFE_INTEGER;
  /** The first read fixes the revision and the count for the whole stream. */
  let first: Pick<RangeOutcome, 'count' | 'revision'> | null = null;

  /** Where the chunk that is being read begins. */
  let chunkKey = range.key;
  const room = new Room(reading.answers, call, () => readChunk(chunkKey));
  const context = { ...reading, room };

  function readChunk(key: Uint8Array): void {
    chunkKey = key;
    if (call.cancelled || member.ended) {
      room.release();
      if (!call.cancelled) failStream(call, 'SERVER_STOPPED');
      return;
    }
    const limit = Math.min(chunkKeys, keysLeft);
    const revision = range.revision > 0 ? range.revision : (first?.revision ?? 0);
    readOutcome(context, { ...range, key, revision, limit }, null, (error, chunk) => {
      if (error === NO_ROOM) return;
      room.release();
      if (call.cancelled) return;
      if (error instanceof ReadTooLargeError && limit > 1) {
        // Large values have followed small ones.
        chunkKeys = 1;
        readChunk(key);
      } else if (error !== null) failStream(call, error);
      else sendChunk(chunk!);
    });
  }

  function sendChunk(chunk: RangeOutcome): void {
    first ??= { count: chunk.count, revision: chunk.revision };
    // There is no page for a single key or a count.
    const { page } = chunk;
    if (page === undefined || !('lastKey' in page) || page.lastKey === null || page.records === keysLeft) {
      writeParts(call, rangeStreamParts(header, { ...chunk, ...first }), page?.release);
      call.end();
      return;
    }
    keysLeft -= page.records;
    const bytes = sizeDelimited(page.bytes);
    const targetBytes = member.limits.maxRequestBytes;
    if (bytes < targetBytes / 2) chunkKeys *= 2;
    else if (bytes > targetBytes * 2) chunkKeys = Math.max(1, Math.floor(chunkKeys / 2));
    const nextKey = successor(page.lastKey);
    const goOn = (): void => chunks.add(() => readChunk(nextKey));
    if (writeParts(call, rangeStreamParts(null, { ...chunk, more: false, count: 0 }), page.release)) goOn();
    else call.onDrain(goOn);
  }

  readChunk(range.key);
}
