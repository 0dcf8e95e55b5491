/** Looks for a text in the next keys of a range. It lists them first, and reads one value at a time. */

import { keyAfter, matcherOf } from '@quorate/client/internal';
import type { UnaryCall } from '@quorate/grpc-server';
import { type Callback, type RangeResult, ReadTooLargeError } from '@quorate/mvcc';
import type { ErrorCode, Init, SearchMatch, SearchRequest, SearchResponse } from '@quorate/proto';
import { type Steps, WorkQueue } from '@quorate/runtime';
import { DomainError } from '../../errors.ts';
import type { ServedMember } from '../../member/views.ts';
import { ownerOf } from '../auth/authorized-call.ts';
import type { ResponseHeader } from '../header.ts';
import { bounded } from './bounds.ts';

/** The memory of one call's keys. Where they are long, it takes fewer. */
export const SEARCH_BYTES: number = 2 << 20;
const MAX_KEYS = 4_096;
/** A call ends once it has read so many bytes of values. */
const MAX_SCANNED_BYTES = 16 << 20;
/** Up to this length, V8 finds a text in linear time. */
const MAX_TEXT_LENGTH = 250;
const NO_VALUE = new Uint8Array(0);

type Done = Callback<Init<SearchResponse>>;

export function checkSearch({ key, text }: SearchRequest): ErrorCode | null {
  if (key.length === 0) return 'EMPTY_KEY';
  return text.length > MAX_TEXT_LENGTH ? 'TEXT_TOO_LONG' : null;
}

export function searcher(
  member: ServedMember,
  header: ResponseHeader,
): (request: SearchRequest, call: UnaryCall, done: Done) => void {
  const scans = new WorkQueue(member.env, 'scans');

  function* search(
    request: SearchRequest,
    { records, count, revision }: RangeResult,
  ): Steps<Init<SearchResponse>> {
    const excerptOf = matcherOf(request.text, request.matchCase);
    const limit = bounded(request.limit, 100);
    const { store } = member;
    const matches: Init<SearchMatch>[] = [];
    let [scanned, bytes] = [0, 0];
    while (scanned < records.length && matches.length < limit && bytes < MAX_SCANNED_BYTES) {
      const listed = records[scanned++]!;
      const { key } = listed;
      const readAt =
        request.revision > 0n ? Number(request.revision) : Math.max(revision, store.compactRevision);
      // A search of the present goes on after a compaction. The key may be gone by then.
      const value = request.keysOnly ? NO_VALUE : (store.getAt(key, readAt)?.value ?? NO_VALUE);
      bytes += value.length;
      const excerpt = excerptOf({ key, value });
      if (excerpt !== null) matches.push({ kv: listed.encoded, excerpt });
      yield;
    }
    const remaining = count - scanned;
    const nextKey = remaining > 0 ? keyAfter(records[scanned - 1]!.key) : undefined;
    return { header: header.encode(revision), matches, nextKey, scanned, remaining };
  }

  function list(request: SearchRequest, limit: number, call: UnaryCall, done: Done): void {
    const { key, rangeEnd, revision } = request;
    const range = { key, end: rangeEnd.length === 0 ? null : rangeEnd, revision: Number(revision) };
    const check = (): void => {
      if (member.ended || call.cancelled)
        throw new DomainError(member.ended ? 'SERVER_STOPPED' : 'REQUEST_CANCELED');
    };
    member.store.range(
      { ...range, limit, keysOnly: true, maxBytes: limit > 1 ? SEARCH_BYTES : undefined },
      (error, keys) => {
        if (error instanceof ReadTooLargeError) list(request, Math.ceil(limit / 8), call, done);
        else if (keys === null) done(error, null);
        else scans.run(search(request, keys), done, check, ownerOf(call));
      },
      call,
    );
  }

  return (request, call, done) => list(request, MAX_KEYS, call, done);
}
