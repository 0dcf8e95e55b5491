import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Connection } from '../src/http2/connection.ts';
import { ErrorCode, FrameType } from '../src/http2/frame.ts';
import type { Limits } from '../src/index.ts';
import {
  advance,
  attacker,
  block,
  chatBlock,
  ends,
  expectCalm,
  flood,
  goodIsServed,
  handlers,
  odd,
  refusals,
  server,
  skip,
  start,
} from './support/attacked-server.ts';
import {
  call,
  data,
  frame,
  grpcFields,
  headers,
  message,
  preface,
  RawPeer,
  setting,
  settings,
  uint32,
} from './support/raw-peer.ts';

test('case-67 answers to a peer that does not read are bounded (CVE-2019-9512)', async () => {
  start({ idleFrames: { burst: 1e6, perSecond: 0 } }, { minTimeMs: 0 });
  const peer = attacker();
  await peer.ping();
  peer.socket.pause();
  await flood(peer, 100_000, () => frame(FrameType.PING, 0, 0, Buffer.alloc(8)));
  await new Promise((resolve) => setImmediate(resolve));
  expect(ends).toEqual(['the peer does not read our answers']);
  await goodIsServed();
  expect(server.stats().connections).toBe(1);
});

test('a stream whose reset is one unread frame too many is closed once', async () => {
  start({ maxUnreadControlBytes: 100 });
  const peer = attacker();
  for (let index = 0; index < 20; index++) peer.send(frame(FrameType.HEADERS, 4, odd(index), chatBlock));
  await peer.ping();
  peer.socket.pause();
  for (const stream of handlers.streams) stream.write(new Uint8Array(60_000));
  await goodIsServed();
  peer.send(Buffer.concat(handlers.streams.map((_, index) => headers(odd(index), [['a', 'b']]))));
  await goodIsServed();
  expect(ends).toEqual(['the peer does not read our answers']);
  expect(server.stats().streams).toBe(0);
});

test('case-67 a window held open and a socket not read (CVE-2019-9517): bytes bounded, then cut off', async () => {
  const peer = attacker();
  await peer.ping();
  peer.send(
    Buffer.concat([
      settings(setting(4, 0x7fffffff)),
      frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(0x7fff0000)),
    ]),
  );
  await peer.ping();
  peer.socket.pause();
  for (let index = 0; index < 100; index++) peer.send(call(odd(index), '/test.Test/Big', '1000000'));
  await goodIsServed();
  // 32 MiB queued, and no call beyond that is computed until it has gone.
  expect(server.stats().queuedResponseBytes).toBeLessThan(34 * 1024 * 1024);
  expect(server.stats().queuedResponseBytes).toBeGreaterThan(30 * 1024 * 1024);
  advance(40_000);
  expect(ends).toEqual(['the peer does not read']);
  expect(server.stats()).toMatchObject({ queuedResponseBytes: 0, streams: 0, connections: 1 });
  await goodIsServed();
});

test('case-67 tiny windows (CVE-2019-9511): one byte for each frame of the peer, until it is too much', async () => {
  const peer = attacker();
  peer.send(Buffer.concat([settings(setting(4, 0)), call(1, '/test.Test/Big', '1000000')]));
  const sent = await flood(peer, 100_000, () => frame(FrameType.WINDOW_UPDATE, 0, 1, uint32(1)));
  await expectCalm(peer, 'too many frames that do nothing');
  expect(sent).toBeLessThan(20_000);
});

test('case-67 streams whose windows stay shut are given up when the server is short of memory, oldest first', async () => {
  start({ serverQueueBytes: 2_500_000 });
  const peer = attacker();
  peer.send(settings(setting(4, 0)));
  peer.send(call(1, '/test.Test/Big', '1000000'));
  await peer.ping();
  skip(100);
  peer.send(Buffer.concat([headers(3, grpcFields('/test.Test/Chat'))]));
  await peer.ping();
  handlers.streams[0]!.write(new Uint8Array(1_000_000));
  handlers.streams[0]!.write(new Uint8Array(1_000_000));
  advance(7_000);
  await peer.until(() => peer.resetCode(1) === ErrorCode.INTERNAL_ERROR);
  expect(peer.resetCode(3)).toBeUndefined();
  expect(server.stats().queuedResponseBytes).toBe(2_000_010);
  peer.end();
});

