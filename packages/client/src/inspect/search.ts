/** Search by text, a bounded part of a range at a time. Quorate searches itself. Others send their keys. */
import { EMPTY_BYTES } from '@quorate/proto';
import { type Bytes, checkInt64, toBytes, toCount } from '../base/bytes.ts';
import { checkOptions, is, type Rules } from '../base/check-options.ts';
import { CALL_RULES, type CallOptions } from '../base/options.ts';
import { printable } from '../base/printable.ts';
import { type KeyRange, keyAfter } from '../base/range.ts';
import { KeyValue } from '../base/response.ts';
import type { RootKeyspace } from '../keyspace/keyspace.ts';
import { callOptionsOf, ifSupported, QUORATE } from '../rpc/own-service.ts';
import { rangePages } from './range-pages.ts';
import { matcherOf } from './text-match.ts';

export interface SearchMatch {
  /** It has no value. */
  readonly kv: KeyValue;
  /** The value's text around its first match. Empty if only the key matches. */
  readonly excerpt: string;
}

export interface SearchResult {
  /** In key order. There may be none although the range is not finished. */
  readonly matches: readonly SearchMatch[];
  /** The `from` with which to go on, or null if the range is finished. */
  readonly next: Uint8Array | null;
  /** How many keys this call has looked at. */
  readonly scanned: number;
  /** How many keys of the range come after them. */
  readonly remaining: number;
}

export interface SearchOptions extends CallOptions {
  /** Looks at keys alone, which is faster. */
  readonly keysOnly?: boolean;
  readonly matchCase?: boolean;
  /** The most matches to return. Default: 100. */
  readonly limit?: number;
  /** Searches the store as it was at this revision; 0 for now. */
  readonly revision?: number | bigint;
  /** The `next` of the result before. */
  readonly from?: Bytes;
}

const RULES: Rules<SearchOptions> = {
  keysOnly: is.boolean,
  matchCase: is.boolean,
  limit: is.integer,
  revision: is.integer,
  from: is.bytes,
  ...CALL_RULES,
};

const DEFAULT_LIMIT = 100;
/** The most pages that one call fetches from a server which cannot search. */
const MAX_PAGES = 8;

export async function search(
  client: RootKeyspace,
  range: KeyRange,
  text: string,
  options: SearchOptions,
): Promise<SearchResult> {
  const { keysOnly, matchCase = false, from } = checkOptions(options, RULES);
  const limit = (options.limit ?? 0) > 0 ? options.limit! : DEFAULT_LIMIT;
  const call = callOptionsOf(options);
  const key = from === undefined ? range.key : toBytes(from);
  const keys = { key, rangeEnd: range.end, keysOnly, revision: checkInt64(options.revision) };
  const found = await ifSupported(
    client.call(QUORATE.Search, { ...keys, text, matchCase, limit }, 'read', call),
  );
  if (found !== null)
    return printable({
      matches: found.matches.map(({ kv, excerpt }) => ({ kv: new KeyValue(kv!), excerpt })),
      next: found.nextKey.length === 0 ? null : found.nextKey,
      scanned: toCount(found.scanned),
      remaining: toCount(found.remaining),
    });
  const excerptOf = matcherOf(text, matchCase);
  const matches: SearchMatch[] = [];
  let [pages, scanned, remaining, last] = [0, 0, 0, key];
  for await (const { kvs, count } of rangePages(client, keys, call)) {
    remaining = toCount(count);
    for (const kv of kvs) {
      if (matches.length >= limit) break;
      const excerpt = excerptOf(kv);
      if (excerpt !== null) matches.push({ kv: new KeyValue({ ...kv, value: EMPTY_BYTES }), excerpt });
      [scanned, remaining, last] = [scanned + 1, remaining - 1, kv.key];
    }
    if (matches.length >= limit || ++pages === MAX_PAGES) break;
  }
  return printable({ matches, next: remaining > 0 ? keyAfter(last) : null, scanned, remaining });
}
