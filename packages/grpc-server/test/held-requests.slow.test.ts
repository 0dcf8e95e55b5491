/**
 * What requests make the server hold besides gRPC messages: large heads, and the bodies of HTTP exchanges.
 */
import { createServer, type IncomingMessage, type RequestListener } from 'node:http';
import { setImmediate } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import type { FieldPair } from '../src/hpack/encoder.ts';
import { ErrorCode, FrameType } from '../src/http2/frame.ts';
import { nodeHttpHandOver } from '../src/index.ts';
import { advance, attacker, goodIsServed, odd, refusals, server, start } from './support/attacked-server.ts';
import {
  data,
  frame,
  grpcFields,
  headers,
  type RawPeer,
  setting,
  settings,
  uint32,
} from './support/raw-peer.ts';

const LIMIT_BYTES = 100_000;
const INITIAL_WINDOW_SIZE = 4;

function serve(onRequest: RequestListener, maxHeldRequestBytes = LIMIT_BYTES): RawPeer {
  start({ maxHeldRequestBytes }, { minTimeMs: 0 }, { http: nodeHttpHandOver(createServer(onRequest)) });
  return attacker();
}

const httpFields = (extra: readonly FieldPair[] = []): FieldPair[] => [
  [':method', 'POST'],
  [':scheme', 'http'],
  [':path', '/'],
  ...extra,
];
const heldBytes = (): number => server.stats().heldRequestBytes;
const cancel = (streamId: number): Buffer =>
  frame(FrameType.RST_STREAM, 0, streamId, uint32(ErrorCode.CANCEL));

describe.each([
  ['gRPC', (extra: readonly FieldPair[]) => grpcFields('/test.Test/Chat', extra)],
  ['HTTP', httpFields],
])('the heads of open %s streams', (_, fields) => {
  test.each<[string, FieldPair[]]>([
    ['a long value', [['cookie', 'c'.repeat(15_000)]]],
    ['many fields', Array(200).fill(['a', ''])],
  ])('are bounded: %s', async (_, extra) => {
    const peer = serve(() => {});
    for (let index = 0; index < 20; index++) peer.send(headers(odd(index), fields(extra)));
    await peer.ping();
    expect(peer.resetCode(1)).toBeUndefined();
    expect(peer.resetCode(odd(19))).toBe(ErrorCode.REFUSED_STREAM);
    expect(heldBytes()).toBeGreaterThan(LIMIT_BYTES / 2);
    expect(heldBytes()).toBeLessThanOrEqual(0.75 * LIMIT_BYTES);
    expect(refusals).toEqual(new Set(['maxHeldRequestBytes']));
    await goodIsServed();

    for (let index = 0; index < 20; index++) peer.send(cancel(odd(index)));
    await peer.ping();
    expect(heldBytes()).toBe(0);
  });

  test('are free with a token of 4 kB', async () => {
    const peer = serve(() => {}, 0);
    peer.send(headers(1, fields([['token', 't'.repeat(4_000)]])));
    await peer.ping();
    expect(server.stats()).toMatchObject({ streams: 1, heldRequestBytes: 0 });
  });
});

test('open streams are bounded over all connections, but each may have a few', async () => {
  start({ maxServerStreams: 50 });
  const peers = [attacker(), attacker()];
  for (const peer of peers) {
    for (let index = 0; index < 100; index++) peer.send(headers(odd(index), grpcFields('/test.Test/Chat')));
    await peer.ping();
  }
  expect(server.stats().streams).toBe(50 + 16);
  expect(peers[1]!.resetCode(odd(16))).toBe(ErrorCode.REFUSED_STREAM);
  expect(refusals).toEqual(new Set(['maxServerStreams']));
  await goodIsServed();
});

