/** What the relay adds to the handler contract: identities, bounds on memory, and HTTP. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type ClientHttp2Session, connect, constants } from 'node:http2';
import { connect as connectTcp } from 'node:net';
import { Duplex, PassThrough } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect, onTestFinished, test, vi } from 'vitest';
import { RequestMetadata } from '../src/grpc/metadata.ts';
import {
  createGrpcServer,
  createSharedGauges,
  type Handler,
  nodeEnv,
  nodeHttpHandOver,
  type StreamCall,
  type UnaryCall,
} from '../src/index.ts';
import { CallerSlots } from '../src/relay/caller-slots.ts';
import { Kind } from '../src/relay/protocol.ts';
import { type RelayOptions, startRelay } from './support/relay.ts';

const MiB = 1024 * 1024;
const IGNORE = { onMessage() {}, onHalfClose() {} };
const until = (isSo: () => boolean) => vi.waitUntil(isSo, { timeout: 60_000, interval: 2 });

function framed(bytes: number): Buffer {
  const message = Buffer.alloc(5 + bytes);
  message.writeUInt32BE(bytes, 1);
  return message;
}

function dial(port: number): ClientHttp2Session {
  const session = connect(`http://127.0.0.1:${port}`, { maxSessionMemory: 1000 }).on('error', () => {});
  onTestFinished(() => session.destroy());
  return session;
}

function open(session: ClientHttp2Session, headers: Record<string, string> = {}) {
  const head = { ':method': 'POST', ':path': '/r.R/Call', 'content-type': 'application/grpc', ...headers };
  return session.request(head).on('error', () => {});
}

async function serve(handler: Handler, options?: RelayOptions) {
  const ping: Handler = { kind: 'unary', handle: (_, call) => call.reply(Buffer.alloc(0)) };
  const relay = await startRelay(
    new Map(Object.entries({ '/r.R/Call': handler, '/r.R/Ping': ping, own: ping })),
    options,
  );
  onTestFinished(() => relay.stop());
  const other = dial(relay.port);
  /** Round trips through the relay, so that whatever could move has had every chance to. */
  const settle = async (rounds = 20) => {
    for (let round = 0; round < rounds; round++)
      await buffer(open(other, { ':path': '/r.R/Ping' }).end(framed(0)));
  };
  return { ...relay, session: dial(relay.port), settle };
}

test('calls that share a connection each have their own metadata', async () => {
  const { session } = await serve({
    kind: 'unary',
    handle: (_, call) => call.reply(Buffer.from(call.metadata.get('token') ?? '')),
  });
  const tokens = ['a', 'a', 'b', '', 'a', 'x'.repeat(5000), 'y'.repeat(5000), 'a'];
  const answers = tokens.map((token, index) =>
    buffer(open(session, { 'grpc-timeout': `${100 + index}S`, ...(token && { token }) }).end(framed(0))),
  );
  expect((await Promise.all(answers)).map((answer) => answer.toString('utf8', 5))).toEqual(tokens);
});

test('a caller is sent once, and never mistaken for one that had its address or its slot', () => {
  const slots = new Map<number, string>();
  const send = vi.fn((slot: number, json: Buffer) => slots.set(slot, json.toString()));
  const callers = new CallerSlots(send);
  const check = (peer: string, peerCommonName: string) => {
    const slot = callers.slotOf({ peer, peerCommonName, metadata: new RequestMetadata([]) });
    expect(slots.get(slot)).toBe(JSON.stringify([peer, peerCommonName, []]));
  };
  for (const name of ['root', 'root', '']) check('peer', name);
  expect(send).toHaveBeenCalledTimes(2);
  for (let index = 0; index < 2200; index++) check(`peer ${index % 1100}`, '');
});

test('clients are not offered the internal methods', async () => {
  const { forwarder } = await serve({ kind: 'stream', open: () => IGNORE });
  expect([...forwarder.handlers.keys()]).toEqual(['/r.R/Call', '/r.R/Ping']);
});

test('a deadline cancels the handler, whose call counts as running until it answers', async () => {
  const { promise, resolve } = Promise.withResolvers<[UnaryCall, string]>();
  const { session, server, settle } = await serve({
    kind: 'unary',
    handle: (_, call) => call.onCancel((reason) => resolve([call, reason])),
  });
  const beforeMs = performance.now();
  open(session, { 'grpc-timeout': '200m' }).end(framed(0));
  const [call, reason] = await promise;
  await settle();
  expect([reason, server.stats().abandonedCalls]).toEqual(['deadline', 1]);
  expect(call.deadlineMs).toBeGreaterThanOrEqual(beforeMs + 200);
  expect(call.deadlineMs).toBeLessThanOrEqual(performance.now() + 200);
  call.reply(Buffer.alloc(0));
  await until(() => server.stats().abandonedCalls === 0);
});

