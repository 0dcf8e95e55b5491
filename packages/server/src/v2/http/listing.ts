/** Reads a directory at one revision and turns it into JSON, in pieces that do not hold up the event loop. */
import {
  type Cancellable,
  CompactedError,
  type KeyRecord,
  type RangeResult,
  type Store,
  StoreReplacedError,
} from '@quorate/mvcc';
import {
  decodeNode,
  fieldsOfPlainFile,
  nodeKey,
  parentOf,
  pathOfKey,
  type StoredNode,
  subtree,
  ttlOf,
} from '../../apply/v2/layout.ts';
import { promised } from '../member-calls.ts';
import { escapeLikeGo } from './exchange.ts';

const MAX_ATTEMPTS = 3;
const RECORDS_PER_PIECE = 512;
const PIECE_CHARACTERS = 32 * 1024;

interface Child {
  readonly path: string;
  readonly key: Uint8Array;
  readonly record: KeyRecord;
}

/** @returns the records that the listing needs, as they were at the time of the call */
export async function readDirectory(
  store: Store,
  path: string,
  recursive: boolean,
  caller?: Cancellable,
  onLarge?: (expectedBytes: number) => void,
): Promise<readonly KeyRecord[]> {
  if (!recursive) return promised((done) => store.children(nodeKey(path), done, caller, onLarge));
  // Without a revision, a read that a compaction overtakes would start again at a newer one.
  const range = { ...subtree(path), revision: store.revision, limit: 0, onLarge };
  return (await promised<RangeResult>((done) => store.range(range, done, caller))).records;
}

/** Repeats a whole read, with its index, when the state at which it began is gone. */
export async function restartIfOvertaken<T>(read: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await read();
    } catch (error) {
      const isOvertaken = error instanceof CompactedError || error instanceof StoreReplacedError;
      if (!isOvertaken || attempt === MAX_ATTEMPTS) throw error;
    }
  }
}

export function sizeOf(records: readonly KeyRecord[]): number {
  return records.reduce((bytes, { encoded }) => bytes + encoded.length, 0);
}

export interface Listing {
  readonly path: string;
  readonly node: StoredNode;
  readonly records: readonly KeyRecord[];
  readonly nowMs: number;
}

/** A node whose closing brace is still to come. */
interface OpenNode {
  readonly node: StoredNode;
  /** The children that are left, last first. */
  readonly rest: Child[];
  hasChildren: boolean;
}

/** The body of the response. An empty piece is a pause. */
export function* listingText(listing: Listing): Generator<string, void> {
  const children = listing.node.dir ? yield* groupByParent(listing) : null;
  const stack: OpenNode[] = [];
  const open = (path: string, node: StoredNode): string => {
    const rest = (node.dir && children?.get(path)?.sort(byName(path)).reverse()) || [];
    stack.push({ node, rest, hasChildren: false });
    return openingOf(path, node, listing.nowMs);
  };
  let text = `{"action":"get","node":${open(listing.path, listing.node)}`;
  for (let parent = stack.at(-1); parent !== undefined; parent = stack.at(-1)) {
    const child = parent.rest.pop();
    if (child === undefined) text += closingOf(stack.pop()!);
    else {
      const row = child.record.value;
      const separator = parent.hasChildren ? ',' : ',"nodes":[';
      const fields = fieldsOfPlainFile(row);
      const node = fields === null ? decodeNode(row) : null;
      if (fields !== null) text += `${separator}{"key":${JSON.stringify(child.path)},${fields}`;
      else if (node !== null) text += separator + open(child.path, node);
      else continue;
      parent.hasChildren = true;
    }
    if (text.length >= PIECE_CHARACTERS) {
      yield escapeLikeGo(text);
      text = '';
    }
  }
  yield escapeLikeGo(`${text}}\n`);
}

/** The fields of `viewOf` that precede the children. */
function openingOf(path: string, { dir, value, expiration }: StoredNode, nowMs: number): string {
  if (path === '') return '{"dir":true';
  const text = `{"key":${JSON.stringify(path)},${dir ? '"dir":true' : `"value":${JSON.stringify(value)}`}`;
  if (expiration === undefined) return text;
  const ttl = ttlOf(expiration, nowMs);
  return `${text},"expiration":"${expiration}"${ttl === undefined ? '' : `,"ttl":${ttl}`}`;
}

/** The root has no indexes. */
function closingOf({ node: { modifiedIndex, createdIndex }, hasChildren }: OpenNode): string {
  const indexes =
    createdIndex === 0 ? '' : `,"modifiedIndex":${modifiedIndex},"createdIndex":${createdIndex}`;
  return `${hasChildren ? ']' : ''}${indexes}}`;
}

function* groupByParent({ path: top, records }: Listing): Generator<string, Map<string, Child[]>> {
  const children = new Map<string, Child[]>();
  let count = 0;
  let parent: string | null = null;
  let siblings: Child[] = [];
  for (const record of records) {
    if (++count % RECORDS_PER_PIECE === 0) yield '';
    const { key } = record;
    const path = pathOfKey(key);
    if (path === null || path === top || path.includes('/_', top.length)) continue;
    const above = parentOf(path);
    // Most records have the parent of the one before, and comparing is cheaper than hashing.
    if (above !== parent) siblings = children.getOrInsert(above, []);
    parent = above;
    siblings.push({ path, key, record });
  }
  return children;
}

/** Byte order without the closing slash, which would put `a-b` before `a`. */
function byName(parent: string): (one: Child, other: Child) => number {
  // Keys that are not valid UTF-8 may differ within what reads as the same parent.
  const shared = parent.includes('\ufffd') ? 0 : nodeKey(parent).length;
  return ({ key: a }, { key: b }) => {
    const length = Math.min(a.length, b.length) - 1;
    for (let at = shared; at < length; at++) if (a[at] !== b[at]) return a[at]! - b[at]!;
    return a.length - b.length;
  };
}