describe('the body of an HTTP exchange', () => {
  test.each([
    ['large frames', 1, 16_000],
    ['frames of one byte', 30, 1],
  ])('is bounded while nobody reads it: %s', async (_, frames, frameBytes) => {
    const requests: IncomingMessage[] = [];
    const peer = serve((request) => requests.push(request));
    for (let index = 0; index < 10; index++) peer.send(headers(odd(index), httpFields()));
    await peer.ping();
    for (let index = 0; index < 10; index++)
      peer.send(Buffer.concat(Array(frames).fill(data(odd(index), Buffer.alloc(frameBytes)))));
    await peer.ping();
    expect(peer.resetCode(1)).toBeUndefined();
    expect(peer.resetCode(odd(9))).toBe(ErrorCode.ENHANCE_YOUR_CALM);
    expect(requests[9]!.destroyed).toBe(true);
    expect(heldBytes()).toBeLessThanOrEqual(0.75 * LIMIT_BYTES);
    expect(refusals).toEqual(new Set(['maxHeldRequestBytes']));

    for (const request of requests) request.resume();
    await setImmediate();
    expect(heldBytes()).toBe(0);
  });

  test('may come to its end after an early answer, for which HAProxy waits', async () => {
    let answer = (): void => {};
    const http = nodeHttpHandOver(
      createServer((_, response) => {
        answer = () => response.end();
      }),
    );
    start({ streamWindowBytes: 1_000 }, { minTimeMs: 0 }, { http });
    const peer = attacker();
    const grants = () =>
      peer.frames.filter(({ type, streamId }) => type === FrameType.WINDOW_UPDATE && streamId === 1).length;
    peer.send(Buffer.concat([headers(1, httpFields()), data(1, Buffer.alloc(1_000))]));
    await peer.ping();
    answer();
    await peer.answered(1);
    await peer.ping();
    expect(grants()).toBe(1);
    peer.send(data(1, Buffer.alloc(1_000)));
    await peer.ping();
    expect(grants()).toBe(2);
    peer.send(data(1, Buffer.alloc(1_000), true));
    await peer.ping();
    expect(peer.resetCode(1)).toBeUndefined();
    expect(server.stats()).toMatchObject({ streams: 0, heldRequestBytes: 0 });
  });

  test('is not discarded for ever while the early answer stays unread', async () => {
    const http = nodeHttpHandOver(createServer((_, response) => response.end('no')));
    start({ messageTimeoutMs: 60_000 }, { minTimeMs: 0 }, { http });
    const peer = attacker();
    peer.send(settings(setting(INITIAL_WINDOW_SIZE, 0)));
    for (const id of [1, 3]) peer.send(headers(id, httpFields()));
    await expect.poll(() => server.stats().queuedResponseBytes).toBe(4);
    peer.send(Buffer.concat([data(1, Buffer.alloc(10)), data(1, Buffer.alloc(10), true)]));
    for (let round = 0; round < 3; round++) {
      expect(server.stats().streams).toBe(2);
      peer.send(data(3, Buffer.alloc(10)));
      await peer.ping();
      advance(21_000);
    }
    await peer.ping();
    expect(peer.resetCode(3)).toBe(ErrorCode.CANCEL);
    expect(refusals).toEqual(new Set(['messageTimeoutMs']));
    // A body that has ended leaves its answer to be read at leisure.
    expect(peer.resetCode(1)).toBeUndefined();
    expect(server.stats().streams).toBe(1);
  });

  test('needs no room if it is small, or read as it comes', async () => {
    const peer = serve(
      (request, response) => request.on('data', () => {}).on('end', () => response.end()),
      0,
    );
    peer.send(Buffer.concat([headers(1, httpFields()), data(1, Buffer.alloc(3_000), true)]));
    peer.send(headers(3, httpFields()));
    await peer.ping();
    peer.send(Buffer.concat([data(3, Buffer.alloc(16_000)), data(3, Buffer.alloc(16_000), true)]));
    for (const id of [1, 3]) expect((await peer.answered(id)).fields.get(':status')).toBe('200');
  });

  test('can be read in one piece that is longer than the window', async () => {
    const wantedBytes = 20 * 16_000;
    const peer = serve((request, response) => {
      request.on('readable', () => request.read(wantedBytes) && response.end());
    }, 10 * wantedBytes);
    peer.send(headers(1, httpFields()));
    for (let sent = 0; sent < wantedBytes; sent += 16_000) {
      peer.send(data(1, Buffer.alloc(16_000)));
      await peer.ping();
    }
    expect((await peer.answered(1)).fields.get(':status')).toBe('200');
  });

  test('is dropped with the answer, even if the client does not take that', async () => {
    let body: WeakRef<object> | undefined;
    const peer = serve((request, response) => {
      body = new WeakRef(request);
      response.end('unread');
    });
    peer.send(settings(setting(INITIAL_WINDOW_SIZE, 0)));
    peer.send(Buffer.concat([headers(1, httpFields()), data(1, Buffer.alloc(16_000))]));
    await peer.ping();
    await setImmediate();
    gc!();
    expect(server.stats().streams).toBe(1);
    expect(body!.deref()).toBeUndefined();
  });
});
