/**
 * Group commit: decides which queued batches share a frame, and so a write and a sync.
 *
 * A frame holds one marker, one run of consecutive entries and one hard state. A batch that has a marker or
 * replaces entries of the group therefore starts a new frame:
 *
 *   queued  [7..8] [9] [hard state] [9..12]   ->  frame 7..9 + hard state,  frame 9..12
 *
 * A group survives a crash as a whole or not at all, and is acknowledged as a whole.
 */

import type { Entry, HardState } from '@quorate/raft';
import { FLAG_HARD_STATE, FLAG_MARKER, FLAG_RESTART, FRAME_HEADER_BYTES } from '../format/frame.ts';
import { ENTRY_HEADER_BYTES, encodeEntries, HARD_STATE_BYTES, writeHardState } from '../format/frame-body.ts';

/** A validated append. */
export interface Batch {
  readonly entries: readonly Entry[];
  readonly hardState: HardState | null;
  readonly marker: Buffer | null;
  /** The marker restarts the log. */
  readonly restart: boolean;
  /** The log's end after this batch. */
  readonly lastIndex: number;
  readonly lastTerm: number;
}

/** The encoded size of a batch's marker and entries. */
export function batchBytes({ marker, entries }: Batch): number {
  let bytes = marker === null ? 0 : 4 + marker.length;
  for (const entry of entries) bytes += ENTRY_HEADER_BYTES + entry.data.length;
  return bytes;
}

/** Large enough to amortise a sync, small enough to stay in the CPU cache. */
export const MAX_GROUP_BYTES = 4 * 1024 * 1024;

export interface Group {
  /** Number of batches in it. */
  readonly batchCount: number;
  readonly flags: number;
  readonly firstIndex: number;
  readonly entryCount: number;
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly hardState: HardState | null;
  readonly marker: Buffer | null;
  readonly contentBytes: number;
}

/** The longest joinable run of `batches` from `start`. */
export function planGroup(batches: readonly Batch[], start: number): Group {
  let firstIndex = 0;
  let entryCount = 0;
  let hardState: HardState | null = null;
  let bytes = FRAME_HEADER_BYTES + HARD_STATE_BYTES;
  let end = start;
  for (; end < batches.length; end++) {
    const batch = batches[end]!;
    const first = batch.entries[0]?.index ?? 0;
    const size = batchBytes(batch);
    const follows = entryCount === 0 || first === 0 || first === firstIndex + entryCount;
    const fits = bytes + size <= MAX_GROUP_BYTES;
    if (end > start && (batch.marker !== null || !follows || !fits)) break;
    if (entryCount === 0) firstIndex = first;
    entryCount += batch.entries.length;
    hardState = batch.hardState ?? hardState;
    bytes += size;
  }
  const last = batches[end - 1]!;
  const { marker, restart } = batches[start]!;
  return {
    batchCount: end - start,
    flags:
      (marker === null ? 0 : FLAG_MARKER) |
      (hardState === null ? 0 : FLAG_HARD_STATE) |
      (restart ? FLAG_RESTART : 0),
    firstIndex,
    entryCount,
    lastIndex: last.lastIndex,
    lastTerm: last.lastTerm,
    hardState,
    marker,
    contentBytes: bytes - (hardState === null ? HARD_STATE_BYTES : 0),
  };
}

/**
 * Encodes the group's body into `target` after the frame header, in the order of `../format/frame-body.ts`.
 */
export function fillGroup(target: Buffer, group: Group, batches: readonly Batch[], start: number): void {
  let at = FRAME_HEADER_BYTES;
  if (group.marker !== null) {
    at = target.writeUInt32LE(group.marker.length, at);
    at += group.marker.copy(target, at);
  }
  if (group.hardState !== null) at = writeHardState(target, at, group.hardState);
  for (let i = start; i < start + group.batchCount; i++) at = encodeEntries(target, at, batches[i]!.entries);
}
