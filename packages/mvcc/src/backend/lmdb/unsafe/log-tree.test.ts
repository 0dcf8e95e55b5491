/** Our reading of LMDB's pages, against its own. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import * as fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { EMPTY, latin1 } from '../../../bytes.ts';
import { readMain, readSub, revisionKey } from '../../../format/revision.ts';
import { LOG } from '../../../format/tables.ts';
import type { BackendReader, RecordFrame } from '../../backend.ts';
import { type LmdbOptions, lmdbBackend } from '../backend.ts';
import {
  BRANCH,
  keyEnd,
  LEAF,
  NODE_TABLE_END_AT,
  nodeAt,
  PAGE_BYTES,
  PAGE_FLAGS_AT,
  pageFlags,
} from '../pages.ts';
import { mappedBytes } from './file-map.ts';

const MIB = 1 << 20;

function open(options: Partial<LmdbOptions> = {}) {
  const directory = mkdtempSync(join(tmpdir(), 'mvcc-log-tree-'));
  const backend = lmdbBackend({ directory, mapSizeBytes: 2 ** 30, ...options });
  const [writer, reader] = [backend.openWriter(), backend.openReader()];
  onTestFinished(() => {
    reader.close();
    writer.close();
    rmSync(directory, { recursive: true });
  });
  /** Gives revisions 0 to `count - 1` a value each. */
  const fill = (count: number, valueAt: (main: number) => Uint8Array): void =>
    writer.write((transaction) => {
      for (let main = 0; main < count; main++) transaction.put(LOG, revisionKey(main, 0), valueAt(main));
    });
  return { backend, writer, reader, fill, path: join(directory, 'store-000001.mdb') };
}

const textOf = (frame: RecordFrame | null) => frame && latin1(frame.bytes.subarray(frame.start, frame.end));
const find = (reader: BackendReader, main: number, sub = 0) => textOf(reader.mappedLog!()!.find(main, sub));

function scan(reader: BackendReader, fromMain = 0, fromSub = 0, limit = Number.POSITIVE_INFINITY): string[] {
  const rows: string[] = [];
  reader.mappedLog!()!.scan(
    fromMain,
    fromSub,
    (main, sub, frame) => rows.push(`${main}.${sub} ${textOf(frame)}`) < limit,
  );
  return rows;
}

function scanThroughBinding(
  reader: BackendReader,
  low: Uint8Array,
  limit = Number.POSITIVE_INFINITY,
): string[] {
  const rows: string[] = [];
  reader.scan(
    LOG,
    { low, high: null },
    (key, value) => rows.push(`${readMain(key, 0)}.${readSub(key, 0)} ${latin1(value)}`) < limit,
  );
  return rows;
}

const commits = fc.array(
  fc.record({
    gap: fc.constantFrom(1, 1_000, 2 ** 32),
    records: fc.nat(1_500),
    perRevision: fc.constantFrom(1, 7, 2_000),
    valueBytes: fc.constantFrom(0, 41, 900, 2_100),
    /** Of the rows so far, so many in ten are removed. */
    removed: fc.nat(10),
    probes: fc.array(fc.nat(), { minLength: 50, maxLength: 50 }),
  }),
  { minLength: 1, maxLength: 5 },
);

test('finds and scans agree with LMDB through appends and removals', async () => {
  const { writer, reader } = open();
  const agrees = fc.property(commits, (history) => {
    writer.write((transaction) => {
      const keys: Uint8Array[] = [];
      transaction.scan(LOG, { low: EMPTY, high: null }, (key) => keys.push(key.slice()) > 0);
      for (const key of keys) transaction.remove(LOG, key);
    });
    const written: [main: number, sub: number][] = [[0, 0]];
    for (const { gap, records, perRevision, valueBytes, removed, probes } of history) {
      const first = written.at(-1)![0] + gap;
      const added = Array.from({ length: records }, (_, at): [number, number] => [
        first + Math.floor(at / perRevision),
        at % perRevision,
      ]);
      writer.write((transaction) => {
        for (const [at, revision] of written.entries())
          if (at % 10 < removed) transaction.remove(LOG, revisionKey(...revision));
        for (const revision of added)
          transaction.append(LOG, revisionKey(...revision), Buffer.alloc(valueBytes, `${revision}`));
      });
      written.push(...added);
      reader.refresh();
      expect(scan(reader)).toEqual(scanThroughBinding(reader, EMPTY));
      const scattered = probes.map((probe) => written[probe % written.length]!);
      const wrong = [...written, ...scattered, ...written.toReversed()].filter((revision) => {
        const value = reader.get(LOG, revisionKey(...revision));
        return (value ? latin1(value) : null) !== find(reader, ...revision);
      });
      expect(wrong).toEqual([]);
      for (const [main, sub] of scattered)
        for (const from of [sub, sub + 1])
          expect(scan(reader, main, from, 3)).toEqual(scanThroughBinding(reader, revisionKey(main, from), 3));
    }
  });
  await fc.assert(agrees, { numRuns: Math.ceil(12 * Number(process.env.QUORATE_TEST_SCALE ?? 1)) });
});

test.each(['a get', 'a scan'])(
  'a turn that begins with %s keeps its snapshot while the writer reuses pages',
  async (first) => {
    const { reader, fill } = open();
    for (const text of ['one', 'two']) {
      fill(500, () => Buffer.from(text));
      reader.refresh();
      await setImmediate();
      if (first === 'a scan') scanThroughBinding(reader, EMPTY, 1);
      expect(find(reader, 7)).toBe(text);
      for (let round = 0; round < 5; round++) fill(500, () => Buffer.from('newer'));
      expect([find(reader, 7), find(reader, 499)]).toEqual([text, text]);
      reader.refresh();
      expect(find(reader, 499)).toBe('newer');
    }
  },
);

