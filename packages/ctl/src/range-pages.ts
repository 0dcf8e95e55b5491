/** Reads a range of any size in pages, all at one revision, so that memory stays bounded. */
import type { Client } from '@quorate/client/core';
import { type Init, type KeyValue, type RangeRequest, type RangeResponse, services } from '@quorate/proto';

const { Range } = services['etcdserverpb.KV'];

/** The first page is small, because nothing is known yet about the size of the values. */
const FIRST_PAGE_KEYS = 64;
/** Later pages grow to about this size. etcd counts the rest of the range for each, so few are better. */
const PAGE_BYTES = 4 * 2 ** 20;
/** What a decoded key costs beyond its bytes. */
const KEY_OVERHEAD = 200;

/**
 * @param request in key order and without filters by revision. Its `limit` applies to all pages together.
 * @param resumeAt chooses where the next page starts, and so may skip keys
 * @throws ClientError COMPACTED if the revision is compacted before the last page
 */
export async function* rangePages(
  client: Client,
  request: Init<RangeRequest>,
  resumeAt: (lastKey: Uint8Array) => Uint8Array | null = keyAfter,
): AsyncGenerator<RangeResponse, void, void> {
  let { key, revision = 0n } = request;
  let left = Number(request.limit ?? 0) > 0 ? Number(request.limit) : Number.POSITIVE_INFINITY;
  for (let pageKeys = FIRST_PAGE_KEYS; ;) {
    const limit = Math.min(pageKeys, left);
    const page = await client.call(Range, { ...request, key, revision, limit }, 'read');
    yield page;
    left -= page.kvs.length;
    const last = page.kvs.at(-1);
    const next = page.more && left > 0 && last !== undefined ? resumeAt(last.key) : null;
    if (next === null) return;
    key = next;
    if (revision <= 0n) revision = page.header?.revision ?? 0n;
    const bytes = page.kvs.reduce((sum, kv) => sum + kv.key.length + kv.value.length + KEY_OVERHEAD, 0);
    pageKeys = Math.ceil(pageKeys * Math.min(2, PAGE_BYTES / bytes));
  }
}

/** The keys of `rangePages`, one by one. */
export async function* rangeKeys(
  client: Client,
  request: Init<RangeRequest>,
): AsyncGenerator<KeyValue, void, void> {
  for await (const { kvs } of rangePages(client, request)) yield* kvs;
}

/** The smallest key that is greater than `key`. */
export function keyAfter(key: Uint8Array): Uint8Array {
  return Buffer.concat([key, Uint8Array.of(0)]);
}

/** The store's revision now, for reads that have to agree with each other. */
export async function currentRevision(client: Client, key: Uint8Array): Promise<bigint> {
  const { header } = await client.call(Range, { key, countOnly: true }, 'read');
  return header?.revision ?? 0n;
}
