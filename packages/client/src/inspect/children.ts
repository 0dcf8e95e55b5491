/** Sees the flat key space as folders: the children of a prefix, with the number of keys in each. */
import { type Bytes, checkInt64, equalBytes, idOf, toBytes } from '../base/bytes.ts';
import { checkOptions, is, type Rules } from '../base/check-options.ts';
import { CALL_RULES, type CallOptions } from '../base/options.ts';
import { printable } from '../base/printable.ts';
import { type KeyRange, keyAfter, prefixEnd, prefix as prefixRange, rangeContains } from '../base/range.ts';
import type { RootKeyspace } from '../keyspace/keyspace.ts';
import { callOptionsOf, checkSeparator } from '../rpc/own-service.ts';
import { rangePages } from './range-pages.ts';

export interface Child {
  /** A whole key, or a folder's prefix up to and including the separator. */
  readonly path: Uint8Array;
  readonly isFolder: boolean;
  readonly keys: number;
}

export interface ChildrenOptions extends CallOptions {
  /** What ends a folder within a key. Default: `/`. */
  readonly separator?: Bytes;
  /** Lists the store as it was at this revision; 0 for now. */
  readonly revision?: number | bigint;
  /** The `path` of a child. The list begins after it. */
  readonly after?: Bytes;
  /**
   * Lists and counts only this part of the prefix, such as what a user may read. It must lie under the
   * prefix.
   */
  readonly within?: KeyRange;
  /**
   * The most keys to read in one call. A small number makes the first children of a large store come soonest.
   */
  readonly pageSize?: number;
}

const RULES: Rules<ChildrenOptions> = {
  separator: is.bytes,
  revision: is.integer,
  after: is.bytes,
  within: is.object,
  pageSize: is.positive,
  ...CALL_RULES,
};

/** The folder directly under a prefix of `prefixLength` bytes that holds `key`, or null if there is none. */
export function folderOf(key: Uint8Array, prefixLength: number, separator: Uint8Array): Uint8Array | null {
  for (let at = key.indexOf(separator[0]!, prefixLength); at >= 0; at = key.indexOf(separator[0]!, at + 1))
    if (separator.every((byte, i) => key[at + i] === byte)) return key.subarray(0, at + separator.length);
  return null;
}

/**
 * The rest of a folder that does not end within a page is skipped, not read: each page says how many keys
 * remain, so a child's count is the difference to the next child's.
 */
export async function* children(
  client: RootKeyspace,
  prefix: Uint8Array,
  options: ChildrenOptions,
): AsyncGenerator<Child, void, void> {
  checkOptions(options, RULES);
  const separator = checkSeparator(toBytes(options.separator ?? '/'));
  const range = options.within ?? prefixRange(prefix);
  const resumeAt = (last: Uint8Array): Uint8Array | null => {
    const folder = folderOf(last, prefix.length, separator);
    if (folder === null) return keyAfter(last);
    const end = prefixEnd(folder);
    // A folder of 0xff bytes has no successor, and its end wraps around.
    return idOf(end) > idOf(folder) ? end : null;
  };
  const key = options.after === undefined ? range.key : resumeAt(toBytes(options.after));
  if (key === null || !rangeContains(range, key)) return;
  const request = { key, rangeEnd: range.end, revision: checkInt64(options.revision), keysOnly: true };
  // The latest child's `keys` counts it and all that follows, until the next child is known.
  let latest: Child | null = null;
  for await (const page of rangePages(client, request, callOptionsOf(options), resumeAt, options.pageSize)) {
    let remaining = Number(page.count);
    for (const kv of page.kvs) {
      if (!latest?.isFolder || !equalBytes(latest.path, kv.key.subarray(0, latest.path.length))) {
        if (latest !== null) yield printable({ ...latest, keys: latest.keys - remaining });
        const folder = folderOf(kv.key, prefix.length, separator);
        latest = { path: folder ?? kv.key, isFolder: folder !== null, keys: remaining };
      }
      remaining--;
    }
  }
  if (latest !== null) yield printable(latest);
}
