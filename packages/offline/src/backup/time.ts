/**
 * Finds the place in the log that a time stands for.
 *
 * An entry's time is the one that it carries, which is the same on all members and is what `history` shows.
 * The times in file names say when one member applied the entry, which may be days later, so they only tell
 * where to begin the search. Entries from releases before stamps have nothing better.
 */
import { EntryType } from '@quorate/raft';
import {
  BackupFileError,
  type BackupStorage,
  readSegment,
  type Segment,
  type Stream,
  timeOfEntry,
} from '@quorate/server/internal';

/** Members stamp entries by their own clocks, so a smaller step back is no sign of a clock that was set. */
const MAX_DISORDER_MS = 1_000;

export interface Place {
  /** The last entry that is known to be from that time or before, or -1. */
  readonly index: number;
  /** The first entry that is known to be later, or infinity. */
  readonly laterIndex: number;
}

interface DatedEntry {
  readonly index: number;
  /** Null for an entry that changes nothing which is restored. */
  readonly timeMs: number | null;
  /** Without a stamp, the time is when the member applied it, and the entry may be much older. */
  readonly isStamped: boolean;
}

/** Goes by the stream that reaches furthest, since others may have gaps. @throws BackupFileError */
export async function placeOfTime(
  storage: BackupStorage,
  streams: readonly Stream[],
  timeMs: number,
  warn: (message: string) => void,
): Promise<Place> {
  const failures: BackupFileError[] = [];
  const places: Place[] = [];
  for (const stream of streams) {
    try {
      places.push(await placeInStream(storage, stream, timeMs, warn));
    } catch (error) {
      if (!(error instanceof BackupFileError)) throw error;
      failures.push(error);
    }
  }
  const index = Math.max(-1, ...places.map((place) => place.index));
  if (index < 0 && failures[0] !== undefined) throw failures[0];
  for (const { message } of failures) warn(`${message}; using the times in the other streams`);
  return { index, laterIndex: Math.min(...places.map(({ laterIndex }) => laterIndex)) };
}

async function placeInStream(
  storage: BackupStorage,
  { name, segments, snapshots }: Stream,
  timeMs: number,
  warn: (message: string) => void,
): Promise<Place> {
  const isLater = (entry: DatedEntry): boolean => entry.timeMs !== null && entry.timeMs > timeMs;
  const named = segments.findIndex((segment) => segment.timeMs > timeMs);
  let at = named < 0 ? Math.max(0, segments.length - 1) : named;
  let entries = await datedEntries(storage, segments[at]);
  const beginsInTime = (): boolean => {
    const first = entries.find((entry) => entry.timeMs !== null);
    return first !== undefined && !isLater(first);
  };
  while (at > 0 && !beginsInTime()) entries = await datedEntries(storage, segments[--at]);

  let index = -1;
  let later: DatedEntry | undefined;
  for (; at < segments.length; entries = await datedEntries(storage, segments[++at])) {
    for (const entry of entries) {
      if (later?.isStamped) break;
      if (isLater(entry)) later = entry.isStamped ? entry : (later ?? entry);
      else if (entry.isStamped) [index, later] = [entry.index, undefined];
      else if (later === undefined && (entry.timeMs !== null || entry.index === index + 1))
        index = entry.index;
    }
    // A cluster's first entries have no stamps, and change no keys. Stamps after them are the better clue.
    const hasChangedKeys = segments[at]!.revision > (segments[at - 1]?.revision ?? 1);
    if (later?.isStamped || (later !== undefined && hasChangedKeys)) break;
  }

  const laterIndex = later?.index ?? Number.POSITIVE_INFINITY;
  const snapshot = snapshots.findLast((each) => each.timeMs <= timeMs && each.index < laterIndex);
  index = Math.max(index, snapshot?.index ?? -1);
  if (later === undefined || index < 0) return { index, laterIndex };
  const advice = 'check the result, or use --to-revision';
  if (!later.isStamped)
    warn(`${name} is from a release that noted only when a member applied a write: ${advice}`);
  const suspect = segments.slice(at + 1).findLast((segment) => segment.timeMs <= timeMs);
  const wasSetBackTo = Math.min(timeMs, later.timeMs! - MAX_DISORDER_MS);
  const rest = [...entries, ...(await datedEntries(storage, suspect))];
  if (rest.some((each) => each.index > laterIndex && each.timeMs !== null && each.timeMs <= wasSetBackTo))
    warn(`${name} has times out of order around the target, from a clock that was set back: ${advice}`);
  return { index, laterIndex };
}

async function datedEntries(storage: BackupStorage, segment: Segment | undefined): Promise<DatedEntry[]> {
  if (segment === undefined) return [];
  const { entries, marks } = await readSegment(storage, segment);
  let next = 0;
  return entries.map(({ index, type, data }) => {
    if (type !== EntryType.normal || data.length === 0) return { index, timeMs: null, isStamped: false };
    while (next < marks.length && marks[next]!.index < index) next++;
    const stamped = timeOfEntry(data);
    return { index, timeMs: stamped ?? marks[next]?.timeMs ?? null, isStamped: stamped !== null };
  });
}
