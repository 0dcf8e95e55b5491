/** Reads a range of any size in pages, all at one revision, so that memory stays bounded. */
import { type Init, type RangeRequest, type RangeResponse, services } from '@quorate/proto';
import type { CallOptions } from '../base/options.ts';
import { keyAfter } from '../base/range.ts';
import type { RootKeyspace } from '../keyspace/keyspace.ts';

const { Range } = services['etcdserverpb.KV'];

/** The first page is small, because nothing is known yet about the size of the values. */
const FIRST_PAGE_KEYS = 64;
/** Later pages grow to about this size. etcd counts the rest of the range for each, so few are better. */
const PAGE_BYTES = 4 * 2 ** 20;
/** What a decoded key costs beyond its bytes. */
const KEY_OVERHEAD = 200;

/**
 * Reads a range of any size as wire messages, all at one revision.
 * @param request in key order and without filters by revision. Its `limit` applies to all pages together.
 * @param resumeAt chooses where the next page starts, and so may skip keys
 * @param maxPageKeys keeps pages small for a reader that wants only the start of each
 * @throws ClientError COMPACTED if the revision is compacted before the last page
 */
export async function* rangePages(
  client: RootKeyspace,
  request: Init<RangeRequest>,
  options: CallOptions = {},
  resumeAt: (lastKey: Uint8Array) => Uint8Array | null = keyAfter,
  maxPageKeys: number = Number.POSITIVE_INFINITY,
): AsyncGenerator<RangeResponse, void, void> {
  let { key, revision = 0n } = request;
  let left = Number(request.limit ?? 0) > 0 ? Number(request.limit) : Number.POSITIVE_INFINITY;
  for (let pageKeys = FIRST_PAGE_KEYS; ;) {
    const limit = Math.min(pageKeys, left, maxPageKeys);
    const page = await client.call(Range, { ...request, key, revision, limit }, 'read', options);
    yield page;
    left -= page.kvs.length;
    const last = page.kvs.at(-1);
    const next = page.more && left > 0 && last !== undefined ? resumeAt(last.key) : null;
    if (next === null) return;
    key = next;
    if (revision <= 0n) revision = page.header?.revision ?? 0n;
    const bytes = page.kvs.reduce((sum, kv) => sum + kv.key.length + kv.value.length + KEY_OVERHEAD, 0);
    pageKeys = Math.ceil(limit * Math.min(2, PAGE_BYTES / bytes));
  }
}
