import { EventEmitter } from 'node:events';
import { Readable } from 'node:stream';
import type { Handler } from '@quorate/grpc-server';
import { services } from '@quorate/proto';
import { SimEnv } from '@quorate/testing';
import { expect, test } from 'vitest';
import type { GatewayOptions } from '../gateway/gateway.ts';
import { ResponseMemoryLimiter } from '../gateway/memory-limiter.ts';
import { RecipeApi } from './api.ts';

const { Range, DeleteRange } = services['etcdserverpb.KV'];

test('waiters that have taken all their places do not keep out the request that would wake them', async () => {
  const env = new SimEnv();
  const handlers = new Map<string, Handler>([
    [Range.path, { kind: 'unary', handle() {} }],
    [
      DeleteRange.path,
      { kind: 'unary', handle: (_, call) => call.reply(DeleteRange.response.encode({ deleted: 1 })) },
    ],
  ]);
  const api = new RecipeApi({ handlers, env } as unknown as GatewayOptions, new ResponseMemoryLimiter(env));
  const statusOf = (method: string, url: string) =>
    new Promise<number>((resolve) => {
      const request = Object.assign(Readable.from([]), { method, url, headers: {}, socket: {} });
      const writeHead = (code: number): unknown => {
        resolve(code);
        return response;
      };
      const response = Object.assign(new EventEmitter(), { req: request, writeHead, end() {} });
      void api.handle(request as never, response as never);
    });
  for (let i = 0; i < 4_096; i++) void statusOf('GET', '/barriers/b?wait=600');
  expect(await statusOf('GET', '/services/web?stream=true')).toBe(429);
  expect(await statusOf('DELETE', '/barriers/b')).toBe(204);
});
