/** A short free list takes LMDB's allocator along paths that are rare by default. No page may go astray. */
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { temporaryFile } from '../../../test/temporary-file.ts';
import { revisionKey } from '../../format/revision.ts';
import { LOG } from '../../format/tables.ts';
import { lmdbBackend } from './backend.ts';
import type { FileOptions } from './open.ts';
import * as pages from './pages.ts';

const PAGE_HEADER_BYTES = 24;
const META_PAGES = 2;
const KEYS = 3_000;
/** So many that their list needs a page of its own. */
const HOLES = 300;
const ONE_PAGE_BYTES = 4_000;

/** For each page, how often a tree or the free list has it. */
function countOwners(path: string): Uint8Array {
  const fd = openSync(path, 'r');
  const { pageBytes, lastPage, freeListRoot, tablesRoot } = pages.readCurrentMeta(fd)!;
  const file = readFileSync(fd);
  closeSync(fd);
  const owners = new Uint8Array(lastPage + 1).fill(1, 0, META_PAGES);

  function own(first: number, count = 1): Buffer {
    for (let page = first; page < first + count; page++) owners[page]!++;
    return file.subarray(first * pageBytes);
  }

  /** A length and then page numbers. A negative one counts the run at the next, and 0 is a gap. */
  function ownFree(list: Buffer): void {
    const word = (at: number) => Number(list.readBigInt64LE(8 * at));
    for (let at = 1; at <= word(0); at++) {
      const entry = word(at);
      if (entry > 0) own(entry);
      else if (entry < 0) own(word(++at), -entry);
    }
  }

  function walk(root: bigint, visit?: (value: Buffer) => void): void {
    if (root === pages.NO_PAGE) return;
    const page = own(Number(root));
    for (let index = 0; index < pages.nodeCount(page); index++) {
      const node = pages.nodeAt(page, index);
      const flags = pages.nodeFlags(page, node);
      if (pages.pageFlags(page) & pages.BRANCH) walk(BigInt(pages.childOf(page, node)), visit);
      else if (flags & pages.SUB_TABLE) walk(pages.rootOf(page, node));
      else if (flags & pages.LARGE_VALUE) {
        const { first, count } = pages.extentOf(page, node);
        const value = own(first, count).subarray(PAGE_HEADER_BYTES);
        visit?.(value);
      } else visit?.(page.subarray(pages.keyEnd(page, node)));
    }
  }

  walk(tablesRoot);
  walk(freeListRoot, ownFree);
  return owners;
}

/** Overwrites random keys, and removes the old records in bursts, as compactions do. Returns the file. */
function age(options: Partial<FileOptions>, seed: number): string {
  const { file, writer } = temporaryFile(options);
  let state = seed;
  const random = (bound: number): number => {
    state = (48_271 * state) % (2 ** 31 - 1);
    return state % bound;
  };
  const value = new Uint8Array(100_000);
  const heads: number[] = [];
  const garbage: number[] = [];
  for (let revision = 1; revision < 8 * KEYS;) {
    writer.write((transaction) => {
      for (let left = random(100); left >= 0; left--) {
        const key = random(KEYS);
        if (heads[key] !== undefined) garbage.push(heads[key]);
        heads[key] = revision;
        const bytes = 1 + random(random(100) === 0 ? value.length : 9_000);
        transaction.append(LOG, revisionKey(revision++, 0), value.subarray(0, bytes));
      }
    });
    if (garbage.length < KEYS / 2) continue;
    writer.write((transaction) => {
      for (const old of garbage.splice(0)) transaction.remove(LOG, revisionKey(old, 0));
    });
  }
  return file.path;
}

test.each([1, 2, 3])('each page is used or free exactly once, with a short list too; seed %i', (seed) => {
  const usual = countOwners(age({}, seed));
  const short = countOwners(age({ freeListEntries: 100 }, seed));
  expect(new Set([...usual, ...short])).toEqual(new Set([1]));
  expect(short.length).toBeLessThan(1.25 * usual.length);
});

test('a short list has an effect, except on a file that is too large for it', () => {
  const pagesWith = (options: Partial<FileOptions>) => countOwners(age(options, 2)).length;
  const usual = pagesWith({});
  // The binding does not document the setting, and would ignore one that it has dropped.
  expect(pagesWith({ freeListEntries: 100 })).not.toBe(usual);
  expect(pagesWith({ freeListEntries: 100, freeListBelowBytes: 0 })).toBe(usual);
});

test.each([
  [{ freeListDiskCopies: 1, freeListDiskBytes: 1 }, true],
  [{ freeListDiskCopies: 2 ** 50 }, false],
  [{ freeListDiskBytes: 2 ** 62 }, false],
])('with the need of disk room %j, the list is short: %s', (room, isShort) => {
  const directory = mkdtempSync(join(tmpdir(), 'free-list-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const backend = lmdbBackend({ directory, mapSizeBytes: 2 ** 30, freeListEntries: 100, ...room });
  backend.openWriter().close();
  const reader = backend.openReader();
  expect(reader.stats().hasShortFreeList).toBe(isShort);
  reader.close();
});

/** Leaves holes of one page, fills a few, and then `count` more while a reader keeps newer ones in use. */
function fillHoles(count: number): string {
  const { file, writer } = temporaryFile();
  let revision = 1;
  const append = (records: number, value = new Uint8Array(ONE_PAGE_BYTES)) =>
    writer.write((transaction) => {
      for (let left = records; left > 0; left--) transaction.append(LOG, revisionKey(revision++, 0), value);
    });
  append(2 * HOLES);
  writer.write((transaction) => {
    for (let old = 1; old < revision; old += 2) transaction.remove(LOG, revisionKey(old, 0));
  });
  append(1);
  const reader = file.root.useReadTransaction();
  for (let commit = 0; commit < 4; commit++) append(5);
  // Takes the larger holes, which are at the front of the list.
  append(12, new Uint8Array(2 * ONE_PAGE_BYTES));
  append(count);
  reader.done();
  return file.path;
}

test('a commit that takes the last free page succeeds, and loses none', () => {
  // It has 241 records today, but that depends on how many pages the trees take.
  for (let count = 230; count < 250; count++)
    expect(new Set(countOwners(fillHoles(count))), `${count} records`).toEqual(new Set([1]));
});