test('answers for a peer that has stopped are given up when the server is short of memory, before its time is up', async () => {
  start({ serverQueueBytes: 2_500_000, writeTimeoutMs: 300_000 });
  const peer = attacker();
  await peer.ping();
  peer.send(
    Buffer.concat([
      settings(setting(4, 0x7fffffff)),
      frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(0x7fff0000)),
    ]),
  );
  await peer.ping();
  peer.socket.pause();
  for (let index = 0; index < 5; index++) peer.send(call(odd(index), '/test.Test/Big', '1000000'));
  await goodIsServed();
  expect(server.stats().queuedResponseBytes).toBeGreaterThan(2_500_000);
  advance(10_000);
  expect(server.stats().queuedResponseBytes).toBeLessThan(2_500_000);
  expect([...refusals]).toEqual(['serverQueueBytes']);
  expect(ends).toEqual([]);
  await goodIsServed();
  peer.end();
});

test('a stream whose window SETTINGS shrinks below zero waits until it is open again', async () => {
  const peer = attacker();
  peer.send(Buffer.concat([settings(setting(4, 1 << 20)), call(1, '/test.Test/Big', '100000')]));
  await peer.until(() => peer.find(FrameType.DATA, 1));
  peer.send(Buffer.concat([settings(setting(4, 0)), frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(1 << 20))]));
  await peer.ping();
  expect(server.stats().queuedResponseBytes).toBe(100_005);
  peer.send(frame(FrameType.WINDOW_UPDATE, 0, 1, uint32(1 << 20)));
  expect((await peer.answered(1)).body).toHaveLength(100_005);
  peer.end();
});

test("streams behind the connection's shut window are given up too when memory is short", async () => {
  start({ serverQueueBytes: 500_000 });
  const peer = attacker();
  peer.send(Buffer.concat([settings(setting(4, 0x7fffffff)), call(1, '/test.Test/Big', '1000000')]));
  await peer.until(() => peer.find(FrameType.DATA, 1));
  advance(8_000);
  expect(server.stats().queuedResponseBytes).toBe(0);
  peer.end();
});

test('requests that wait behind unread answers count as held, and go when they are cancelled', async () => {
  start({ connectionQueueBytes: 1_000, maxHeldRequestBytes: 25_000 });
  const peer = attacker();
  peer.send(Buffer.concat([settings(setting(4, 0)), call(1, '/test.Test/Big', '2000')]));
  for (const id of [3, 5, 7]) peer.send(call(id, '/test.Test/Echo', new Uint8Array(10_000)));
  expect((await peer.answered(7)).fields.get('grpc-status')).toBe('14');
  peer.send(frame(FrameType.RST_STREAM, 0, 3, uint32(ErrorCode.CANCEL)));
  await peer.ping();
  expect(server.stats().heldRequestBytes).toBe(10_005);
  peer.send(settings(setting(4, 65_535)));
  expect((await peer.answered(5)).body).toHaveLength(10_005);
  expect(server.stats().heldRequestBytes).toBe(0);
  peer.end();
});

test('they are not held for ever', async () => {
  start({ connectionQueueBytes: 1_000 });
  const peer = attacker();
  peer.send(Buffer.concat([settings(setting(4, 0)), call(1, '/test.Test/Big', '2000')]));
  peer.send(call(3, '/test.Test/Echo'));
  await peer.ping();
  advance(62_000);
  expect(server.stats().heldRequestBytes).toBe(0);
  expect((await peer.answered(3)).fields.get('grpc-status')).toBe('4');
  peer.end();
});

test('a call that was admitted in time learns that its own connection is backed up', async () => {
  start({ connectionQueueBytes: 1_000 });
  const [stuck, other] = [attacker(), attacker()];
  stuck.send(settings(setting(4, 0)));
  for (const peer of [stuck, other]) {
    peer.send(Buffer.concat([call(1, '/test.Test/Hold'), call(3, '/test.Test/Big', '2000')]));
    await peer.ping();
  }
  await other.answered(3);
  expect(handlers.held.map(({ isBackedUp }) => isBackedUp)).toEqual([true, false]);
  for (const peer of [stuck, other]) peer.end();
});

