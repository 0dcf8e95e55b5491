/**
 * The layout of an LMDB file in this build (little-endian; sizes in bytes), for code that reads it directly.
 *
 *   meta page    magic at 24, page size at 48, root of the free list at 88, root of the tables at 136,
 *                last page at 144, transaction at 152
 *   page         24-byte header (own number at 0, flags at 18, end of the node table at 20, start of the
 *                nodes at 22), node offsets relative to its end
 *   node         size or page number 4, flags 2, key size 2, key, data
 *   large value  page 8, transaction 8, page count 8
 *   named table  48 bytes, root page at 40
 *
 * The accessors throw a RangeError for an offset that leads out of the page.
 */
import { readSync } from 'node:fs';
import { joinWords } from '../../format/revision.ts';

/**
 * That of every new file. The binding would take the machine's, which on ARM may be 16 or 64 KiB. Such a file
 * can still be used, but its records are not read in place.
 */
export const PAGE_BYTES = 4096;
export const HEADER_BYTES = 24;
export const EXTENT_BYTES = 24;
export const PAGE_SIZE_AT = 48;
export const LAST_PAGE_AT = 144;
export const PAGE_FLAGS_AT = 18;
export const NODE_TABLE_END_AT = 20;
export const NODES_START_AT = 22;
export const NODE_FLAGS_AT = 4;
export const KEY_SIZE_AT = 6;
export const TABLE_ROOT_AT = 40;

/** Flags of a page. */
export const BRANCH = 0x01;
export const LEAF = 0x02;
/** Flags of a leaf's node. */
export const LARGE_VALUE = 0x01;
export const SUB_TABLE = 0x02;
export const TABLE_BYTES = 48;
/** The root of an empty tree. */
export const NO_PAGE = 0xffff_ffff_ffff_ffffn;

const MAGIC = 0xbeefc0de;
const META_BYTES = 160;
const NODE_BYTES = 8;

export interface Meta {
  readonly pageBytes: number;
  readonly freeListRoot: bigint;
  readonly tablesRoot: bigint;
  readonly lastPage: number;
  readonly transaction: number;
}

/** Of the two meta pages, the one with the higher transaction number. Null if neither is valid. */
export function readCurrentMeta(fd: number): Meta | null {
  const [first, second] = readMetas(fd);
  return first === null || (second !== null && second.transaction > first.transaction) ? second : first;
}

/** Both meta pages, with null for one that is not valid. */
export function readMetas(fd: number): [Meta | null, Meta | null] {
  const first = readMeta(fd, 0);
  // If the first page is unreadable, assume the 4 KiB pages that we always write.
  return [first, readMeta(fd, first?.pageBytes ?? PAGE_BYTES)];
}

function readMeta(fd: number, offset: number): Meta | null {
  const page = new DataView(new ArrayBuffer(META_BYTES));
  if (readSync(fd, page, 0, META_BYTES, offset) < META_BYTES) return null;
  if (page.getUint32(24, true) !== MAGIC) return null;
  return {
    pageBytes: page.getUint32(PAGE_SIZE_AT, true),
    freeListRoot: page.getBigUint64(88, true),
    tablesRoot: page.getBigUint64(136, true),
    lastPage: readPageNumber(page, LAST_PAGE_AT),
    transaction: Number(page.getBigUint64(152, true)),
  };
}

export const readPageNumber = (view: DataView, at: number): number =>
  joinWords(view.getUint32(at + 4, true), view.getUint32(at, true));
export const pageFlags = (page: Buffer): number => page.readUInt16LE(PAGE_FLAGS_AT);
export const nodeCount = (page: Buffer): number => page.readUInt16LE(NODE_TABLE_END_AT) >> 1;
/** The offset of a node, which the functions below take. */
export const nodeAt = (page: Buffer, index: number): number =>
  page.readUInt16LE(HEADER_BYTES + 2 * index) + HEADER_BYTES;
export const nodeFlags = (page: Buffer, node: number): number => page.readUInt16LE(node + NODE_FLAGS_AT);
export const keyStart = (node: number): number => node + NODE_BYTES;
/** Also where the node's data starts. */
export const keyEnd = (page: Buffer, node: number): number =>
  keyStart(node) + page.readUInt16LE(node + KEY_SIZE_AT);
export const valueBytes = (page: Buffer, node: number): number => page.readUInt32LE(node);
/** The page that a branch's node points to. */
export const childOf = (page: Buffer, node: number): number =>
  page.readUInt32LE(node) + nodeFlags(page, node) * 2 ** 32;
/** The root page in a `SUB_TABLE` node. */
export const rootOf = (page: Buffer, node: number): bigint =>
  page.readBigUInt64LE(keyEnd(page, node) + TABLE_ROOT_AT);

/** The pages of a `LARGE_VALUE` node. */
export function extentOf(page: Buffer, node: number): { first: number; count: number } {
  const data = keyEnd(page, node);
  return { first: Number(page.readBigUInt64LE(data)), count: Number(page.readBigUInt64LE(data + 16)) };
}
