/** When to take a snapshot, and which files to delete or merge. Pure functions of a stream's listing. */
import type { BackupPolicy } from '../config/backup.ts';
import { chainFrom, type Segment, type Snapshot, type Stream, totalBytes } from './catalog.ts';
import type { Stretch } from './older-log.ts';

/** The log that a restore has to replay: this much, or more for a large store. */
const REPLAY_BYTES = 1024 ** 3;
/** Spreads the cost of a snapshot over enough writes. */
const LOG_BYTES_PER_SNAPSHOT_BYTE = 8;
/** History is deleted a snapshot at a time, so a size limit needs several of them. */
const SNAPSHOTS_PER_SIZE_LIMIT = 4;
const SMALL_SEGMENT_BYTES = 256 * 1024;
const MERGED_SEGMENT_BYTES = 4 * 1024 * 1024;
const MIN_MERGED_SEGMENTS = 8;

/** Bytes of log after which a snapshot is taken ahead of its interval. */
export function logBytesPerSnapshot({ retentionBytes }: BackupPolicy, snapshotBytes = 0): number {
  const affordable = Math.max(REPLAY_BYTES, LOG_BYTES_PER_SNAPSHOT_BYTE * snapshotBytes);
  return Math.max(snapshotBytes, Math.min(affordable, retentionBytes / SNAPSHOTS_PER_SIZE_LIMIT));
}

/** @param index the entry that the log had been shipped up to when the listing began */
export function needsSnapshot(stream: Stream, index: number, policy: BackupPolicy, nowMs: number): boolean {
  const newest = stream.snapshots.at(-1);
  if (!newest?.hasAllParts) return true;
  const { segments, end } = chainFrom(stream, newest);
  if (end.index < index) return true;
  if (segments.length === 0) return false;
  // The absolute value keeps snapshots coming after the clock was set back.
  if (Math.abs(nowMs - newest.timeMs) >= policy.snapshotIntervalMs) return true;
  return totalBytes(segments) > logBytesPerSnapshot(policy, newest.bytes);
}

/**
 * The snapshot before which everything may be deleted: the newest, at the latest. Null if none is complete.
 * @param older the log that is not in `stream`
 * @param newestAgeMs the age of the newest snapshot, by a monotonic clock
 */
export function oldestToKeep(
  { snapshots, segments }: Stream,
  older: readonly Stretch[],
  policy: BackupPolicy,
  newestAgeMs: number,
): Snapshot | null {
  // The sort is stable, so the log that ends at a snapshot counts as older than it, as does a snapshot
  // that it has replaced.
  const newestFirst = [...snapshots.toReversed(), ...older, ...segments].sort((a, b) => b.index - a.index);
  let oldest: Snapshot | null = null;
  let ageMs = newestAgeMs;
  let bytes = 0;
  for (const file of newestFirst) {
    bytes += file.bytes;
    if (!('hasAllParts' in file) || !file.hasAllParts) continue;
    if (oldest !== null) {
      if (ageMs >= policy.retentionMs || bytes > policy.retentionBytes) break;
      // The wall clock that stamped them may have jumped either way, so a step counts as one interval at
      // most.
      ageMs += Math.min(Math.max(oldest.timeMs - file.timeMs, 0), policy.snapshotIntervalMs);
    }
    oldest = file;
  }
  return oldest;
}

/**
 * The paths to delete, in an order that leaves a valid stream after each step. The last segment always stays,
 * because it tells a restarted member where to resume.
 */
export function expiredPaths(stream: Stream, oldestKept: Snapshot): string[] {
  const { snapshots, segments } = stream;
  const oldSnapshots = snapshots.slice(0, snapshots.indexOf(oldestKept));
  const oldSegments = segments.slice(0, -1).filter(({ index }) => index <= oldestKept.index);
  return [
    ...oldSnapshots.flatMap(({ path, partPaths }) => [path, ...partPaths]),
    ...[...oldSegments, ...stream.unused].map(({ path }) => path),
  ];
}

/** Runs of small adjacent segments. Without merging, a quiet cluster would leave a million files a week. */
export function mergeableRuns({ segments, snapshots }: Stream): Segment[][] {
  const runs: Segment[][] = [];
  let runBytes = 0;
  for (const segment of segments) {
    if (segment.bytes >= SMALL_SEGMENT_BYTES) continue;
    const last = runs.at(-1)?.at(-1);
    const continues =
      last?.index === segment.firstIndex - 1 &&
      runBytes < MERGED_SEGMENT_BYTES &&
      // Retention cuts at snapshots, so what lies before one must stay separate.
      !snapshots.some(({ index }) => index >= last.index && index < segment.index);
    if (continues) runs.at(-1)!.push(segment);
    else runs.push([segment]);
    runBytes = (continues ? runBytes : 0) + segment.bytes;
  }
  return runs.filter((run) => run.length >= MIN_MERGED_SEGMENTS);
}