test('large responses are copied only as their client reads, and cancelled ones hold up no other', async () => {
  const response = Buffer.alloc(1.25 * MiB, 'abcdefg');
  const { session, server, settle, responseBytes } = await serve(
    { kind: 'unary', handle: (_, call) => call.reply(response) },
    { limits: { connectionQueueBytes: MiB } },
  );
  const streams = Array.from({ length: 12 }, () => open(session).end(framed(0)));
  await until(() => responseBytes() > MiB);
  await settle();
  expect(responseBytes()).toBeLessThan(4 * MiB);
  for (const stream of streams.splice(1, 8)) stream.close(constants.NGHTTP2_CANCEL);
  for (const body of await Promise.all(streams.map((stream) => buffer(stream)))) {
    expect(body.subarray(5).equals(response)).toBe(true);
  }
  await until(() => server.stats().abandonedCalls === 0);
  expect(server.stats().queuedResponseBytes).toBe(0);
});

test('a call is backed up while its own connection leaves large responses unread', async () => {
  const response = Buffer.alloc(2 * MiB);
  const calls: UnaryCall[] = [];
  const { session, port } = await serve(
    { kind: 'unary', handle: (_, call) => calls.push(call) },
    { limits: { connectionQueueBytes: MiB } },
  );
  const streams = Array.from({ length: 7 }, () => open(session).end(framed(0)));
  await until(() => calls.length === streams.length);
  open(dial(port)).end(framed(0));
  await until(() => calls.length > streams.length);
  const [own, other] = calls.splice(-2) as [UnaryCall, UnaryCall];
  for (const call of calls) call.reply(response);
  expect([own.isBackedUp, other.isBackedUp]).toEqual([true, false]);
  for (const stream of streams) stream.resume();
  await until(() => own.isBackedUp === false);
  for (const call of [own, other]) call.reply(Buffer.alloc(0));
});

test.each([
  { callers: 8, least: 8, most: 9 },
  { callers: 80, least: 1, most: 40 },
])(
  'what $callers large responses have in common crosses $least to $most times',
  async ({ callers, least, most }) => {
    const common = [1.5 * MiB, 2_000, 700_000].map((bytes) => randomBytes(bytes));
    const responses = Array.from({ length: callers }, (_, index) => [
      randomBytes(10),
      ...common.slice(0, 2),
      randomBytes(index * 50),
      common[2]!,
    ]);
    const replies: (() => void)[] = [];
    const { port, responseBytes } = await serve({
      kind: 'unary',
      handle: ({ length }, call) => void replies.push(() => call.replyParts!(responses[length]!)),
    });
    const bodies = responses.map((_, index) => buffer(open(dial(port)).end(framed(index))));
    await until(() => replies.length === callers);
    for (const reply of replies) reply();
    for (const [index, body] of (await Promise.all(bodies)).entries())
      expect(body.subarray(5).equals(Buffer.concat(responses[index]!))).toBe(true);
    const crossed = responseBytes() / Buffer.concat(common).length;
    expect(crossed).toBeGreaterThan(least);
    expect(crossed).toBeLessThan(most);
  },
);

test("a thread's own call has the deadline that it names, or none", async () => {
  const deadlinesMs: number[] = [];
  const { forwarder, settle } = await serve({
    kind: 'unary',
    handle(_, call) {
      deadlinesMs.push(call.deadlineMs);
      call.reply(Buffer.of());
    },
  });
  for (const deadlineMs of [12.5, undefined])
    forwarder.call('/r.R/Call', Buffer.of(), { reply() {}, fail() {} }, deadlineMs);
  await settle();
  expect(deadlinesMs).toEqual([12.5, Number.POSITIVE_INFINITY]);
});

test('a large response crosses several MiB a turn, and no further once it is cancelled', async () => {
  const response = Buffer.alloc(64 * MiB);
  const { forwarder, settle, responseBytes } = await serve({
    kind: 'unary',
    handle: (_, call) => call.reply(response),
  });
  const sink = { reply: vi.fn(), fail: vi.fn() };
  forwarder.call('/r.R/Call', Buffer.of(), sink);
  let turns = 0;
  for (; responseBytes() < 24 * MiB; turns++) await new Promise(setImmediate);
  expect(turns).toBeLessThan(12);
  forwarder.channel.write(Kind.CANCEL, 0);
  await settle();
  expect(sink.fail).toHaveBeenCalledOnce();
  expect(responseBytes()).toBeLessThan(response.length);
});

