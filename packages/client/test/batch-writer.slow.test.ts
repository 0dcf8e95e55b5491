import { setImmediate as turn } from 'node:timers/promises';
import { LeaseKeepAliveRequest, services } from '@quorate/proto';
import { expect, test } from 'vitest';
import { connect } from '../src/index.ts';
import { cleanups, frame, grpcServer, useFakeServers } from './support/fake-servers.ts';

useFakeServers();

test("a stream's requests arrive once, in order, and many in a turn", async () => {
  const chunks: Buffer[] = [];
  const client = connect(
    await grpcServer((stream) => stream.on('data', (bytes: Buffer) => chunks.push(bytes))),
  );
  cleanups.push(() => client.close());
  const ids = Array.from({ length: 2_000 }, (_, i) => BigInt(i + 1));
  for (const id of ids) {
    client.lease.keepAlive(id, { deadlineMs: Number.POSITIVE_INFINITY });
    await (id % 100n === 0n ? turn() : new Promise((resolve) => process.nextTick(resolve)));
    while (chunks.length === 0) await turn();
  }
  const expected = Buffer.concat(ids.map((ID) => frame(LeaseKeepAliveRequest.encode({ ID }))));
  await expect.poll(() => Buffer.concat(chunks).equals(expected), { timeout: 20_000 }).toBe(true);
  expect(chunks.length).toBeLessThan(50);
});

test('one that is too large does not slip through behind another', async () => {
  const client = connect({ endpoints: await grpcServer(() => {}), maxSendBytes: 100 });
  cleanups.push(() => client.close());
  const ended = Promise.withResolvers();
  const listener = { onMessage() {}, onEnd: ended.resolve };
  const { rpc } = client;
  const { send } = rpc.openStream(services['etcdserverpb.Watch'].Watch, await rpc.route({}), {}, listener);
  for (const bytes of [1, 200]) send({ createRequest: { key: new Uint8Array(bytes) } });
  expect(await ended.promise).toMatchObject({ status: 'RESOURCE_EXHAUSTED' });
});
