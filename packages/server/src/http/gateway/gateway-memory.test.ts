import { EventEmitter } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { PassThrough } from 'node:stream';
import type { UnaryCall } from '@quorate/grpc-server';
import { schemaOf, services } from '@quorate/proto';
import { WorkQueue } from '@quorate/runtime';
import { SimEnv } from '@quorate/testing';
import { expect, test, vi } from 'vitest';
import { DomainError } from '../../errors.ts';
import { decodeJson } from '../json/decode.ts';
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
  const unconfirmed: ((error: Error | null) => void)[] = [];
  const gateway = new Gateway({
    member: {
      leader: 1n,
      ended: false,
      limits: { requestTimeoutMs: 7_000 },
      confirmRead: (_deadlineMs, done) => unconfirmed.push(done),
    },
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
  return { env, gateway, send, unconfirmed };
}

test('case-68 requests that wait for a place are bounded by their bytes; those refused hear it at once', async () => {
  const running: UnaryCall[] = [];
  const { gateway, send } = gatewayTo((_request, call) => running.push(call));
  const value = Buffer.alloc(1_500_000).toString('base64');
  const body = `{"success":[{"request_put":{"key":"YQ==","value":"${value}","prev_kv":true}},{"request_range":{}}]}`;
  const all: Response[] = [];
  // Eight run; 44 of 1.5 MB fit into 64 MiB.
  for (let count = 0; count < 60; count++) all.push(await send(body));
  expect(running).toHaveLength(8);
  expect(all.filter(({ code }) => code === 429)).toHaveLength(8);
  // A request that starts running frees its queue space for the next one.
  running[0]!.reply(new Uint8Array(0));
  expect(running).toHaveLength(9);
  expect((await send(body)).code).toBe(0);
  expect((await send(body)).code).toBe(429);
  gateway.close();
});

test('an answer that cannot be written as JSON is an error of its call alone', async () => {
  const { gateway, send } = gatewayTo((_request, call) => call.reply(Uint8Array.of(0x0f)));
  expect((await send('{}')).code).toBe(500);
  gateway.close();
});

test.each([
  [Range, '{"key":"YQ=="}', '{"key":"YQ==","serializable":true}'],
  [
    Txn,
    '{"success":[{"request_range":{"key":"YQ=="}}]}',
    '{"failure":[{"request_range":{"key":"YQ==","serializable":true}}]}',
  ],
])(
  'while there is no quorum, whatever needs none is answered: $name',
  async (method, confirmed, serializable) => {
    const request = method.request.encode(
      decodeJson(serializable, schemaOf(method.request.typeName)) as never,
    );
    const { gateway, send } = gatewayTo((bytes, call) => {
      if (Buffer.compare(bytes, request) === 0) call.reply(new Uint8Array(0));
    }, method);
    for (let count = 0; count < 100; count++) expect((await send(confirmed)).code).toBe(0);
    expect((await send(serializable)).code).toBe(200);
    gateway.close();
  },
);

const LIST = '{"key":"YQ==","range_end":"Yg=="}';
const LIST_TXN = `{"success":[{"request_range":${LIST}}]}`;

test.each([
  [Range, LIST, '{"key":"YQ=="}'],
  [
    Txn,
    LIST_TXN,
    '{"success":[{"request_put":{"key":"YQ=="}}],"failure":[{"request_range":{"key":"YQ=="}}]}',
  ],
])('single keys do not wait until a large list is read: $name', async (method, list, single) => {
  const running: UnaryCall[] = [];
  const { gateway, send } = gatewayTo((_request, call) => running.push(call), method);
  await send(list);
  running.pop()!.reply(new Uint8Array(40 * 1024 * 1024));
  await send(list);
  expect(running).toHaveLength(0);
  await send(single);
  expect(running).toHaveLength(1);
  gateway.close();
});

test.each([
  ['{"request_put":{"key":"YQ=="}}', 100],
  [`{"request_delete_range":${LIST}}`, 100],
  ['{"request_delete_range":{"key":"YQ==","prev_kv":true}}', 64],
  [`{"request_txn":${LIST_TXN}}`, 8],
])('a write needs a place only if it returns records: %s', async (step, expected) => {
  let started = 0;
  const { gateway, send } = gatewayTo(() => started++);
  for (let count = 0; count < 100; count++) await send(`{"failure":[${step}]}`);
  expect(started).toBe(expected);
  gateway.close();
});

test('a crowd of reads shares one confirmation, after which a few at a time read locally', async () => {
  const local: UnaryCall[] = [];
  const { gateway, send, unconfirmed } = gatewayTo((request, call) => {
    if (Range.request.decode(request).serializable) local.push(call);
  }, Range);
  for (let count = 0; count < 8 + 20; count++) await send(LIST);
  const last = await send(LIST);
  unconfirmed.pop()!(new DomainError('NO_LEADER'));
  expect(last.code).toBe(503);
  expect(local).toHaveLength(0);
  for (const confirm of unconfirmed) confirm(null);
  expect(local).toHaveLength(8);
  await send('{"key":"YQ==","range_end":"Yg==","serializable":true}');
  expect(local).toHaveLength(9);
  for (const call of local) call.reply(new Uint8Array(0));
  expect(local).toHaveLength(21);
  gateway.close();
});

test('a transaction that only compares needs a place, since no limit on proposals covers it', async () => {
  let started = 0;
  const { gateway, send } = gatewayTo(() => started++);
  for (let count = 0; count < 20; count++) await send(`{"compare":[${LIST}]}`);
  expect(started).toBe(8);
  gateway.close();
});

test.each([
  [100, 1],
  [100_000, 0],
])(
  'an answer of %i bytes is released once it has become text, or its client has gone',
  async (size, atOnce) => {
    const release = vi.fn();
    const answer = Range.response.encode({ kvs: [{ value: Buffer.alloc(size) }] });
    const { gateway, send } = gatewayTo((_request, call) => call.replyParts!([answer], release), Range);
    const response = await send('{}');
    expect(release).toHaveBeenCalledTimes(atOnce);
    response.emit('close');
    expect(release).toHaveBeenCalledOnce();
    gateway.close();
  },
);

const GET = '{"request_range":{"key":"YQ=="}}';
const PUT_AND_GET = `{"success":[{"request_put":{"key":"YQ=="}},${GET}],"failure":[${GET}]}`;

test('only one branch counts, and a write that has queued for a whole timeout never starts', async () => {
  const running: UnaryCall[] = [];
  const { env, gateway, send } = gatewayTo((_request, call) => running.push(call));
  for (let count = 0; count < 64; count++) await send(PUT_AND_GET);
  const late = await send(PUT_AND_GET);
  env.advance(7_001);
  await send(PUT_AND_GET);
  expect(running).toHaveLength(64);
  running[0]!.reply(new Uint8Array(0));
  expect([late.code, running.length]).toEqual([503, 65]);
  gateway.close();
});

test('a crowd of read-only transactions shares a confirmation too', async () => {
  const started: unknown[] = [];
  const { gateway, send, unconfirmed } = gatewayTo((request) => started.push(Txn.request.decode(request)));
  for (let count = 0; count < 9; count++)
    await send(`{"compare":[${LIST}],"success":[${GET},${GET}],"failure":[${GET}]}`);
  expect(started).toHaveLength(8);
  unconfirmed[0]!(null);
  const local = { requestRange: { key: { length: 1 }, serializable: true } };
  expect(started[8]).toMatchObject({ compare: [{}], success: [local, local], failure: [local] });
  gateway.close();
});
