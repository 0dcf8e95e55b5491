/** Reads of ranges of any size, all at one revision. */
import { type Client, rangePages } from '@quorate/client/core';
import { type Init, type KeyValue, type RangeRequest, services } from '@quorate/proto';

const { Range } = services['etcdserverpb.KV'];

/** The keys of `rangePages`, one by one. */
export async function* rangeKeys(
  client: Client,
  request: Init<RangeRequest>,
): AsyncGenerator<KeyValue, void, void> {
  for await (const { kvs } of rangePages(client, request)) yield* kvs;
}

/** The store's revision now, for reads that have to agree with each other. */
export async function currentRevision(client: Client, key: Uint8Array): Promise<bigint> {
  const { header } = await client.call(Range, { key, countOnly: true }, 'read');
  return header?.revision ?? 0n;
}
