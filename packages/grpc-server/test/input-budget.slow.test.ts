/** Input that is slow to handle is spread over turns. The clock here moves only with the bytes handled. */
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { connect } from 'node:http2';
import { PassThrough } from 'node:stream';
import { expect, onTestFinished, test } from 'vitest';
import {
  createGrpcServer,
  type Handler,
  type HandlerTable,
  nodeEnv,
  nodeHttpHandOver,
} from '../src/index.ts';
import { startRelay } from './support/relay.ts';

const KIB = 1024;
const CLIENTS = 16;
const PIECES = 128;
/** A whole gRPC message. */
const PIECE = Buffer.alloc(4 * KIB);
PIECE.writeUInt32BE(PIECE.length - 5, 1);
const BODY = Buffer.concat(Array(PIECES).fill(PIECE));
const host = '127.0.0.1';

async function start(isRelayed: boolean) {
  const bytes = { total: 0, inTurn: 0, mostInTurn: 0 };
  function count(length: number): void {
    if (bytes.inTurn === 0) setImmediate(() => (bytes.inTurn = 0));
    bytes.total += length;
    bytes.inTurn += length;
    bytes.mostInTurn = Math.max(bytes.mostInTurn, bytes.inTurn);
  }
  const env = { ...nodeEnv, monotonicMs: () => 1 + bytes.total / KIB };
  const handlers: HandlerTable = new Map([
    [
      '/test/Upload',
      {
        kind: 'stream',
        open: (call) => ({ onMessage: () => count(PIECE.length), onHalfClose: () => call.end() }),
      },
    ],
  ]);
  const http = nodeHttpHandOver(
    createServer((body, response) =>
      body.on('data', (part) => count(part.length)).on('end', () => response.end()),
    ),
  );
  if (isRelayed) {
    const { port, stop } = await startRelay(handlers, { env, http });
    onTestFinished(stop);
    return { port, bytes };
  }
  const server = createGrpcServer({ handlers, env, http });
  onTestFinished(() => server.close({ graceMs: 0 }));
  return { port: (await server.listen({ host, port: 0 })).port, bytes };
}

/** Each connects, and returns the stream for its request's body. */
const CLIENT_OF = {
  async 'HTTP/1.1'(port: number) {
    const upload = request({ host, port, method: 'POST', agent: false, headers: { expect: '100-continue' } });
    await once(upload, 'continue');
    return upload.on('response', (response) => response.resume());
  },
  async gRPC(port: number, path = '/test/Upload') {
    const session = connect(`http://${host}:${port}`);
    onTestFinished(() => session.destroy());
    await once(session, 'remoteSettings');
    return session.request({
      ':method': 'POST',
      ':path': path,
      'content-type': 'application/grpc',
    });
  },
};

test.each([
  { protocol: 'HTTP/1.1', isRelayed: false },
  { protocol: 'HTTP/1.1', isRelayed: true },
  { protocol: 'gRPC', isRelayed: false },
  { protocol: 'gRPC', isRelayed: true },
] as const)('$protocol uploads take many turns (relayed: $isRelayed)', async ({ protocol, isRelayed }) => {
  const { port, bytes } = await start(isRelayed);
  const uploads = await Promise.all(Array.from({ length: CLIENTS }, () => CLIENT_OF[protocol](port)));
  await Promise.all(uploads.map((upload) => once(upload.end(BODY), 'response')));
  expect(bytes.total).toBe(CLIENTS * BODY.length);
  expect(bytes.mostInTurn).toBeLessThan(bytes.total / 5);
});

test('a flood waits in its sockets while the other thread is behind, and a light client passes', async () => {
  const messages = 2_000;
  let handled = 0;
  let handledBeforeLight = 0;
  const flood: Handler = {
    kind: 'stream',
    open: (call) => ({ onMessage: () => void handled++, onHalfClose: () => call.end() }),
  };
  const light: Handler = {
    kind: 'unary',
    handle(_, call) {
      handledBeforeLight = handled;
      call.reply(Buffer.of());
    },
  };
  const handlers = new Map(Object.entries({ '/test/Upload': flood, '/test/Light': light }));
  const { port, stop, stallHandlers } = await startRelay(handlers, {
    env: { ...nodeEnv, monotonicMs: () => 1 },
  });
  onTestFinished(stop);
  const uploads = await Promise.all(Array.from({ length: CLIENTS }, () => CLIENT_OF.gRPC(port)));
  const lightCall = await CLIENT_OF.gRPC(port, '/test/Light');
  const settle = async () => {
    for (let turn = 0; turn < 100; turn++) await new Promise(setImmediate);
  };

  const resume = stallHandlers();
  for (const upload of uploads) upload.end(Buffer.alloc(5 * messages));
  await settle();
  lightCall.end(Buffer.alloc(5));
  await settle();
  resume();
  await Promise.all([lightCall, ...uploads].map((call) => once(call, 'response')));
  expect(handled).toBe(CLIENTS * messages);
  expect(handledBeforeLight).toBeLessThan(handled / 4);
});

test('the first requests of an HTTP/1.1 connection are handled in the call that the budget admitted', () => {
  let requests = 0;
  const socket = new PassThrough().pause();
  socket.unshift('GET / HTTP/1.1\r\nHost: x\r\n\r\n'.repeat(3));
  nodeHttpHandOver(createServer(() => requests++)).connection(socket as never);
  expect(requests).toBe(3);
  socket.destroy();
});
