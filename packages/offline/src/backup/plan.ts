/** Turns "this revision" or "this time" into a place in the log, and finds the chains that lead there. */

import type { BackupStorage } from '@quorate/server/internal';
import {
  BackupFileError,
  beforeFork,
  type Chain,
  chainFrom,
  findFork,
  isSameEntry,
  readableEntries,
  readSegment,
  type Stream,
} from '@quorate/server/internal';
import { OfflineError } from '../errors.ts';
import { rangesOf } from './inspect.ts';

export type RestoreTarget =
  | { readonly kind: 'latest' }
  /** The last moment at which the store had this revision. */
  | { readonly kind: 'revision'; readonly revision: number }
  /** Everything applied up to and including this millisecond since 1970. */
  | { readonly kind: 'time'; readonly timeMs: number };

/** Replay stops before the first entry that would exceed either bound. */
export interface ReplayLimit {
  readonly index: number;
  readonly revision: number;
}

export interface RestorePlan {
  readonly limit: ReplayLimit;
  /** All lead to the same state. The one with the least to replay is first. */
  readonly chains: readonly Chain[];
}

const NO_LIMIT = Number.POSITIVE_INFINITY;
/** A stream that is behind another although it was written this much later may hold a different history. */
const MAX_FOLLOWER_DELAY_MS = 60_000;
/** A snapshot is dated once it is open, which may be after the entries that follow it. */
const MAX_SNAPSHOT_DELAY_MS = 10_000;

/**
 * @param ignoresForks whether to go past the point from which a stream had two writers
 * @throws OfflineError if the backup does not cover the target, BackupFileError
 */
export async function planRestore(
  storage: BackupStorage,
  streams: readonly Stream[],
  target: RestoreTarget,
  warn: (message: string) => void,
  ignoresForks: boolean,
): Promise<RestorePlan> {
  const found = await Promise.all(streams.map((stream) => findFork(storage, stream)));
  const consequence = ignoresForks
    ? 'the result may be either'
    : 'that stream ends before them, unless you give --skip-hash-check';
  for (const fork of found) if (fork !== null) warn(`${fork.description}, so ${consequence}`);
  const forks = ignoresForks ? [] : found;
  const agreed = streams.map((stream, at) => (forks[at] ? beforeFork(stream, forks[at]) : stream));
  await checkSingleHistory(storage, agreed);
  const plan = await planWithin(storage, agreed, target, warn);
  // What the latest state is, or that of a later time, depends on which history counts.
  const endsAtFork = agreed.some((stream, at) => forks[at] && endOf(stream).index === plan.limit.index);
  if (target.kind !== 'revision' && endsAtFork) throw notCovered(agreed);
  return plan;
}

async function planWithin(
  storage: BackupStorage,
  streams: readonly Stream[],
  target: RestoreTarget,
  warn: (message: string) => void,
): Promise<RestorePlan> {
  const all = streams
    .flatMap((stream) => stream.snapshots.map((snapshot) => chainFrom(stream, snapshot)))
    .sort((a, b) => b.snapshot.index - a.snapshot.index);
  const lastIndex = Math.max(...streams.map((stream) => endOf(stream).index));
  const furthest = (chains: readonly Chain[]): number => Math.max(-1, ...chains.map(({ end }) => end.index));
  let index = furthest(all);
  let revision = NO_LIMIT;
  if (target.kind === 'revision') {
    revision = target.revision;
    const covering = all.filter(
      ({ snapshot, end }) => snapshot.revision <= revision && revision <= end.revision,
    );
    const passing = covering.filter(({ end }) => end.revision > revision);
    if (passing.length > 0) return { limit: { index: NO_LIMIT, revision }, chains: passing };
    index = furthest(covering);
  } else if (target.kind === 'time') {
    index = await indexAt(storage, all, target.timeMs, warn);
    // If the next entry is in no chain, nobody knows whether it came before the target.
    const continues = all.some(({ snapshot, end }) => snapshot.index <= index && index < end.index);
    if (!continues && index < lastIndex) index = -1;
  } else if (index >= 0 && index < lastIndex) {
    const reached = all.find(({ end }) => end.index === index)!.end.revision;
    throw new OfflineError(
      'bad-source',
      `the latest state cannot be restored because files are missing: run "backup verify"; ` +
        `--to-revision ${reached} restores what precedes them`,
    );
  }
  const chains = all.filter(
    ({ snapshot, end }) => snapshot.index <= index && index <= end.index && snapshot.revision <= revision,
  );
  if (chains.length === 0) throw notCovered(streams);
  return { limit: { index, revision }, chains };
}

function endOf({ segments, snapshots }: Stream): { index: number; timeMs: number } {
  const ends = [...segments.slice(-1), ...snapshots.slice(-1), { index: 0, timeMs: 0 }];
  return ends.reduce((a, b) => (b.index > a.index ? b : a));
}

/** Log indexes can be compared between streams only if they come from the same life of the same cluster. */
async function checkSingleHistory(storage: BackupStorage, streams: readonly Stream[]): Promise<void> {
  const distinct = (field: number): number => new Set(streams.map(({ name }) => name.split('-')[field])).size;
  const ends = streams.map(endOf);
  const wentBack = ends.some((a) =>
    ends.some((b) => a.index < b.index && a.timeMs > b.timeMs + MAX_FOLLOWER_DELAY_MS),
  );
  const looksAlike = distinct(0) === 1 && distinct(1) === streams.length && !wentBack;
  if (looksAlike && !(await haveParted(storage, streams))) return;
  const names = streams.map(({ name }) => name).join(', ');
  throw new OfflineError(
    'bad-flags',
    `the streams may hold different histories; choose with --stream: ${names}`,
  );
}

