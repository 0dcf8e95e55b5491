/**
 * Fills half-empty leaf pages in the middle of a table.
 *
 * LMDB merges a page only when it is less than a quarter full, and its append mode works only at the end of a
 * table. Putting rows back in order is not enough either: every split takes a row along to the new page, and
 * that may be one row of three. So the pages are laid out first. Rows of half a page, put in order, end up
 * one to a page; they stand in for the first row of each page, and the real rows then go in without a split.
 *
 * Only the density depends on how LMDB splits. The table's contents are the same in any case.
 */
import type { Row } from '../../sorted-rows.ts';
import type { Table } from './access.ts';

const PAGE_HEADER_BYTES = 24;
/** A node's header and its slot in the page. */
const NODE_BYTES = 10;
/** Keeps a filler below the size at which it would move to an overflow page. */
const MARGIN_BYTES = 16;

export function repack(table: Table, rows: readonly Row[], pageBytes: number): void {
  for (const { key } of rows) table.removeSync(key);
  const capacity = pageBytes - PAGE_HEADER_BYTES;
  const filler = new Uint8Array(capacity / 2 - NODE_BYTES - MARGIN_BYTES);
  let free = 0;
  for (const { key, value } of rows) {
    const bytes = NODE_BYTES + 2 * Math.ceil((key.length + value.length) / 2);
    if (bytes > free) {
      table.putSync(key, filler.subarray(key.length));
      free = capacity;
    }
    free -= bytes;
  }
  for (const { key, value } of rows) table.putSync(key, value);
}