/** A peer with shut windows and an unread answer on stream 1, for which the call on stream 3 waits. */
async function withWaitingCall(limits: Partial<Limits> = {}): Promise<RawPeer> {
  start({ connectionQueueBytes: 1_000, ...limits }, { minTimeMs: 0 });
  const peer = attacker();
  peer.send(settings(setting(4, 0)));
  for (const id of [1, 3]) peer.send(call(id, '/test.Test/Big', '2000'));
  await peer.ping();
  return peer;
}

/** Lets a tick pass, and acknowledges the PING that it brings, after the frames in `before`. */
async function answerPing(peer: RawPeer, ...before: Buffer[]): Promise<void> {
  const seen = peer.frames.length;
  advance(1_000);
  await peer.ping();
  const pings = peer.frames.slice(seen).filter(({ type, flags }) => type === FrameType.PING && flags === 0);
  peer.send(Buffer.concat([...before, ...pings.map(({ payload }) => frame(FrameType.PING, 1, 0, payload))]));
  // The second lets the flush that follows the first go by.
  await peer.ping();
  await peer.ping();
}

const begun = (peer: RawPeer) =>
  peer.frames
    .filter(({ type, flags }) => type === FrameType.HEADERS && (flags & 1) === 0)
    .map(({ streamId }) => streamId);

test("an answer that a proxy's client does not read holds up no other call for long", async () => {
  const peer = await withWaitingCall();
  expect(begun(peer)).toEqual([1]);
  await answerPing(peer);
  expect(begun(peer)).toEqual([1, 3]);
  // Whether such an answer is read after all or cancelled, it leaves no room behind.
  await answerPing(peer);
  peer.send(frame(FrameType.WINDOW_UPDATE, 0, 1, uint32(3_000)));
  expect((await peer.answered(1)).body).toHaveLength(2_005);
  peer.send(frame(FrameType.RST_STREAM, 0, 3, uint32(ErrorCode.CANCEL)));
  for (const id of [5, 7]) peer.send(call(id, '/test.Test/Big', '2000'));
  await peer.ping();
  expect(begun(peer)).toEqual([1, 3, 5]);
  peer.end();
});

test('it still does if its window was only on the way', async () => {
  const peer = await withWaitingCall();
  await answerPing(peer, frame(FrameType.WINDOW_UPDATE, 0, 1, uint32(10)));
  expect(begun(peer)).toEqual([1]);
  peer.end();
});

test('and while the server is short of memory', async () => {
  const peer = await withWaitingCall({ serverQueueBytes: 2_000 });
  await answerPing(peer);
  expect(begun(peer)).toEqual([1]);
  peer.end();
});

test('express calls pass such requests, until their own answers pile up', async () => {
  start({ connectionQueueBytes: 8_000 }, {}, { isExpress: (_path, request) => request.length !== 4 });
  const peer = attacker();
  const ask = (id: number, bytes: number) => peer.send(call(id, '/test.Test/Big', `${bytes}`));
  const answered = () => [1, 3, 5, 7, 9].filter((id) => peer.find(FrameType.HEADERS, id));
  peer.send(settings(setting(4, 0)));
  for (const id of [1, 3]) ask(id, 9_000);
  for (const id of [5, 7, 9]) ask(id, 600);
  await peer.ping();
  expect(answered()).toEqual([1, 5, 7]);
  peer.send(frame(FrameType.WINDOW_UPDATE, 0, 5, uint32(1_000)));
  await peer.until(() => peer.find(FrameType.HEADERS, 9));
  expect(answered()).toEqual([1, 5, 7, 9]);
  peer.send(settings(setting(4, 65_535)));
  expect((await peer.answered(3)).body).toHaveLength(9_005);
  peer.end();
});