test.each([
  ['its window', 65_535],
  ['its socket', 2 ** 30],
])('a batch is freed, but not while a response in it waits for %s', async (_, initialWindowSize) => {
  const response = Buffer.alloc(60_000, 'abcdefg');
  const { port, settle, batches } = await serve({ kind: 'unary', handle: (_, call) => call.reply(response) });
  const socket = connectTcp(port, '127.0.0.1');
  const gate = new PassThrough();
  const session = connect('http://relay', {
    maxSessionMemory: 1000,
    settings: { initialWindowSize },
    // @ts-expect-error Node's types allow only web streams in a pair.
    createConnection: () => Duplex.from({ readable: gate, writable: socket }),
  }).on('error', () => {});
  onTestFinished(() => session.destroy());
  await once(session, 'connect');
  session.setLocalWindowSize(initialWindowSize);
  const bodies: Promise<Buffer>[] = [];
  // One at a time, so that there is a moment when only the socket has anything left to send.
  for (let count = 0; count < 100; count++) {
    bodies.push(buffer(open(session).end(framed(0))));
    await settle(2);
  }
  expect(batches.some(({ detached }) => detached)).toBe(true);
  socket.pipe(gate);
  for (const body of await Promise.all(bodies)) expect(body.subarray(5).equals(response)).toBe(true);
});

test('responses that wait behind an unread one count as queued, and are reset with it', async () => {
  const response = Buffer.alloc(MiB);
  const calls: UnaryCall[] = [];
  let skippedMs = 0;
  const { session, server, settle, responseBytes } = await serve(
    { kind: 'unary', handle: (_, call) => void calls.push(call) },
    {
      limits: { connectionQueueBytes: MiB / 2, serverQueueBytes: 4 * MiB },
      env: { ...nodeEnv, monotonicMs: () => 1 + skippedMs },
    },
  );
  for (let index = 0; index < 20; index++) open(session).end(framed(0));
  await until(() => calls.length === 20);
  for (const call of calls) call.reply(response);
  await until(() => responseBytes() > MiB);
  await settle();
  expect(server.stats().queuedResponseBytes).toBeGreaterThan(19 * MiB);
  skippedMs = 6_000;
  await until(() => server.stats().queuedResponseBytes < 5 * MiB);
  await until(() => server.stats().streams === 4);
  session.destroy();
  await until(() => server.stats().queuedResponseBytes === 0);
});

test('a stream whose client does not read stops its handler', async () => {
  let written = 0;
  const pump = (call: StreamCall): void => {
    do written += 16_384;
    while (call.write(Buffer.alloc(16_384)));
    call.onDrain(() => pump(call));
  };
  const { session, settle } = await serve({
    kind: 'stream',
    open: (call) => ({ ...IGNORE, onHalfClose: () => pump(call) }),
  });
  const stream = open(session).end();
  await settle();
  expect(written).toBeLessThan(MiB);
  stream.resume();
  await until(() => written > 2 * MiB);
});

test('a part that goes to many streams crosses once a turn', async () => {
  const calls: StreamCall[] = [];
  const { session, settle, responseBytes } = await serve({
    kind: 'stream',
    open: (call) => ({ ...IGNORE, onHalfClose: () => calls.push(call) }),
  });
  const bodies = Array.from({ length: 10 }, () => buffer(open(session).end()));
  await until(() => calls.length === 10);
  const shared = [Buffer.alloc(50_000, 1), Buffer.alloc(50_000, 2)];
  for (const part of shared) {
    for (const [index, call] of calls.entries()) call.writeParts!([Buffer.of(index), part]);
    await settle();
  }
  for (const call of calls) call.end();
  for (const [index, body] of (await Promise.all(bodies)).entries()) {
    const expected = shared.flatMap((part) => [framed(50_001).subarray(0, 5), Buffer.of(index), part]);
    expect(body.equals(Buffer.concat(expected))).toBe(true);
  }
  expect(responseBytes()).toBeLessThan(110_000);
});

