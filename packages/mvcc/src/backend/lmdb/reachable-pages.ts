/**
 * Tells a truncated LMDB file from one that only lacks free pages at its end.
 *
 * A page that is allocated and freed in one transaction is never written, so an intact file can be shorter
 * than its meta page says. The file is only damaged if some tree references a missing page.
 */
import { readSync } from 'node:fs';
import {
  BRANCH,
  childOf,
  extentOf,
  LARGE_VALUE,
  LEAF,
  NO_PAGE,
  nodeAt,
  nodeCount,
  nodeFlags,
  pageFlags,
  rootOf,
  SUB_TABLE,
  TABLE_BYTES,
  valueBytes,
} from './pages.ts';

/** Whether the trees under `roots` are well formed and lie within the first `pageCount` pages. */
export function allPagesPresent(
  fd: number,
  pageBytes: number,
  roots: readonly bigint[],
  pageCount: number,
): boolean {
  const page = Buffer.allocUnsafe(pageBytes);
  const open = [...roots];
  // Trees share no pages, so visiting more than `pageCount` means a cycle.
  for (let seen = 0; open.length > 0;) {
    const number = open.pop()!;
    if (number === NO_PAGE) continue;
    if (number >= BigInt(pageCount) || ++seen > pageCount) return false;
    if (readSync(fd, page, 0, pageBytes, Number(number) * pageBytes) < pageBytes) return false;
    try {
      if (!visit(page, pageCount, open)) return false;
    } catch (error) {
      // An offset that leads out of the page.
      if (error instanceof RangeError) return false;
      throw error;
    }
  }
  return true;
}

/** Pushes the page's children onto `open`. Returns false if it is malformed or references missing pages. */
function visit(page: Buffer, pageCount: number, open: bigint[]): boolean {
  const flags = pageFlags(page);
  if ((flags & (BRANCH | LEAF)) === 0) return false;
  for (let at = 0; at < nodeCount(page); at++) {
    const node = nodeAt(page, at);
    if ((flags & BRANCH) !== 0) {
      open.push(BigInt(childOf(page, node)));
    } else if ((nodeFlags(page, node) & LARGE_VALUE) !== 0) {
      const { first, count } = extentOf(page, node);
      if (first + count > pageCount) return false;
    } else if ((nodeFlags(page, node) & SUB_TABLE) !== 0) {
      if (valueBytes(page, node) < TABLE_BYTES) return false;
      open.push(rootOf(page, node));
    }
  }
  return true;
}
