/** Numbers at and beyond the ends of int64. On the wire, they would wrap around and mean something else. */
import { type ServerProcess, startQuorate } from '@quorate/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Client, compare, connect } from '../src/index.ts';

let server: ServerProcess;
let client: Client;
beforeAll(async () => {
  server = await startQuorate();
  client = connect(server.endpoint);
});
afterAll(async () => {
  client?.close();
  await server?.stop();
});

const uses: Record<string, (value: number) => unknown> = {
  'a compaction': (value) => client.kv.compact(value),
  'a hash': (value) => client.maintenance.hashKv(value),
  "a watch's start": (value) => client.watch('k', { startRevision: value }),
};
for (const target of ['version', 'createRevision', 'modRevision'] as const)
  uses[`a compare's ${target}`] = (value) => compare[target]('k', '<', value);
for (const option of [
  'limit',
  'revision',
  'minModRevision',
  'maxModRevision',
  'minCreateRevision',
  'maxCreateRevision',
])
  uses[`a range's ${option}`] = (value) => client.kv.range('k', { [option]: value });

test.each(Object.entries(uses))('%s is refused outside int64', async (_, use) => {
  for (const value of [2 ** 63, Number.MAX_VALUE, -(2 ** 64)])
    await expect(async () => use(value)).rejects.toThrow('does not fit in a signed 64-bit integer');
});

test.each([2 ** 63, Number.MAX_VALUE, Infinity])('a lease of %d s is too long', async (ttlSec) => {
  await expect(client.lease.grant(ttlSec)).rejects.toMatchObject({ code: 'LEASE_TTL_TOO_LARGE' });
});

test('the ends of int64 are sent as they are', async () => {
  await client.kv.put('k', '');
  const between = [compare.version('k', '>', -(2n ** 63n)), compare.version('k', '<', 2n ** 63n - 1n)];
  const txn = client.kv.txn().if(...between);
  expect(await txn.commit()).toMatchObject({ succeeded: true });
});

test('an id beyond 64 bits does not name another lease or member', async () => {
  const { id } = await client.lease.grant(60);
  const uses: ((id: bigint) => unknown)[] = [
    (id) => client.lease.grant(60, { id }),
    (id) => client.lease.revoke(id),
    (id) => client.lease.timeToLive(id),
    (id) => client.lease.keepAliveOnce(id),
    (lease) => client.kv.put('k', '', { lease }),
    (lease) => compare.lease('k', '=', lease),
    (memberId) => client.maintenance.disarm({ memberId, kind: 'NOSPACE' }),
  ];
  for (const use of uses)
    for (const wrapped of [id + 2n ** 64n, id - 2n ** 64n])
      await expect(async () => use(wrapped)).rejects.toThrow('does not fit in 64 bits');
});

test.each([
  [2n ** 64n - 1n, -1n],
  [-(2n ** 63n), -(2n ** 63n)],
])('the id %d is the lease %d', async (given, id) => {
  expect(await client.lease.grant(60, { id: given })).toMatchObject({ id });
});
