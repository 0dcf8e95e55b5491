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
import type { RowList } from '../backend.ts';
import type { Table } from './access.ts';

const PAGE_HEADER_BYTES = 24;
/** A node's header and its slot in the page. */
const NODE_BYTES = 10;
/** Keeps a filler below the size at which it would move to an overflow page. */
const MARGIN_BYTES = 16;

export function repack(table: Table, rows: RowList, pageBytes: number): void {
  // From the end, so that LMDB has no rows to shift within a page.
  for (let row = rows.count - 1; row >= 0; row--) table.removeSync(rows.key(row));
  const capacity = pageBytes - PAGE_HEADER_BYTES;
  const filler = new Uint8Array(capacity / 2 - NODE_BYTES - MARGIN_BYTES);
  let free = 0;
  for (let row = 0; row < rows.count; row++) {
    const bytes = NODE_BYTES + 2 * Math.ceil(rows.bytes(row) / 2);
    if (bytes > free) {
      const key = rows.key(row);
      table.putSync(key, filler.subarray(key.length));
      free = capacity;
    }
    free -= bytes;
  }
  for (let row = 0; row < rows.count; row++) table.putSync(rows.key(row), rows.value(row));
}
