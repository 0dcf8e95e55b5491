/** The connection must survive when all its calls time out at once, as when a cluster has no leader. */
import { Client, credentials, status } from '@grpc/grpc-js';
import { expect, test } from 'vitest';
import { createGrpcServer } from '../src/index.ts';
import { testHandlers } from './support/handlers.ts';

const same = (bytes: Buffer) => bytes;

test('3,000 calls that are cancelled at once are refused nothing', async () => {
  const handlers = testHandlers();
  const refusals: string[] = [];
  const server = createGrpcServer({
    handlers: handlers.table,
    onRefusal: ({ reason }) => refusals.push(reason),
  });
  const { port } = await server.listen({ host: '127.0.0.1' });
  const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure());
  const ends: Promise<number>[] = [];
  const calls = Array.from({ length: 3_000 }, () => {
    const end = Promise.withResolvers<number>();
    ends.push(end.promise);
    return client.makeUnaryRequest('/test.Test/Hold', same, same, Buffer.from('x'), (error) =>
      end.resolve(error?.code ?? status.OK),
    );
  });
  while (handlers.held.length < calls.length) await new Promise((resolve) => setImmediate(resolve));
  for (const call of calls) call.cancel();
  expect(new Set(await Promise.all(ends))).toEqual(new Set([status.CANCELLED]));
  for (const held of handlers.held) held.reply(new Uint8Array(0));
  const answer = await new Promise((resolve) => {
    client.makeUnaryRequest('/test.Test/Echo', same, same, Buffer.from('x'), (error, bytes) =>
      resolve(error ?? String(bytes)),
    );
  });
  expect(answer).toBe('x');
  expect(refusals).toEqual([]);
  expect(server.stats()).toMatchObject({ connectionsTotal: 1, abandonedCalls: 0 });
  client.close();
  await server.close({ graceMs: 100 });
});
