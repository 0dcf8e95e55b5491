/** Encodes an open snapshot as chunks (`chunks.ts`): begin, meta rows, records, end. */

import type { WorkQueue } from '@quorate/runtime';
import { EMPTY, grown } from '../bytes.ts';
import type { Callback } from '../callbacks.ts';
import { crcOver } from '../format/crc.ts';
import { writeRevisionKey, writeUint32 } from '../format/revision.ts';
import type { SnapshotRecord, SnapshotSource } from '../snapshot-types.ts';
import {
  CHUNK_BEGIN,
  CHUNK_END,
  CHUNK_HEADER_BYTES,
  CHUNK_META,
  CHUNK_RECORDS,
  sealChunk,
  writeEnd,
  writeInfo,
} from './chunks.ts';
import { BLOCK_BYTES, type OpenSnapshot } from './open-snapshot.ts';

/** Per-record overhead in a chunk: flags, revision and length. */
export const RECORD_FRAME_BYTES = 17;
/** The flags of a record in a chunk. */
export const IS_TOMBSTONE = 1;
export const IS_ANNOTATED = 2;
/** Leaves room in a block for the record that crosses it. */
const FULL_BYTES = BLOCK_BYTES - (16 << 10);
/** A record waits for at most so many slices, or the receiver could take a sparse log for a stall. */
const MAX_CHUNK_SLICES = 8;

export function chunkSource(snapshot: OpenSnapshot, queue: WorkQueue): SnapshotSource {
  const chunks = encodeChunks(snapshot);
  // The stream cannot resume after an error, so every later call fails too.
  let failed: Error | null = null;
  const next = (done: Callback<Uint8Array>): void => {
    let chunk: Uint8Array | null = null;
    try {
      chunk = chunks.next().value ?? null;
    } catch (error) {
      failed = error as Error;
      snapshot.close();
    }
    if (chunk === EMPTY) queue.add(() => next(done));
    else done(failed, chunk);
  };
  return {
    info: snapshot.info,
    next: (done) => queue.add(() => next(done)),
    close: () => snapshot.close(),
  };
}

/** Yields `EMPTY` after a time slice that has not completed a chunk. */
function* encodeChunks(snapshot: OpenSnapshot): Generator<Uint8Array, undefined> {
  const totals = { rows: 0, records: 0, crc: 0 };
  let sequence = 0;
  const sealed = (chunk: Uint8Array, kind: number): Uint8Array => {
    snapshot.check();
    sealChunk(chunk, sequence++, kind);
    totals.crc = crcOver(totals.crc, chunk);
    return chunk;
  };
  yield sealed(writeInfo(snapshot.info), CHUNK_BEGIN);
  for (const block of snapshot.blocks) {
    totals.rows += block.rows;
    yield sealed(block.bytes.slice(), CHUNK_META);
  }
  for (;;) {
    const { chunk, records, hasEnded } = yield* packRecords(snapshot);
    totals.records += records;
    if (records > 0) yield sealed(chunk, CHUNK_RECORDS);
    else if (hasEnded) break;
    else yield EMPTY;
  }
  yield sealed(writeEnd(totals), CHUNK_END);
}

/** `{ flags 1, main 8, sub 4, length 4, [length 2, annotation], KeyValue }*`, after room for the header. */
function* packRecords(
  snapshot: OpenSnapshot,
): Generator<Uint8Array, { chunk: Uint8Array; records: number; hasEnded: boolean }> {
  let chunk = new Uint8Array(BLOCK_BYTES);
  let records = 0;
  let end = CHUNK_HEADER_BYTES;
  const pack = ({ main, sub, tombstone, encoded, annotation }: SnapshotRecord): void => {
    const at = end;
    const length = (annotation ? 2 + annotation.length : 0) + encoded.length;
    end += RECORD_FRAME_BYTES + length;
    if (end > chunk.length) chunk = grown(chunk, end + BLOCK_BYTES);
    chunk[at] = (tombstone ? IS_TOMBSTONE : 0) | (annotation ? IS_ANNOTATED : 0);
    writeRevisionKey(chunk, at + 1, main, sub);
    writeUint32(chunk, at + 13, length);
    if (annotation) {
      chunk[at + RECORD_FRAME_BYTES] = annotation.length >>> 8;
      chunk[at + RECORD_FRAME_BYTES + 1] = annotation.length;
      chunk.set(annotation, at + RECORD_FRAME_BYTES + 2);
    }
    chunk.set(encoded, end - encoded.length);
    records++;
  };
  for (let slices = 1; ; slices++) {
    const hasEnded = snapshot.visitRecords(FULL_BYTES - end, pack);
    if (hasEnded || end >= FULL_BYTES || slices === MAX_CHUNK_SLICES)
      return { chunk: new Uint8Array(chunk.buffer.transfer(end)), records, hasEnded };
    yield EMPTY;
  }
}
