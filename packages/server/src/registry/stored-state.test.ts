import { fromStatus, type KeyRange, KeyValue } from '@quorate/client/internal';
import { Status } from '@quorate/grpc-server';
import { expect, test } from 'vitest';
import { readStoredState } from './stored-state.ts';

const MAX_PAGE_BYTES = 1_000_000;

function storeOf(values: Record<string, string>) {
  const revisions = { createRevision: 5n, modRevision: 5n, version: 1n, lease: 0n };
  const all = Object.entries(values)
    .map(([key, value]) => new KeyValue({ key: Buffer.from(key), value: Buffer.from(value), ...revisions }))
    .sort((a, b) => Buffer.compare(a.key, b.key));
  async function range(selector: string | KeyRange, { limit = 0 } = {}) {
    const header = { revision: 5 };
    if (typeof selector === 'string') return { header };
    const found = all.filter(
      ({ key }) => Buffer.compare(key, selector.key) >= 0 && Buffer.compare(key, selector.end) < 0,
    );
    const kvs = found.slice(0, limit);
    if (kvs.reduce((sum, { value }) => sum + value.length, 0) > MAX_PAGE_BYTES)
      throw fromStatus(Status.RESOURCE_EXHAUSTED, 'the range needs too much memory');
    return { header, kvs, more: found.length > limit };
  }
  return { range } as never;
}

test('large values under one service neither fail the read nor stay in memory', async () => {
  const junk = ['services/a/instances', 'services/a/health', 'services/a/other'].flatMap((folder) =>
    Array.from({ length: 20 }, (_, index) => [`/quorate/${folder}/x${index}`, 'x'.repeat(200_000)]),
  );
  const { instances, records, derived } = await readStoredState(
    storeOf({
      ...Object.fromEntries(junk),
      '/quorate/services/b/health/one': '{"revision":5,"status":"failing","reason":"refused"}',
      '/quorate/services/b/instances/one': '{"name":"b","address":"::1","port":1,"check":{"type":"tcp"}}',
      '/skydns/foreign': '{"host":"::1"}',
    }),
  );
  expect(instances).toMatchObject([{ name: 'b', id: 'one', status: 'failing' }]);
  expect([records.size, derived.size]).toEqual([63, 21]);
  expect([...records.values()].filter(({ value }) => value.length > 0)).toHaveLength(1);
});
