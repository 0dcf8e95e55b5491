import { expect, test } from 'vitest';
import { parseStream, type Stream } from './catalog.ts';
import {
  expiredPaths,
  logBytesPerSnapshot,
  mergeableRuns,
  needsSnapshot,
  oldestToKeep,
} from './retention.ts';

const FOREVER = { snapshotIntervalMs: Infinity, retentionMs: Infinity, retentionBytes: Infinity };
/** Every file has 100 bytes, and index, revision and time are the same number. */
const streamOf = (names: string[]) =>
  parseStream(
    's',
    names.map((name) => ({ path: `s/${name}`, bytes: 100 })),
  );
const snapshot = (at: number) => [`snapshot-${at}-${at}-${at}-1`, `part-0000000000${at}-${at}-0`];
const log = (first: number, last = first) => `log-${first}-${last}-${last}-${last}`;
const FILES = [...[10, 20, 30].flatMap(snapshot), log(11, 20), log(21, 35), log(36, 40), 'notes.txt'];
const expired = (stream: Stream, policy: object) =>
  expiredPaths(stream, oldestToKeep(stream, [], { ...FOREVER, ...policy }, 10)!);

test.each([
  [{}, []],
  [{ retentionMs: 21 }, []],
  [{ retentionMs: 20 }, [...snapshot(10), log(11, 20)]],
  [{ retentionMs: 1 }, [...snapshot(10), ...snapshot(20), log(11, 20)]],
  [{ retentionBytes: 600 }, []],
  [{ retentionBytes: 599 }, [...snapshot(10), log(11, 20)]],
  [{ retentionBytes: 1 }, [...snapshot(10), ...snapshot(20), log(11, 20)]],
])('what expires at time 40 under %j', (policy, names) => {
  expect(expired(streamOf(FILES), policy)).toEqual(names.map((name) => `s/${name}`));
});

test.each([
  [600, 20],
  [599, 30],
])('the log that is no longer listed counts towards a limit of %d bytes', (retentionBytes, index) => {
  const stream = streamOf([...[10, 20, 30].flatMap(snapshot), log(26, 40)]);
  const older = [
    { index: 20, bytes: 1_000, nextIndex: 21 },
    { index: 25, bytes: 300, nextIndex: 26 },
  ];
  expect(oldestToKeep(stream, older, { ...FOREVER, retentionBytes }, 10)?.index).toBe(index);
});

test.each([
  ['is right', [100, 110, 120, 130, 140, 150], 3],
  ['jumps ahead', [100, 110, 120, 130, 140, 9_000], 3],
  ['was ahead lately', [100, 110, 120, 9_000, 140, 150], 2],
  ['was ahead long ago', [100, 9_000, 120, 130, 140, 150], 3],
  ['was behind lately', [100, 110, 120, 0, 140, 150], 3],
])('history is kept for its time if the wall clock %s', (_, times, position) => {
  const stream = streamOf(times.map((timeMs, index) => `snapshot-${index}-${index}-${timeMs}-0`));
  const policy = { ...FOREVER, snapshotIntervalMs: 10, retentionMs: 20 };
  expect(oldestToKeep(stream, [], policy, 0)).toBe(stream.snapshots[position]);
});

test('a snapshot that lacks a part does not replace an older one; leftovers are deleted', () => {
  const orphan = snapshot(30)[1]!;
  const stream = streamOf([...snapshot(10), snapshot(20)[0]!, orphan, log(11, 20), log(11, 12)]);
  expect(expired(stream, { retentionMs: 1 })).toEqual([`s/${orphan}`, `s/${log(11, 12)}`]);
  expect(needsSnapshot(stream, 20, FOREVER, 40)).toBe(true);
});

test.each([
  [{ snapshotIntervalMs: 11 }, false],
  [{ snapshotIntervalMs: 10 }, true],
  [{ retentionBytes: 800 }, false],
  [{ retentionBytes: 799 }, true],
])('whether a snapshot is due at time 40 under %j', (policy, isDue) => {
  expect(needsSnapshot(streamOf(FILES), 40, { ...FOREVER, ...policy }, 40)).toBe(isDue);
});

test.each([
  [0.1, Infinity, 1],
  [2, Infinity, 16],
  [2, 12, 3],
  [2, 4, 2],
])('a snapshot of %d GiB, under a limit of %d, is followed by %d of log', (size, limit, expected) => {
  const GIB = 1024 ** 3;
  expect(logBytesPerSnapshot({ ...FOREVER, retentionBytes: limit * GIB }, size * GIB)).toBe(expected * GIB);
});

test('segments are not merged across a gap or a snapshot', () => {
  const indexes = Array.from({ length: 30 }, (_, at) => 11 + at).filter((index) => index !== 31);
  const runs = mergeableRuns(streamOf([...snapshot(20), ...indexes.map((index) => log(index))]));
  expect(runs.map((run) => `${run[0]?.index}-${run.at(-1)?.index}`)).toEqual(['11-20', '21-30', '32-40']);
});
