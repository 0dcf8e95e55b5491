/** What the keys under a prefix take up. Quorate adds that up itself. Another server sends all its keys. */
import type * as wire from '@quorate/proto';
import { type Bytes, equalBytes, toBytes, toCount } from '../base/bytes.ts';
import { checkOptions, is, type Rules } from '../base/check-options.ts';
import { CALL_RULES, type CallOptions } from '../base/options.ts';
import { printable } from '../base/printable.ts';
import { prefix as prefixRange } from '../base/range.ts';
import type { RootKeyspace } from '../keyspace/keyspace.ts';
import { callOptionsOf, checkSeparator, ifSupported, QUORATE } from '../rpc/own-service.ts';
import { folderOf } from './children.ts';
import { rangePages } from './range-pages.ts';

/** Bytes are those of keys and values. */
export interface Space {
  /** A key, a prefix up to and including the separator, or a user's name. */
  readonly name: Uint8Array;
  /** The number of current keys. */
  readonly keys: number;
  /** The size of their current versions. */
  readonly liveBytes: number;
  /** The size of older versions and of deletions, which a compaction frees. Null on etcd. */
  readonly historyBytes: number | null;
}

/** Each list begins with its largest entry. */
export interface Usage {
  readonly total: Space;
  /** The keys and folders directly under the prefix. */
  readonly children: readonly Space[];
  /** Whether the limit left out children. */
  readonly more: boolean;
  /** The largest current keys at any depth, without their history. */
  readonly largestKeys: readonly Space[];
  /** The same space by the user who wrote it. An empty name stands for no user. Null on etcd. */
  readonly writers: readonly Space[] | null;
}

export interface UsageOptions extends CallOptions {
  /** What ends a folder within a key. Default: `/`. */
  readonly separator?: Bytes;
  /** The most entries of each list. Default: 20. */
  readonly limit?: number;
}

const RULES: Rules<UsageOptions> = { separator: is.bytes, limit: is.integer, ...CALL_RULES };
const DEFAULT_LIMIT = 20;

export async function usage(client: RootKeyspace, prefix: Uint8Array, options: UsageOptions): Promise<Usage> {
  checkOptions(options, RULES);
  const separator = checkSeparator(toBytes(options.separator ?? '/'));
  const limit = (options.limit ?? 0) > 0 ? options.limit! : DEFAULT_LIMIT;
  const call = callOptionsOf(options);
  const found = await ifSupported(client.call(QUORATE.Usage, { prefix, separator, limit }, 'read', call));
  if (found === null) return await addUp(client, prefix, separator, limit, call);
  return {
    total: toSpace(found.total!),
    children: found.children.map(toSpace),
    more: found.more,
    largestKeys: found.largestKeys.map(toSpace),
    writers: found.writers.map(toSpace),
  };
}

function toSpace({ name, keys, liveBytes, historyBytes }: wire.Space): Space {
  return printable({
    name,
    keys: toCount(keys),
    liveBytes: toCount(liveBytes),
    historyBytes: toCount(historyBytes),
  });
}

type Sum = { -readonly [Field in keyof Space]: Space[Field] };

async function addUp(
  client: RootKeyspace,
  prefix: Uint8Array,
  separator: Uint8Array,
  limit: number,
  options: CallOptions,
): Promise<Usage> {
  const sumOf = (name: Uint8Array): Sum => ({ name, keys: 0, liveBytes: 0, historyBytes: null });
  // The names are copied, because each is a view of a whole page.
  const largest = (sums: Sum[]): Sum[] =>
    sums
      .sort((a, b) => b.liveBytes - a.liveBytes)
      .slice(0, limit)
      .map((sum) => printable({ ...sum, name: new Uint8Array(sum.name) }));
  const { key, end } = prefixRange(prefix);
  const total = printable(sumOf(prefix));
  let [children, largestKeys, childCount] = [[] as Sum[], [] as Sum[], 0];
  let child: Sum | null = null;
  for await (const { kvs } of rangePages(client, { key, rangeEnd: end }, options)) {
    for (const kv of kvs) {
      const name = folderOf(kv.key, prefix.length, separator) ?? kv.key;
      if (child === null || !equalBytes(child.name, name)) {
        if (child !== null) children.push(child);
        child = sumOf(name);
        childCount++;
      }
      const own = sumOf(kv.key);
      for (const sum of [total, child, own]) {
        sum.keys++;
        sum.liveBytes += kv.key.length + kv.value.length;
      }
      largestKeys.push(own);
    }
    [children, largestKeys] = [largest(children), largest(largestKeys)];
  }
  if (child !== null) children.push(child);
  return { total, children: largest(children), more: childCount > limit, largestKeys, writers: null };
}
