import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import { withReadAhead } from '../src/read-ahead.ts';

const PAGE_BYTES = 4096;
const PAGES = 200;
const file = randomBytes(PAGES * PAGE_BYTES);

/** Checks what each read returns. @returns the sizes of the reads that reached the file, in pages */
function fetchesOf(reads: readonly (readonly [page: number, pages: number])[]): number[] {
  const fetches: number[] = [];
  const read = withReadAhead((offset, length) => {
    fetches.push(length / PAGE_BYTES);
    return file.subarray(offset, offset + length);
  });
  for (const [page, pages] of reads) {
    const expected = file.subarray(page * PAGE_BYTES, (page + pages) * PAGE_BYTES);
    expect(expected.equals(read(page * PAGE_BYTES, pages * PAGE_BYTES))).toBe(true);
  }
  return fetches;
}

test('consecutive pages are fetched in windows that double up to a limit', () => {
  expect(fetchesOf(Array.from({ length: PAGES }, (_, page) => [page, 1]))).toEqual([
    1, 2, 4, 8, 16, 32, 64, 64, 64,
  ]);
});

test('scattered pages are fetched singly', () => {
  expect(fetchesOf([9, 3, 70, 69].map((page) => [page, 1]))).toEqual([1, 1, 1, 1]);
});

test('a read may reach beyond the window, and beyond the file', () => {
  expect(fetchesOf([1, 100, 300].map((pages) => [50, pages]))).toEqual([1, 100, 300]);
});
