import type { Handler } from '@quorate/grpc-server';
import { services } from '@quorate/proto';
import { SimEnv } from '@quorate/testing';
import { fastify } from 'fastify';
import { expect, test } from 'vitest';
import { openAccounts } from '../../config/accounts.ts';
import { recipeRoutes } from './plugin.ts';

const { Range, DeleteRange } = services['etcdserverpb.KV'];

test('waiters that have taken all their places do not keep out the request that would wake them', async () => {
  const allWait = Promise.withResolvers<void>();
  let waiters = 0;
  const handlers = new Map<string, Handler>([
    [Range.path, { kind: 'unary', handle() {} }],
    [
      DeleteRange.path,
      { kind: 'unary', handle: (_, call) => call.reply(DeleteRange.response.encode({ deleted: 1 })) },
    ],
  ]);
  const app = fastify().addHook('preHandler', (_request, _reply, handle) => {
    handle();
    if (++waiters === 1_000) allWait.resolve();
  });
  const env = new SimEnv();
  const memory = openAccounts(env, { memoryBytes: 128e6, maxRequestBytes: 1 });
  await app.register(recipeRoutes, { gateway: { handlers, env, memory } });
  const statusOf = async (method, url) => (await app.inject({ method, url })).statusCode;
  for (let i = 0; i < 1_000; i++) void statusOf('GET', '/barriers/b?wait=600');
  await allWait.promise;
  expect(await statusOf('GET', '/services/web?stream=true')).toBe(429);
  expect(await statusOf('DELETE', '/barriers/b')).toBe(204);
});
