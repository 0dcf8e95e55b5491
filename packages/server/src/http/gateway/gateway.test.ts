import { EventEmitter } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { PassThrough } from 'node:stream';
import type { UnaryCall } from '@quorate/grpc-server';
import { services } from '@quorate/proto';
import { WorkQueue } from '@quorate/runtime';
import { SimEnv } from '@quorate/testing';
import { expect, test, vi } from 'vitest';
import { openAccounts } from '../../config/accounts.ts';
import { Gateway } from './gateway.ts';

const MANY_BYTES = 2 * 1024 * 1024;

class Response extends EventEmitter {
  headersSent = false;
  destroyed = false;
  code = 0;
  setHeader(): void {}
  writeHead(code: number): void {
    this.headersSent = true;
    this.code = code;
  }
  end(): void {}
}

const { Range, Txn } = services['etcdserverpb.KV'];

function gatewayTo(
  handle: (request: Uint8Array, call: UnaryCall) => void,
  method: typeof Range | typeof Txn = Txn,
) {
  const env = new SimEnv(1, 0);
  const gateway = new Gateway({
    memory: openAccounts(env, { maxRequestBytes: MANY_BYTES }),
    handlers: new Map([[method.path, { kind: 'unary', handle }]]),
    env,
    scheduler: new WorkQueue(env, 'text'),
    maxMessageBytes: MANY_BYTES,
    observer: null,
  });
  const send = async (body: string): Promise<Response> => {
    const request = Object.assign(new PassThrough(), { headers: {}, socket: {}, complete: true });
    const response = Object.assign(new Response(), { req: request });
    gateway.handle(
      method as never,
      request as unknown as IncomingMessage,
      response as unknown as ServerResponse,
    );
    request.end(body);
    await new Promise((resolve) => request.once('close', resolve));
    return response;
  };
  return { send };
}

test('an answer that cannot be written as JSON is an error of its call alone', async () => {
  const { send } = gatewayTo((_request, call) => call.reply(Uint8Array.of(0x0f)));
  expect((await send('{}')).code).toBe(500);
});

test.each([
  [100, 1],
  [100_000, 0],
])(
  'an answer of %i bytes is released once it has become text, or its client has gone',
  async (size, atOnce) => {
    const release = vi.fn();
    const answer = Range.response.encode({ kvs: [{ value: Buffer.alloc(size) }] });
    const { send } = gatewayTo((_request, call) => call.replyParts!([answer], release), Range);
    const response = await send('{}');
    expect(release).toHaveBeenCalledTimes(atOnce);
    response.emit('close');
    expect(release).toHaveBeenCalledOnce();
  },
);
