import { rmSync, statSync } from 'node:fs';
import { ABORT } from 'lmdb';
import { expect, test, vi } from 'vitest';
import { temporaryFile } from '../../../test/temporary-file.ts';
import { revisionKey } from '../../format/revision.ts';
import { LOG, STATE } from '../../format/tables.ts';
import type { NativeStat } from './access.ts';
import { Committer } from './commit.ts';

const PAGE = new Uint8Array(4_000);

function create() {
  const { file } = temporaryFile();
  const log = file.tables[LOG]!;
  const stats = () => file.root.getStats() as NativeStat;
  const rowsOf = (table: string) => (file.tables[table]!.getStats() as NativeStat).entryCount;

  /** The next commits are rolled back, and throw these messages. */
  function failCommits(...messages: string[]): void {
    const run = file.root.transactionSync.bind(file.root);
    vi.spyOn(file.root, 'transactionSync').mockImplementation((work) => {
      let failure: string | undefined;
      run(() => {
        if (work() === ABORT) return ABORT;
        failure = messages.shift();
        return failure && ABORT;
      });
      if (failure !== undefined) throw new Error(failure);
    });
  }
  return { file, log, committer: new Committer(file), stats, rowsOf, failCommits };
}

test('a long removal leaves the tree of free pages small', () => {
  const { log, committer, stats, rowsOf } = create();
  const [commits, rows] = [100, 200];
  const keysOf = (commit: number) => Array.from({ length: rows }, (_, row) => revisionKey(1 + commit, row));
  for (let commit = 0; commit < commits; commit++)
    committer.commit(() => {
      for (const key of keysOf(commit)) log.putSync(key, PAGE);
    });
  let mostLeaves = 0;
  for (let commit = 0; commit < commits; commit++) {
    committer.commit(() => {
      for (const key of keysOf(commit)) log.removeSync(key);
    });
    mostLeaves = Math.max(mostLeaves, stats().free!.treeLeafPageCount);
  }
  expect(mostLeaves).toBeLessThan(12);
  expect([rowsOf(LOG), rowsOf(STATE)]).toEqual([0, 0]);
});

test('a commit that fails for the free list is repeated, and leaves a file of its full length', () => {
  const { file, log, committer, stats, rowsOf, failCommits } = create();
  failCommits('MDB_NOTFOUND: No matching key/data pair found', 'MDB_BAD_VALSIZE: Unsupported size');
  let runs = 0;
  committer.commit(() => log.putSync(revisionKey(++runs, 0), PAGE));
  expect([runs, rowsOf(LOG), rowsOf(STATE)]).toEqual([3, 1, 0]);
  const { lastPageNumber, pageSize } = stats();
  expect(statSync(file.path).size).toBe((lastPageNumber! + 1) * pageSize);
});

test('a commit holds if its file cannot be extended', () => {
  const { file, log, committer, rowsOf, failCommits } = create();
  failCommits('MDB_NOTFOUND');
  rmSync(file.path);
  committer.commit(() => log.putSync(revisionKey(1, 0), PAGE));
  expect(rowsOf(LOG)).toBe(1);
});

test.each([
  ['MDB_NOTFOUND', 4],
  ['Input/output error', 1],
  ['MDB_BAD_TXN', 1],
])('commits that fail with %s are given up after %i', (message, runs) => {
  const { committer, failCommits } = create();
  failCommits(...Array(10).fill(message));
  const work = vi.fn();
  expect(() => committer.commit(work)).toThrow(message);
  expect(work).toHaveBeenCalledTimes(runs);
});

test('an error of the work itself is final', () => {
  const work = vi.fn(() => {
    throw new Error('MDB_BAD_VALSIZE');
  });
  expect(() => create().committer.commit(work)).toThrow('MDB_BAD_VALSIZE');
  expect(work).toHaveBeenCalledOnce();
});
