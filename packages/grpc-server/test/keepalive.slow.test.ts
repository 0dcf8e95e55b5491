/** The life of a connection: pings, bandwidth probes, age and shutdown. */

import { expect, test, vi } from 'vitest';
import type { ConnectionHost } from '../src/http2/connection.ts';
import { ErrorCode, FrameType } from '../src/http2/frame.ts';
import { BANDWIDTH_PROBE, PROBE_INTERVAL_MS } from '../src/http2/probe-pacer.ts';
import { Setting } from '../src/http2/settings.ts';
import {
  advance,
  attacker,
  ends,
  good,
  handlers,
  odd,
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
  setting,
  settings,
  uint32,
} from './support/raw-peer.ts';

test('keepalive: pings closer than the minimum are struck, three times', async () => {
  const peer = attacker();
  peer.send(headers(1, grpcFields('/test.Test/Chat')));
  for (let round = 0; round < 5; round++) {
    await peer.ping();
    skip(5_000);
  }
  for (let round = 0; round < 3; round++) await peer.ping();
  peer.send(frame(FrameType.PING, 0, 0, Buffer.alloc(8)));
  await peer.untilClosed();
  expect(peer.goaway).toEqual({ code: ErrorCode.ENHANCE_YOUR_CALM, debug: 'too_many_pings' });
});

test("grpc-go's bandwidth probes are all acknowledged, those in quick succession a little later", async () => {
  const peer = attacker();
  const probe = frame(FrameType.PING, 0, 0, BANDWIDTH_PROBE);
  let calls = 0;
  const acknowledgedAfter = async (...frames: Buffer[]) => {
    const streamId = 2 * calls++ + 1;
    peer.send(Buffer.concat([...frames, call(streamId, '/test.Test/Echo')]));
    await peer.answered(streamId);
    return peer.frames.filter(({ payload }) => payload.equals(BANDWIDTH_PROBE)).length;
  };
  expect(await acknowledgedAfter(probe)).toBe(1);
  expect(await acknowledgedAfter(probe)).toBe(1);
  // Any other PING is answered although time stands still.
  await peer.ping();
  // At most one probe waits.
  expect(await acknowledgedAfter(probe)).toBe(2);
  advance(PROBE_INTERVAL_MS);
  expect(await acknowledgedAfter()).toBe(3);
  advance(PROBE_INTERVAL_MS);
  expect(await acknowledgedAfter(probe)).toBe(4);
  peer.end();
});

test.each([
  ['is answered at once if responses wait behind a window that has not grown', 5_000, 10_000, 3],
  ['waits if no response does', 5_000, 100, 2],
  ['waits if the window has grown', 12_000, 15_000, 2],
])('a bandwidth probe %s', async (_name, windowBytes, responseBytes, acknowledged) => {
  const peer = attacker();
  const probe = frame(FrameType.PING, 0, 0, BANDWIDTH_PROBE);
  peer.send(Buffer.concat([probe, probe, call(1, '/test.Test/Echo', Buffer.alloc(10_000))]));
  await peer.answered(1);
  advance(PROBE_INTERVAL_MS);
  peer.send(settings(setting(Setting.INITIAL_WINDOW_SIZE, windowBytes)));
  peer.send(call(3, '/test.Test/Echo', Buffer.alloc(responseBytes)));
  await peer.until(() => peer.find(FrameType.DATA, 3));
  peer.send(probe);
  await peer.ping();
  expect(peer.frames.filter(({ payload }) => payload.equals(BANDWIDTH_PROBE))).toHaveLength(acknowledged);
  peer.end();
});

test('the buffers of large requests are dropped after the last connection has closed', async () => {
  const { reassemblyPool } = server as unknown as ConnectionHost;
  const peer = attacker();
  const request = message(Buffer.alloc(30_000));
  peer.send(headers(1, grpcFields('/test.Test/Echo')));
  peer.send(data(1, request.subarray(0, 15_000), false));
  peer.send(data(1, request.subarray(15_000), true));
  await peer.answered(1);
  for (const each of [peer, good]) each.end();
  await vi.waitUntil(() => server.stats().connections === 0, { timeout: 10_000 });
  expect(reassemblyPool.keptBytes).toBeGreaterThan(0);
  for (let tick = 0; tick < 3; tick++) advance(1_000);
  expect(reassemblyPool.keptBytes).toBe(0);
});

test('keepalive: a client without streams needs permission', async () => {
  const peer = attacker();
  for (let round = 0; round < 3; round++) {
    await peer.ping();
    skip(60_000);
  }
  peer.send(frame(FrameType.PING, 0, 0, Buffer.alloc(8)));
  await peer.untilClosed();
  start({}, { permitWithoutStream: true });
  const permitted = attacker();
  for (let round = 0; round < 6; round++) {
    await permitted.ping();
    skip(6_000);
  }
  expect(permitted.closed).toBe(false);
  permitted.end();
});

