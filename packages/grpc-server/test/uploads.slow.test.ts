/** Unary requests that are longer than a stream's window take turns. */
import { beforeEach, expect, test } from 'vitest';
import { ErrorCode, FrameType } from '../src/http2/frame.ts';
import {
  advance,
  block,
  attacker as connect,
  goodIsServed,
  handlers,
  server,
  start,
} from './support/attacked-server.ts';
import { data, frame, message, type RawPeer, uint32 } from './support/raw-peer.ts';

const WINDOW_BYTES = 1_000;
const request = message(Uint8Array.from({ length: 6_000 }, (_, at) => at));

beforeEach(() =>
  start({ streamWindowBytes: WINDOW_BYTES, concurrentUploadBytes: request.length }, { minTimeMs: 0 }),
);

async function begin(peer: RawPeer, ids: readonly number[], bytes = WINDOW_BYTES): Promise<void> {
  for (const id of ids)
    peer.send(Buffer.concat([frame(FrameType.HEADERS, 4, id, block), data(id, request.subarray(0, bytes))]));
  await peer.ping();
}

async function finish(peer: RawPeer, id: number): Promise<void> {
  peer.send(data(id, request.subarray(WINDOW_BYTES), true));
  await peer.ping();
}

const cancel = (peer: RawPeer, id: number) =>
  peer.send(frame(FrameType.RST_STREAM, 0, id, uint32(ErrorCode.CANCEL)));

/** The streams that have been asked for the rest. */
async function started(peer: RawPeer): Promise<number[]> {
  await peer.ping();
  return peer.frames
    .filter(({ type, streamId }) => type === FrameType.WINDOW_UPDATE && streamId > 0)
    .map(({ streamId }) => streamId);
}

test('the next request is asked for when the handler of the last has ended', async () => {
  const peer = connect();
  await begin(peer, [1, 3, 5]);
  await finish(peer, 1);
  expect(await started(peer)).toEqual([1]);
  await goodIsServed();
  handlers.held[0]!.reply(Buffer.from('done'));
  expect(await started(peer)).toEqual([1, 3]);
  await finish(peer, 3);
  cancel(peer, 3);
  expect(await started(peer)).toEqual([1, 3]);
  handlers.held[1]!.reply(Buffer.from('late'));
  expect(await started(peer)).toEqual([1, 3, 5]);
});

test.each([10, 400])('a waiting request that began with %i bytes holds only its window', async (bytes) => {
  const peer = connect();
  await begin(peer, [1], 10);
  const before = server.stats().heldRequestBytes;
  await begin(peer, [3], bytes);
  peer.send(data(3, request.subarray(bytes, WINDOW_BYTES)));
  await peer.ping();
  expect(server.stats().heldRequestBytes - before).toBe(WINDOW_BYTES);
});

test('requests that are cancelled or lose their connection give up their places', async () => {
  const [gone, peer] = [connect(), connect()];
  await begin(gone, [1, 3, 5]);
  await begin(peer, [1, 3, 5]);
  cancel(peer, 1);
  expect(await started(peer)).toEqual([]);
  gone.socket.end();
  await gone.untilClosed();
  expect(await started(peer)).toEqual([3]);
  cancel(peer, 3);
  expect(await started(peer)).toEqual([3, 5]);
});

test('a stalled connection holds another up for two turns, however many requests it has', async () => {
  const [stalled, peer] = [connect(), connect()];
  await begin(stalled, [1, 3, 5, 7, 9]);
  await begin(peer, [1]);
  advance(2_000);
  expect(await started(stalled)).toEqual([1, 3]);
  expect(await started(peer)).toEqual([1]);
  // An overdue request is still served, and its end makes no room for a second time.
  await finish(stalled, 1);
  handlers.held[0]!.reply(Buffer.from('done'));
  expect((await stalled.answered(1)).fields.get('grpc-status')).toBe('0');
  expect(await started(stalled)).toEqual([1, 3]);
});

test('a slow handler holds the next request back, but not for ever', async () => {
  const peer = connect();
  await begin(peer, [1, 3]);
  await finish(peer, 1);
  advance(7_000);
  expect(await started(peer)).toEqual([1]);
  advance(4_500);
  expect(await started(peer)).toEqual([1, 3]);
});

test('requests whose handlers run keep their room, however quickly further ones could arrive', async () => {
  start({ streamWindowBytes: WINDOW_BYTES, concurrentUploadBytes: 8 * request.length }, { minTimeMs: 0 });
  const peer = connect();
  await begin(
    peer,
    Array.from({ length: 20 }, (_, at) => 2 * at + 1),
  );
  const first = await started(peer);
  for (const id of first) await finish(peer, id);
  expect(await started(peer)).toEqual(first);
});

test('a mere claim starts at once if there is room, but gets no place in line', async () => {
  const peer = connect();
  await begin(peer, [1, 3], 10);
  await begin(peer, [5]);
  cancel(peer, 1);
  expect(await started(peer)).toEqual([1, 5]);
});

test('one connection leaves room to others', async () => {
  start({ streamWindowBytes: WINDOW_BYTES, concurrentUploadBytes: 16 * request.length }, { minTimeMs: 0 });
  const [greedy, other] = [connect(), connect()];
  await begin(
    greedy,
    Array.from({ length: 20 }, (_, at) => 2 * at + 1),
  );
  await begin(other, [1]);
  expect((await started(greedy)).length).toBeLessThan(16);
  expect(await started(other)).toEqual([1]);
});

test.each([WINDOW_BYTES, request.length])(
  'a request of %i bytes leaves its window open, or nghttp2 would not send the empty frame that ends it',
  async (bytes) => {
    const peer = connect();
    const whole = message(new Uint8Array(bytes - 5));
    peer.send(Buffer.concat([frame(FrameType.HEADERS, 4, 1, block), data(1, whole.subarray(0, 500))]));
    await peer.ping();
    peer.send(data(1, whole.subarray(500)));
    await peer.ping();
    const granted = peer.frames
      .filter(({ type, streamId }) => type === FrameType.WINDOW_UPDATE && streamId === 1)
      .reduce((sum, { payload }) => sum + payload.readUInt32BE(0), WINDOW_BYTES);
    expect(granted).toBe(bytes + 1);
  },
);