/**
 * Whether a stream ends with another entry than some other stream has at that index. Names and times do not
 * show a fork if `--force-new-cluster` was given to a member that was not backing up at that start.
 */
async function haveParted(storage: BackupStorage, streams: readonly Stream[]): Promise<boolean> {
  for (const stream of streams) {
    const last = stream.segments.at(-1);
    if (last === undefined) continue;
    const { index } = last;
    const others = streams.flatMap((other) =>
      other === stream
        ? []
        : other.segments.filter((each) => each.firstIndex <= index && index <= each.index),
    );
    const own = others.length === 0 ? undefined : (await readableEntries(storage, last)).at(-1);
    if (own === undefined) continue;
    for (const segment of others) {
      const theirs = (await readableEntries(storage, segment))[index - segment.firstIndex] ?? own;
      if (!isSameEntry(theirs, own)) return true;
    }
  }
  return false;
}

/**
 * The last entry that any member had applied at `timeMs`, since some may have been cut off; -1 if unknown.
 */
async function indexAt(
  storage: BackupStorage,
  newestFirst: readonly Chain[],
  timeMs: number,
  warn: (message: string) => void,
): Promise<number> {
  const seen = new Set<Stream>();
  const failures: BackupFileError[] = [];
  const absent: string[] = [];
  let hasWitness = false;
  let index = -1;
  for (const chain of newestFirst) {
    if (chain.snapshot.timeMs > timeMs || seen.has(chain.stream)) continue;
    seen.add(chain.stream);
    const { stream } = chain;
    try {
      const found = await indexInChain(storage, chain, timeMs);
      index = Math.max(index, found.index);
      if (found.wasAbsent) absent.push(stream.name);
      else hasWitness ||= found.index < chain.end.index;
      if (found.isDoubtful || hasDoubtfulTimes(chain, timeMs)) {
        warn(
          `${stream.name} has times out of order around the target, from a clock that was set back or a ` +
            'restart with a backlog: check the result, or use --to-revision',
        );
      }
    } catch (error) {
      if (!(error instanceof BackupFileError)) throw error;
      failures.push(error);
    }
  }
  if (index < 0 && failures[0] !== undefined) throw failures[0];
  for (const { message } of failures) warn(`${message}; using the times that other members recorded`);
  if (absent.length > 0 && !hasWitness) {
    warn(
      `the member of ${absent.join(' and ')} was down or had no leader around the target, so earlier ` +
        'writes may be left out: check the result, or use --to-revision',
    );
  }
  return index;
}

/**
 * `isDoubtful` judges by the marks that were read. `wasAbsent` says that the member was absent at some time
 * between the last mark up to `timeMs` and the next.
 */
async function indexInChain(
  storage: BackupStorage,
  { segments, snapshot }: Chain,
  timeMs: number,
): Promise<{ index: number; isDoubtful: boolean; wasAbsent: boolean }> {
  const firstLater = segments.findIndex((segment) => segment.timeMs > timeMs);
  let isDoubtful = false;
  let index = -1;
  let nextIndex = NO_LIMIT;
  let lastAbsence = -1;
  for (const segment of segments.slice(0, firstLater < 0 ? undefined : firstLater + 1).reverse()) {
    const { marks, absences } = await readSegment(storage, segment);
    isDoubtful ||= fallsTo(marks, timeMs);
    const later = marks.findIndex((mark) => mark.timeMs > timeMs);
    nextIndex = marks[later]?.index ?? nextIndex;
    lastAbsence = Math.max(lastAbsence, absences.findLast((after) => after < nextIndex) ?? -1);
    index = marks[(later < 0 ? marks.length : later) - 1]?.index ?? -1;
    if (index >= 0) break;
  }
  index = Math.max(index, snapshot.index);
  return { index, isDoubtful, wasAbsent: lastAbsence >= index };
}

/** Judges by the names of the files. */
function hasDoubtfulTimes({ stream, snapshot, segments }: Chain, timeMs: number): boolean {
  const passedBefore = stream.segments.some((each) => each.index < snapshot.index && each.timeMs > timeMs);
  const later = segments.filter(({ index }) => index > snapshot.index);
  return passedBefore || fallsTo([{ timeMs: snapshot.timeMs - MAX_SNAPSHOT_DELAY_MS }, ...later], timeMs);
}

/** Whether the clock went back to `timeMs` or before. It may then have shown that time twice. */
function fallsTo(points: readonly { readonly timeMs: number }[], timeMs: number): boolean {
  return points.some(
    (point, at) => at > 0 && point.timeMs <= timeMs && point.timeMs < points[at - 1]!.timeMs,
  );
}

function notCovered(streams: readonly Stream[]): OfflineError {
  const ranges = streams.flatMap(rangesOf).map(({ from, to }) => {
    const [fromTime, toTime] = [from, to].map(({ timeMs }) => new Date(timeMs).toISOString());
    return `revisions ${from.revision} to ${to.revision} (${fromTime} to ${toTime})`;
  });
  const holds = ranges.join(', ') || 'no complete snapshot';
  return new OfflineError('not-found', `the backup does not cover that point; it holds ${holds}`);
}
