/** A request of a stream that cannot be encoded, as when the host refuses memory. */
import { services } from '@quorate/proto';
import { type ServerProcess, startQuorate } from '@quorate/testing';
import { afterAll, afterEach, beforeAll, expect, test, vi } from 'vitest';
import { connect } from '../src/index.ts';

let server: ServerProcess;
beforeAll(async () => {
  server = await startQuorate();
});
afterAll(() => server?.stop());
afterEach(() => vi.restoreAllMocks());

function refuseMemory(): never {
  throw new RangeError('Array buffer allocation failed');
}

test('no watch gets the events of another', async () => {
  await using client = connect(server.endpoint);
  const watches = [client.watch('a')];
  await watches[0]!.created;
  const { request } = services['etcdserverpb.Watch'].Watch;
  const { encode } = request;
  // The first time, the request is only measured.
  vi.spyOn(request, 'encode').mockImplementationOnce(encode).mockImplementationOnce(refuseMemory);
  watches.push(client.watch('b'), client.watch('c'));
  await Promise.all(watches.map((watch) => watch.created));
  for (const key of ['c', 'b', 'a']) await client.kv.put(key, '');
  const firsts = await Promise.all(watches.map((watch) => watch.events().next()));
  expect(firsts.map(({ value }) => value?.kv.name)).toEqual(['a', 'b', 'c']);
});

test('a renewal is sent again', async () => {
  await using client = connect(server.endpoint);
  const [first, second] = [await client.lease.grant(60), await client.lease.grant(60)];
  using open = client.lease.keepAlive(first.id);
  await open[Symbol.asyncIterator]().next();
  vi.spyOn(services['etcdserverpb.Lease'].LeaseKeepAlive.request, 'encode').mockImplementationOnce(
    refuseMemory,
  );
  expect(await client.lease.keepAliveOnce(second.id)).toMatchObject({ ttlSec: 60 });
});
