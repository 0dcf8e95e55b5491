/**
 * The chunk format for sending a snapshot, specified in SNAPSHOT-FORMAT.md.
 *
 *   "QSI" 01   sequence 4   kind 1   payload length 4   CRC-32C 4   payload
 *
 * The checksum detects corruption before a chunk is used, and the sequence number detects lost, repeated or
 * reordered chunks. The end chunk detects a stream that was truncated or mixed with another.
 */
import { crcOver } from '../format/crc.ts';
import { readMain, readUint32, writeUint32, writeUint64 } from '../format/revision.ts';
import type { SnapshotInfo } from '../snapshot-types.ts';

export const CHUNK_HEADER_BYTES = 17;
const MAGIC = [0x51, 0x53, 0x49, 0x01] as const;
const CRC_AT = 13;

export const CHUNK_BEGIN = 1;
export const CHUNK_META = 2;
export const CHUNK_RECORDS = 3;
export const CHUNK_END = 4;

/** A snapshot chunk is damaged, malformed or out of order. */
export class CorruptSnapshotError extends Error {
  override readonly name = 'CorruptSnapshotError';
  readonly code = 'CORRUPT_SNAPSHOT';
}

/** Fills in the header of a chunk whose payload is already in place. */
export function sealChunk(chunk: Uint8Array, sequence: number, kind: number): void {
  chunk.set(MAGIC, 0);
  writeUint32(chunk, 4, sequence);
  chunk[8] = kind;
  writeUint32(chunk, 9, chunk.length - CHUNK_HEADER_BYTES);
  writeUint32(chunk, CRC_AT, chunkCrc(chunk));
}

function chunkCrc(chunk: Uint8Array): number {
  return crcOver(crcOver(0, chunk.subarray(0, CRC_AT)), chunk.subarray(CHUNK_HEADER_BYTES));
}

/** @returns kind and payload @throws CorruptSnapshotError */
export function openChunk(chunk: Uint8Array, sequence: number): { kind: number; payload: Uint8Array } {
  if (chunk.length < CHUNK_HEADER_BYTES) throw damaged(sequence, 'it is cut short');
  for (let i = 0; i < MAGIC.length; i++) {
    if (chunk[i] !== MAGIC[i])
      throw damaged(sequence, 'it is no chunk of a snapshot that this version reads');
  }
  if (readUint32(chunk, 9) !== chunk.length - CHUNK_HEADER_BYTES)
    throw damaged(sequence, 'its length is wrong');
  if (readUint32(chunk, CRC_AT) !== chunkCrc(chunk)) throw damaged(sequence, 'its checksum is wrong');
  const found = readUint32(chunk, 4);
  if (found !== sequence) throw damaged(sequence, `chunk ${found} came in its place`);
  return { kind: chunk[8]!, payload: chunk.subarray(CHUNK_HEADER_BYTES) };
}

export function damaged(sequence: number, why: string): CorruptSnapshotError {
  return new CorruptSnapshotError(`damaged snapshot: chunk ${sequence}: ${why}`);
}

/** The begin chunk: index, term, revision and compact revision plus one (it may be -1), 8 bytes each. */
export function writeInfo(info: SnapshotInfo): Uint8Array {
  const chunk = new Uint8Array(CHUNK_HEADER_BYTES + 32);
  writeUint64(chunk, CHUNK_HEADER_BYTES, info.appliedIndex);
  writeUint64(chunk, CHUNK_HEADER_BYTES + 8, info.appliedTerm);
  writeUint64(chunk, CHUNK_HEADER_BYTES + 16, info.revision);
  writeUint64(chunk, CHUNK_HEADER_BYTES + 24, info.compactRevision + 1);
  return chunk;
}

export function readInfo(payload: Uint8Array): SnapshotInfo | null {
  if (payload.length !== 32) return null;
  return {
    appliedIndex: readMain(payload, 0),
    appliedTerm: readMain(payload, 8),
    revision: readMain(payload, 16),
    compactRevision: readMain(payload, 24) - 1,
  };
}

/** The end chunk: row and record counts, 8 bytes each, and the CRC-32C of all earlier chunks. */
export interface SnapshotTotals {
  readonly rows: number;
  readonly records: number;
  readonly crc: number;
}

export function writeEnd(end: SnapshotTotals): Uint8Array {
  const chunk = new Uint8Array(CHUNK_HEADER_BYTES + 20);
  writeUint64(chunk, CHUNK_HEADER_BYTES, end.rows);
  writeUint64(chunk, CHUNK_HEADER_BYTES + 8, end.records);
  writeUint32(chunk, CHUNK_HEADER_BYTES + 16, end.crc);
  return chunk;
}

export function readEnd(payload: Uint8Array): SnapshotTotals | null {
  if (payload.length !== 20) return null;
  return { rows: readMain(payload, 0), records: readMain(payload, 8), crc: readUint32(payload, 16) };
}
