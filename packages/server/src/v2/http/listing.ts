/** Reads a directory at one revision and turns it into JSON, in pieces that do not hold up the event loop. */
import type { KeyRecord, RangeResult, Store } from '@quorate/mvcc';
import { promised } from '../member-calls.ts';
import { decodeNode, parentOf, pathOfKey, type StoredNode, subtree, viewOf } from '../store/layout.ts';
import { toJson } from './exchange.ts';

// Bounds on what `skipScan` reads in one turn.
const PAGE_RECORDS = 16;
const MAX_PAGES = 64;
const MAX_SCAN_BYTES = 1024 * 1024;

const RECORDS_PER_PIECE = 512;
const PIECE_CHARACTERS = 32 * 1024;
const SLASH = 0x2f;

interface Child {
  readonly path: string;
  readonly record: KeyRecord;
}

/** @returns at least the records that the listing needs, as they were at the time of the call */
export async function readDirectory(
  store: Store,
  path: string,
  recursive: boolean,
): Promise<readonly KeyRecord[]> {
  const records = recursive ? null : skipScan(store, path);
  if (records !== null) return records;
  // Without a revision, a read that a compaction overtakes would start again at a newer one.
  const range = { ...subtree(path), revision: store.revision, limit: 0 };
  return (await promised<RangeResult>((done) => store.range(range, done))).records;
}

/** Jumps over what is below the children. @returns null when there are too many for one turn */
function skipScan(store: Store, path: string): KeyRecord[] | null {
  const { key: prefix, end } = subtree(path);
  const found: KeyRecord[] = [];
  let key = prefix;
  let bytes = 0;
  for (let page = 0; page < MAX_PAGES && bytes < MAX_SCAN_BYTES; page++) {
    const { records } = store.rangeSync({ key, end, revision: 0, limit: PAGE_RECORDS });
    found.push(...records);
    if (records.length < PAGE_RECORDS) return found;
    bytes += sizeOf(records);
    const last = records.at(-1)!.key;
    const childEnd = last.indexOf(SLASH, prefix.length);
    if (childEnd < 0) return null;
    key = Buffer.concat([last.subarray(0, childEnd), Uint8Array.of(SLASH + 1)]);
  }
  return null;
}

export function sizeOf(records: readonly KeyRecord[]): number {
  return records.reduce((bytes, { encoded }) => bytes + encoded.length, 0);
}

export interface Listing {
  readonly path: string;
  readonly node: StoredNode;
  readonly records: readonly KeyRecord[];
  readonly recursive: boolean;
  readonly nowMs: number;
}

/** The body of the response. An empty piece is a pause. */
export function* listingText(listing: Listing): Generator<string, void> {
  const children = yield* groupByParent(listing);
  let text = '{"action":"get","node":';

  function* append(path: string, node: StoredNode): Generator<string, void> {
    const { modifiedIndex, createdIndex, ...head } = viewOf(path, node, listing.nowMs);
    text += toJson(path === '' ? { dir: true } : head).slice(0, -1);
    let count = 0;
    for (const child of (node.dir && children.get(path)?.sort(byName)) || []) {
      const childNode = decodeNode(child.record.value);
      if (childNode === null) continue;
      text += count++ === 0 ? ',"nodes":[' : ',';
      yield* append(child.path, childNode);
    }
    if (count > 0) text += ']';
    text += path === '' ? '}' : `,"modifiedIndex":${modifiedIndex},"createdIndex":${createdIndex}}`;
    if (text.length >= PIECE_CHARACTERS) {
      yield text;
      text = '';
    }
  }

  yield* append(listing.path, listing.node);
  yield `${text}}\n`;
}

function* groupByParent({ path: top, records, recursive }: Listing): Generator<string, Map<string, Child[]>> {
  const children = new Map<string, Child[]>();
  let count = 0;
  for (const record of records) {
    if (++count % RECORDS_PER_PIECE === 0) yield '';
    const path = pathOfKey(record.key);
    if (path === null || path === top || path.includes('/_', top.length)) continue;
    const parent = parentOf(path);
    if (!recursive && parent !== top) continue;
    const siblings = children.get(parent);
    if (siblings === undefined) children.set(parent, [{ path, record }]);
    else siblings.push({ path, record });
  }
  return children;
}

/** Byte order without the closing slash, which would put `a-b` before `a`. */
function byName({ record: { key: a } }: Child, { record: { key: b } }: Child): number {
  const length = Math.min(a.length, b.length) - 1;
  for (let at = 0; at < length; at++) if (a[at] !== b[at]) return a[at]! - b[at]!;
  return a.length - b.length;
}