test('a value that lies across windows is whole', () => {
  const { reader, fill } = open();
  const valueAt = (main: number) => Buffer.alloc(main === 5 ? 40 * MIB : 3 * MIB, `value ${main}`);
  fill(10, valueAt);
  for (let main = 0; main < 10; main++) expect(find(reader, main) === latin1(valueAt(main))).toBe(true);
});

test('large windows lend a value of the usual limit without a copy, wherever it lies', () => {
  const { reader, fill } = open();
  fill(50, () => Buffer.alloc(1.5 * MIB));
  const lentBytes = () =>
    Array.from({ length: 50 }, (_, main) => reader.mappedLog!()!.find(main, 0)!.bytes.length);
  lentBytes();
  expect(Math.min(...lentBytes())).toBeGreaterThan(16 * MIB);
});

test('the first reads of a large file show V8 little of it, and later ones get large windows', () => {
  const { backend, fill } = open();
  const valueAt = (main: number) => Buffer.alloc(100_000, `value ${main}`);
  fill(700, valueAt);
  for (const mains of [Array.from({ length: 700 }, (_, main) => main), Array<number>(9_000).fill(699)]) {
    const before = mappedBytes();
    const reader = backend.openReader();
    const mapped = reader.mappedLog!()!;
    const early = mapped.find(699, 0)!.bytes;
    expect(find(reader, 699)).toBe(latin1(valueAt(699)));
    expect(mappedBytes() - before).toBeLessThan(20 * MIB);
    for (const main of mains) mapped.find(main, 0);
    expect(mapped.find(699, 0)!.bytes).toHaveLength(66 * MIB);
    expect(find(reader, 699)).toBe(latin1(valueAt(699)));
    reader.close();
    expect([early.length, mappedBytes()]).toEqual([0, before]);
  }
});

test.each([{ memoryBytes: MIB }, { mapSizeBytes: MIB }])(
  'a file that outgrows %o is left to the binding',
  (options) => {
    const { reader, fill } = open(options);
    expect(find(reader, 0)).toBeNull();
    fill(2, () => Buffer.alloc(MIB));
    reader.refresh();
    expect(reader.mappedLog!()).toBeNull();
    expect(reader.get(LOG, revisionKey(1, 0))).toHaveLength(MIB);
  },
);

test('closing empties what was lent', () => {
  const { backend, fill } = open();
  fill(1, () => Buffer.from('value'));
  const before = mappedBytes();
  const reader = backend.openReader();
  const mapped = reader.mappedLog!()!;
  const { bytes } = mapped.find(0, 0)!;
  expect(mappedBytes() - before).toBe(bytes.length);
  reader.close();
  expect([bytes.length, mappedBytes()]).toEqual([0, before]);
  expect(() => mapped.scan(0, 0, () => true)).toThrow('not mapped');
});

type Pages = Record<'branch' | 'leaf' | 'otherLeaf', Buffer>;
const LARGE = 1;

test.each<[string, (pages: Pages) => unknown]>([
  ['a blank page', ({ leaf }) => leaf.fill(0)],
  ["another page's bytes", ({ leaf, otherLeaf }) => otherLeaf.copy(leaf)],
  ['a page of no known kind', ({ leaf }) => leaf.writeUInt8(0, PAGE_FLAGS_AT)],
  ['a page without nodes', ({ leaf }) => leaf.writeUInt16LE(0, NODE_TABLE_END_AT)],
  ['a blank node', ({ leaf }) => leaf.fill(0, nodeAt(leaf, 0))],
  ['a value that exceeds its page', ({ leaf }) => leaf.writeUInt32LE(PAGE_BYTES, nodeAt(leaf, 0))],
  [
    'a large value beyond the file',
    ({ leaf }) => leaf.writeUInt32LE(1_000, keyEnd(leaf, nodeAt(leaf, LARGE))),
  ],
  ['a child beyond the file', ({ branch }) => branch.writeUInt32LE(1_000, nodeAt(branch, 0))],
  [
    'a page that is its own child',
    ({ branch }) => branch.writeUInt32LE(branch.readUInt32LE(), nodeAt(branch, 0)),
  ],
])('case-23 %s is reported as damage', (_, damage) => {
  const { reader, fill, path } = open();
  fill(100, (main) => Buffer.alloc(main === LARGE ? 9_000 : 200, `<${main}>`));
  const file = readFileSync(path);
  const pages = Array.from({ length: file.length / PAGE_BYTES }, (_, at) =>
    file.subarray(at * PAGE_BYTES, (at + 1) * PAGE_BYTES),
  );
  const pageWith = (flags: number, text = '') =>
    pages.find((page) => pageFlags(page) === flags && page.includes(text))!;
  damage({ branch: pageWith(BRANCH), leaf: pageWith(LEAF, '<0>'), otherLeaf: pageWith(LEAF, '<99>') });
  writeFileSync(path, file, { flag: 'r+' });
  reader.onCorruption = vi.fn();
  const findBoth = () => [find(reader, 0), find(reader, LARGE)];
  for (const read of [findBoth, findBoth, () => scan(reader)])
    expect(read).toThrow("the store's file is damaged");
  expect(reader.onCorruption).toHaveBeenCalledTimes(3);
  expect(find(reader, 99)).toContain('<99>');
});