test.each([
  { bytesPerSecond: 300_000, addedBytes: 0, refused: [] },
  { bytesPerSecond: 300_000, addedBytes: 400_000, refused: ['serverQueueBytes'] },
  { bytesPerSecond: 20_000, addedBytes: 0, refused: ['serverQueueBytes'] },
])('streams may wait long for their turns if the backlog shrinks: %o', async (row) => {
  const { bytesPerSecond, addedBytes, refused } = row;
  start({ serverQueueBytes: 1_000 });
  const peer = attacker();
  for (let index = 0; index < 300; index++) peer.send(call(odd(index), '/test.Test/Hold'));
  await peer.ping();
  for (const held of handlers.held.slice(8)) held.reply(new Uint8Array(50_000));
  const dataBytes = () =>
    peer.frames.reduce((sum, { type, payload }) => sum + (type === FrameType.DATA ? payload.length : 0), 0);
  for (let second = 0; second < 8; second++) {
    handlers.held[second]!.reply(new Uint8Array(addedBytes));
    peer.send(frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(bytesPerSecond)));
    const grantedBytes = 65_535 + (second + 1) * bytesPerSecond;
    await vi.waitUntil(() => dataBytes() === grantedBytes || refusals.size > 0, { interval: 1 });
    advance(1_000);
  }
  expect([...refusals]).toEqual(refused);
  peer.end();
});

test('a stream that lags holds up no calls, and is reset with a code after which clients resume', async () => {
  start({ connectionQueueBytes: 1_000, serverQueueBytes: 1_000 });
  const peer = attacker();
  peer.send(Buffer.concat([settings(setting(4, 100)), headers(1, grpcFields('/test.Test/Chat'))]));
  await peer.ping();
  handlers.streams[0]!.write(new Uint8Array(10_000));
  peer.send(call(3, '/test.Test/Echo'));
  expect((await peer.answered(3)).fields.get('grpc-status')).toBe('0');
  advance(7_000);
  await peer.until(() => peer.resetCode(1) === ErrorCode.INTERNAL_ERROR);
  peer.end();
});

test('writing to many connections is spread over turns, and reaches all', async () => {
  const peers = Array.from({ length: 10 }, attacker);
  for (const peer of peers) {
    peer.send(headers(1, grpcFields('/test.Test/Chat')));
    await peer.ping();
  }
  const flush = Connection.prototype.flush;
  const flushes = vi.spyOn(Connection.prototype, 'flush').mockImplementation(function (this: Connection) {
    skip(8);
    flush.call(this);
  });
  onTestFinished(() => flushes.mockRestore());
  for (const stream of handlers.streams) stream.write(new Uint8Array(10));
  await new Promise((resolve) => setImmediate(resolve));
  expect(flushes).toHaveBeenCalledTimes(3);
  for (const peer of peers) await peer.until(() => peer.find(FrameType.DATA, 1));
});

test('errors for a peer that does not read are bounded, although flow control does not cover them', async () => {
  const peer = attacker();
  await peer.ping();
  peer.socket.pause();
  await flood(peer, 10_000, (index) => call(odd(index), '/test.Test/Fail', 'x'.repeat(200)));
  expect(ends).toEqual(['the peer does not read our answers']);
  expect(server.stats().streamsTotal).toBeLessThan(2_000);
});

test.each([
  ['frame', data(1, message('hello')), (bytes: Buffer) => bytes],
  ['message', message('hello'), (bytes: Buffer) => data(1, bytes)],
])('a stream that goes on has no timeout, even if each read ends within a %s', async (_name, unit, wrap) => {
  const peer = attacker();
  peer.send(Buffer.concat([headers(1, grpcFields('/test.Test/Chat')), wrap(unit.subarray(0, 7))]));
  for (let count = 0; count < 10; count++) {
    peer.send(wrap(Buffer.concat([unit.subarray(7), unit.subarray(0, 7)])));
    await goodIsServed();
    advance(10_000);
  }
  expect([...refusals]).toEqual([]);
  peer.end();
});