test('a paused stream holds one window, and all of them together no more than the backlog', async () => {
  const { session, settle, backlog, port } = await serve(
    {
      kind: 'stream',
      open(call) {
        call.pause();
        return IGNORE;
      },
    },
    { maxBacklogBytes: MiB },
  );
  const flood = Buffer.concat(Array.from({ length: 100 }, () => framed(10_000)));
  open(session).write(flood);
  await until(() => backlog.bytes > MiB / 4);
  await settle();
  expect(backlog.bytes).toBeLessThan(MiB / 3);
  const more = Array.from({ length: 5 }, () => open(session).end(flood));
  const [head] = await Promise.any(more.map((stream) => once(stream, 'response')));
  expect(head['grpc-status']).toBe('14');
  session.destroy();
  await until(() => backlog.bytes === 0);

  backlog.add(MiB);
  for (const path of ['/r.R/Ping', '/r.R/Call']) {
    const [refusal] = await once(open(dial(port), { ':path': path }).end(framed(0)), 'response');
    expect(refusal['grpc-status']).toBe('14');
  }
});

test('what a paused stream holds keeps no batch alive', async () => {
  let call: StreamCall | undefined;
  const messages: Uint8Array[] = [];
  const { session, backlog } = await serve({
    kind: 'stream',
    open(opened) {
      call = opened;
      call.pause();
      return { ...IGNORE, onMessage: (message) => messages.push(message) };
    },
  });
  open(session).write(Buffer.concat([framed(10), framed(10_000)]));
  await until(() => backlog.heldBytes > 10_000);
  call!.resume();
  expect(messages.map(({ length }) => length)).toEqual([10, 10_000]);
  expect(messages[0]!.buffer.byteLength).toBe(10);
});

test('a paused stream that fills the backlog is ended, and other calls are served', async () => {
  let call: StreamCall | undefined;
  const { session, settle, backlog, port } = await serve(
    {
      kind: 'stream',
      open(opened) {
        call = opened;
        call.pause();
        return IGNORE;
      },
    },
    { maxBacklogBytes: 10_000 },
  );
  open(session).write(framed(10_000));
  await until(() => call?.cancelled || backlog.bytes >= 10_000);
  await settle();
  expect(await buffer(open(dial(port), { ':path': '/r.R/Ping' }).end(framed(0)))).toEqual(framed(0));
  expect([call?.cancelled, backlog.bytes]).toEqual([true, 0]);
});

test('HTTP/1.1 and HTTP/2 bodies pass both ways, with the address of the client', async () => {
  const app = createServer(async (request, response) => {
    response.writeHead(201, { 'x-from': `${request.socket.remoteAddress} ${'encrypted' in request.socket}` });
    response.end(await buffer(request));
  });
  onTestFinished(() => app.close().closeAllConnections());
  const { session, port, backlog } = await serve(
    { kind: 'stream', open: () => IGNORE },
    { http: nodeHttpHandOver(app) },
  );
  const body = Buffer.alloc(2 * MiB, 'abcdefg');
  const answer = await fetch(`http://127.0.0.1:${port}/`, { method: 'POST', body });
  expect([answer.status, answer.headers.get('x-from')]).toEqual([201, '127.0.0.1 false']);
  expect(body.equals(Buffer.from(await answer.arrayBuffer()))).toBe(true);
  const stream = open(session, { 'content-type': 'text/plain' }).end(body);
  expect((await once(stream, 'response'))[0]).toMatchObject({ ':status': 201, 'x-from': '127.0.0.1 false' });
  expect(body.equals(await buffer(stream))).toBe(true);

  backlog.add(2 ** 30);
  await once(open(session, { 'content-type': 'text/plain' }).end(), 'error');
  await expect(fetch(`http://127.0.0.1:${port}/`)).rejects.toThrow();
});

test('servers with shared gauges have one limit between them', async () => {
  const options = {
    handlers: new Map<string, Handler>([
      ['/r.R/Call', { kind: 'unary', handle: (_, call) => call.fail(5, '') }],
    ]),
    limits: { maxHeldRequestBytes: 1.5 * MiB },
    sharedGauges: createSharedGauges(),
  };
  const start = async () => {
    const server = createGrpcServer(options);
    onTestFinished(() => server.close({ graceMs: 0 }));
    return { server, session: dial((await server.listen({ host: '127.0.0.1' })).port) };
  };
  const [first, second] = [await start(), await start()];
  const status = async () =>
    (await once(open(second.session).end(framed(MiB)), 'response'))[0]['grpc-status'];
  open(first.session).write(framed(MiB).subarray(0, MiB));
  await until(() => first.server.stats().heldRequestBytes >= MiB - 5);
  // Even a server without a connection reports the total.
  expect(createGrpcServer(options).stats().heldRequestBytes).toBeGreaterThanOrEqual(MiB - 5);
  expect(await status()).toBe('14');
  first.session.destroy();
  await until(() => first.server.stats().connections === 0);
  expect(await status()).toBe('5');
});