test('keepalive: answers wipe the strikes, since clients measure the path with pings', async () => {
  const peer = attacker();
  for (let round = 0; round < 20; round++) {
    peer.send(call(odd(round), '/test.Test/Echo'));
    await peer.answered(odd(round));
    await peer.ping();
  }
  expect(peer.closed).toBe(false);
  peer.end();
});

test('keepalive: a ping and a tiny window update for each small message are no flood, however many', async () => {
  start({ idleFrames: { burst: 100, perSecond: 0, perSentFrame: 2 } });
  const peer = attacker();
  peer.send(headers(1, grpcFields('/test.Test/Chat')));
  await peer.ping();
  const answer = Buffer.concat([
    frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(6)),
    frame(FrameType.PING, 0, 0, Buffer.alloc(8)),
  ]);
  for (let round = 0; round < 1_000; round++) {
    const before = peer.frames.length;
    handlers.streams[0]!.write(Buffer.from('x'));
    await peer.until(() => peer.frames.length > before);
    peer.send(answer);
  }
  await peer.ping();
  expect(peer.goaway).toBeUndefined();
  peer.end();
});

test('keepalive: a half-open connection is noticed by a ping that stays unanswered', async () => {
  start({}, { intervalMs: 30_000, timeoutMs: 20_000 });
  const peer = attacker();
  peer.send(headers(1, grpcFields('/test.Test/Chat')));
  await peer.ping();
  advance(31_000);
  await peer.until(() => peer.frames.some((each) => each.type === FrameType.PING && each.flags === 0));
  advance(10_000);
  expect(peer.closed).toBe(false);
  advance(12_000);
  await peer.untilClosed();
  expect(ends).toContain('keepalive: the peer does not answer');
  expect(handlers.cancels).toEqual(['cancelled']);
});

test('age: a connection is asked to go, and its calls may end', async () => {
  start({}, { maxAgeMs: 60_000, maxAgeGraceMs: 60_000 });
  const peer = attacker();
  peer.send(headers(1, grpcFields('/test.Test/Chat')));
  await peer.ping();
  advance(70_000);
  await peer.until(() => peer.frames.filter((each) => each.type === FrameType.GOAWAY).length === 2);
  peer.send(data(1, message('late'), true));
  expect((await peer.answered(1)).fields.get('grpc-status')).toBe('0');
  await peer.untilClosed();
});

test('a connection whose stream ids run out is asked to go, and its calls may take their time', async () => {
  start({}, { maxAgeGraceMs: 5_000 });
  const peer = attacker();
  const streamId = 2 ** 31 - 2 ** 26 + 1;
  peer.send(headers(streamId, grpcFields('/test.Test/Chat')));
  await peer.ping();
  advance(10_000);
  await peer.ping();
  expect(peer.frames.some((each) => each.type === FrameType.GOAWAY)).toBe(true);
  advance(10_000);
  peer.send(data(streamId, message('late'), true));
  expect((await peer.answered(streamId)).fields.get('grpc-status')).toBe('0');
  await peer.untilClosed();
});

test('close: two GOAWAYs, new streams are not served, running calls end, the deadline cuts the rest', async () => {
  const peer = attacker();
  peer.send(Buffer.concat([call(1, '/test.Test/Hold'), headers(3, grpcFields('/test.Test/Chat'))]));
  await peer.ping();
  const closing = server.close({ graceMs: 5_000 });
  const drainPing = await peer.until(() =>
    peer.frames.find((each) => each.type === FrameType.PING && each.flags === 0),
  );
  peer.send(Buffer.concat([call(5, '/test.Test/Echo'), frame(FrameType.PING, 1, 0, drainPing.payload)]));
  await peer.until(() => peer.frames.filter((each) => each.type === FrameType.GOAWAY).length === 2);
  expect(
    peer.frames.filter((each) => each.type === FrameType.GOAWAY).map((each) => each.payload.readUInt32BE(0)),
  ).toEqual([2 ** 31 - 1, 5]);
  peer.send(call(7, '/test.Test/Echo'));
  handlers.held[0]!.reply(Buffer.from('done'));
  expect((await peer.answered(1)).fields.get('grpc-status')).toBe('0');
  expect(peer.answer(7)).toBeUndefined();
  advance(5_100);
  await closing;
  await peer.untilClosed();
  expect(handlers.cancels).toContain('cancelled');
  expect(server.stats().connections).toBe(0);
});

test('close: an answer that is given just before the deadline is still written', async () => {
  const peer = attacker();
  peer.send(call(1, '/test.Test/Hold'));
  await peer.ping();
  const closing = server.close({ graceMs: 0 });
  handlers.held[0]!.reply(Buffer.from('done'));
  advance(1);
  await closing;
  await peer.untilClosed();
  expect(peer.answer(1)?.fields.get('grpc-status')).toBe('0');
});
