/** Sees the flat key space as folders: the children of a prefix, with the number of keys in each. */
import { type Client, prefixEnd, prefix as prefixRange } from '@quorate/client/core';
import { keyAfter, rangePages } from './range-pages.ts';

export interface Child {
  /** A whole key, or a folder's prefix up to and including the separator. */
  readonly path: Uint8Array;
  readonly isFolder: boolean;
  readonly keys: number;
}

export interface Level {
  readonly prefix: Uint8Array;
  readonly separator: Uint8Array;
  /** 0 stands for the current revision. */
  readonly revision: bigint;
}

/**
 * Yields the children in key order. The rest of a folder that does not end within a page is skipped, not
 * read: each page says how many keys remain, so a child's count is the difference to the next child's.
 */
export async function* children(client: Client, level: Level): AsyncGenerator<Child, void, void> {
  const { key, end: rangeEnd } = prefixRange(level.prefix);
  const folderOf = (path: Uint8Array): Uint8Array | null => {
    const at = Buffer.from(path.buffer, path.byteOffset, path.length).indexOf(
      level.separator,
      level.prefix.length,
    );
    return at < 0 ? null : path.subarray(0, at + level.separator.length);
  };
  const resumeAt = (last: Uint8Array): Uint8Array | null => {
    const folder = folderOf(last);
    if (folder === null) return keyAfter(last);
    const end = prefixEnd(folder);
    // A folder of 0xff bytes has no successor, and its end wraps around.
    return Buffer.compare(end, folder) > 0 ? end : null;
  };
  const request = { key, rangeEnd, revision: level.revision, keysOnly: true };
  // The latest child's `keys` counts it and all that follows, until the next child is known.
  let latest: Child | null = null;
  for await (const page of rangePages(client, request, resumeAt)) {
    let remaining = Number(page.count);
    for (const kv of page.kvs) {
      if (!latest?.isFolder || Buffer.compare(latest.path, kv.key.subarray(0, latest.path.length)) !== 0) {
        if (latest !== null) yield { ...latest, keys: latest.keys - remaining };
        const folder = folderOf(kv.key);
        latest = { path: folder ?? kv.key, isFolder: folder !== null, keys: remaining };
      }
      remaining--;
    }
  }
  if (latest !== null) yield latest;
}