test.each([
  ['no byte at all', Buffer.alloc(0), 10_000],
  ['half a preface', preface.subarray(0, 20), 10_000],
  ['a preface without its SETTINGS', preface.subarray(0, 26), 20_000],
  ['half a frame', Buffer.concat([preface, call(1, '/test.Test/Echo').subarray(0, 30)]), 20_000],
  ['half a header block', Buffer.concat([preface, frame(FrameType.HEADERS, 0, 1, block)]), 20_000],
])('case-67 slowloris: %s', async (_name, bytes, limitMs) => {
  const peer = new RawPeer(server);
  if (bytes.length > 0) peer.send(bytes);
  await goodIsServed();
  advance(limitMs - 2_000);
  await goodIsServed();
  expect(peer.closed).toBe(false);
  advance(4_000);
  await peer.untilClosed();
  await goodIsServed();
  expect(server.stats()).toMatchObject({ connections: 1, streams: 0, heldRequestBytes: 0 });
});

test('case-67 slowloris: half a message ends its stream, for unary and streaming calls', async () => {
  const peer = attacker();
  peer.send(
    Buffer.concat([headers(1, grpcFields('/test.Test/Echo')), data(1, message('hello').subarray(0, 7))]),
  );
  peer.send(
    Buffer.concat([headers(3, grpcFields('/test.Test/Chat')), data(3, message('hello').subarray(0, 7))]),
  );
  peer.send(headers(5, grpcFields('/test.Test/Chat')));
  await peer.ping();
  expect(server.stats().heldRequestBytes).toBeGreaterThan(0);
  advance(62_000);
  expect((await peer.answered(1)).fields.get('grpc-status')).toBe('4');
  expect((await peer.answered(3)).fields.get('grpc-status')).toBe('4');
  // A stream with no incomplete message may stay idle indefinitely.
  expect(peer.answer(5)).toBeUndefined();
  expect(server.stats()).toMatchObject({ heldRequestBytes: 0, streams: 1 });
  peer.end();
});

test('case-64 lying lengths: what a prefix claims is not allocated', async () => {
  const peer = attacker();
  const claim = Buffer.concat([Buffer.from([0]), uint32(2 * 1024 * 1024), Buffer.from('x')]);
  for (let index = 0; index < 1_000; index++) {
    peer.send(Buffer.concat([headers(odd(index), grpcFields('/test.Test/Echo')), data(odd(index), claim)]));
  }
  await goodIsServed();
  await goodIsServed();
  expect(server.stats().streams).toBe(1_000);
  expect(server.stats().heldRequestBytes).toBeLessThan(1_000 * 64);
  peer.end();
});

test('case-68 bytes of incomplete requests are bounded over the whole server', async () => {
  start({ maxHeldRequestBytes: 100_000 });
  const peer = attacker();
  const part = Buffer.concat([Buffer.from([0]), uint32(50_000), Buffer.alloc(15_000)]);
  for (let index = 0; index < 10; index++) {
    peer.send(Buffer.concat([headers(odd(index), grpcFields('/test.Test/Echo')), data(odd(index), part)]));
  }
  expect((await peer.answered(19)).fields.get('grpc-status')).toBe('14');
  expect(server.stats().heldRequestBytes).toBeLessThanOrEqual(100_000);
  await goodIsServed();
  peer.end();
});

test('a socket that takes everything gets megabytes in a turn, but not everything', async () => {
  let written = 0;
  const socket = new Duplex({
    writableHighWaterMark: 1 << 30,
    read() {},
    write(chunk: Buffer, _encoding, done) {
      written += chunk.length;
      done();
    },
  });
  server.handleConnection(Object.assign(socket, { setNoDelay() {} }) as unknown as Socket);
  const windows = [
    settings(setting(4, 0x7fffffff)),
    frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(0x7fff0000)),
  ];
  socket.push(Buffer.concat([preface, ...windows, call(1, '/test.Test/Big', '20000000')]));
  let most = 0;
  for (let turn = 0; turn < 20; turn++) {
    const before = written;
    await new Promise((resolve) => setImmediate(resolve));
    most = Math.max(most, written - before);
  }
  socket.destroy();
  expect(written).toBeGreaterThan(20_000_000);
  expect(most).toBeLessThan(10_000_000);
});
