/** Input that is slow to handle is spread over turns. The clock here moves only with the bytes handled. */
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { connect } from 'node:http2';
import { expect, onTestFinished, test } from 'vitest';
import { createGrpcServer, type HandlerTable, nodeEnv, nodeHttpHandOver } from '../src/index.ts';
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
  async gRPC(port: number) {
    const session = connect(`http://${host}:${port}`);
    onTestFinished(() => session.destroy());
    await once(session, 'remoteSettings');
    return session.request({
      ':method': 'POST',
      ':path': '/test/Upload',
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
