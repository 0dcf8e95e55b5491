/**
 * Attacks on the transport (case-67, and the HTTP/2 lines of the security checklist).
 *
 * Each one is sent in full or until the server hangs up. Then: the connection is gone with a reason, the work
 * it caused is bounded by a count, nothing of it is left in the gauges, and a good client on another
 * connection was served meanwhile.
 */

import { gzipSync } from 'node:zlib';
import { beforeEach, describe, expect, test } from 'vitest';
import { encodeLiteral } from '../src/hpack/encoder.ts';
import { ErrorCode, FrameType } from '../src/http2/frame.ts';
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
  start,
} from './support/attacked-server.ts';
import {
  call,
  data,
  frame,
  grpcFields,
  headers,
  message,
  type RawPeer,
  setting,
  settings,
  uint32,
} from './support/raw-peer.ts';

test('case-67 rapid reset (CVE-2023-44487): calls are really cancelled, abandoned handlers count, the connection ends', async () => {
  const peer = attacker();
  await flood(peer, 100_000, (index) =>
    Buffer.concat([
      frame(FrameType.HEADERS, 4, odd(index), block),
      data(odd(index), message('x'), true),
      frame(FrameType.RST_STREAM, 0, odd(index), uint32(ErrorCode.CANCEL)),
    ]),
  );
  await peer.untilClosed();
  expect(peer.goaway?.debug).toBe('too many streams are reset');
  // The budget bounds the number of handlers. Each is cancelled, but counts until it responds.
  expect(handlers.held.length).toBeLessThanOrEqual(1_001);
  expect(handlers.cancels.length).toBe(handlers.held.length);
  expect(server.stats()).toMatchObject({
    streams: handlers.held.length,
    abandonedCalls: handlers.held.length,
  });
  for (const held of handlers.held) held.reply(new Uint8Array(0));
  expect(server.stats()).toMatchObject({ streams: 0, abandonedCalls: 0 });
  await goodIsServed();
});

test('case-67 cancelled calls free their places, until twice as many handlers are running', async () => {
  start({ maxConcurrentStreams: 3 });
  const peer = attacker();
  for (let index = 0; index < 6; index++) {
    peer.send(
      Buffer.concat([
        call(odd(index), '/test.Test/Hold'),
        frame(FrameType.RST_STREAM, 0, odd(index), uint32(8)),
      ]),
    );
  }
  peer.send(call(13, '/test.Test/Echo'));
  await peer.until(() => peer.resetCode(13) === ErrorCode.REFUSED_STREAM);
  expect(handlers.held).toHaveLength(6);
  handlers.held[0]!.fail(13, 'late');
  peer.send(call(15, '/test.Test/Echo'));
  expect((await peer.answered(15)).fields.get('grpc-status')).toBe('0');
  for (const held of handlers.held.slice(1)) held.reply(new Uint8Array(0));
  peer.end();
});

test('past the budget of resets new streams are refused until time has earned them, and the connection goes on', async () => {
  start({ resets: { burst: 10, perSecond: 10 } });
  const peer = attacker();
  const cancelled = (index: number) =>
    Buffer.concat([
      call(odd(index), '/test.Test/Hold'),
      frame(FrameType.RST_STREAM, 0, odd(index), uint32(8)),
    ]);
  for (let index = 0; index < 11; index++) peer.send(cancelled(index));
  peer.send(call(23, '/test.Test/Echo'));
  await peer.until(() => peer.resetCode(23) === ErrorCode.REFUSED_STREAM);
  expect([...refusals]).toEqual(['resets']);
  advance(1_000);
  peer.send(call(25, '/test.Test/Echo'));
  expect((await peer.answered(25)).fields.get('grpc-status')).toBe('0');
  expect(peer.goaway).toBeUndefined();
  for (const held of handlers.held) held.reply(new Uint8Array(0));
  peer.end();
});

test('what comes on streams that were refused is no error, however many they were', async () => {
  start({ maxConcurrentStreams: 1 });
  const peer = attacker();
  peer.send(call(1, '/test.Test/Hold'));
  const ids = Array.from({ length: 3_000 }, (_, index) => odd(index + 1));
  peer.send(Buffer.concat(ids.map((id) => frame(FrameType.HEADERS, 4, id, block))));
  peer.send(Buffer.concat(ids.map((id) => data(id, message('x'), true))));
  await peer.ping();
  expect([...refusals]).toEqual(['maxConcurrentStreams']);
  handlers.held[0]!.reply(new Uint8Array(0));
  expect((await peer.answered(1)).fields.get('grpc-status')).toBe('0');
  peer.end();
});

test('case-67 rapid reset over many connections (GHSA-hrxh): the server as a whole has a budget', async () => {
  start({ resets: { burst: 200, perSecond: 0 }, serverResets: { burst: 300, perSecond: 0 } });
  let cancelled = 0;
  for (let connection = 0; connection < 20; connection++) {
    const peer = attacker();
    await flood(peer, 1_000, (index) =>
      Buffer.concat([
        frame(FrameType.HEADERS, 4, odd(index), chatBlock),
        frame(FrameType.RST_STREAM, 0, odd(index), uint32(8)),
      ]),
    );
    await peer.ping();
    peer.end();
    cancelled = handlers.cancels.length;
  }
  // A shared budget of 300, plus each new connection's allowance.
  expect(cancelled).toBeLessThanOrEqual(300 + 20 * 22);
  await goodIsServed();
});

test.each([
  ['WINDOW_UPDATE of 0', (id: number) => frame(FrameType.WINDOW_UPDATE, 0, id, uint32(0))],
  ['WINDOW_UPDATE that overflows', (id: number) => frame(FrameType.WINDOW_UPDATE, 0, id, uint32(0x7fffffff))],
  ['PRIORITY of wrong length', (id: number) => frame(FrameType.PRIORITY, 0, id, Buffer.alloc(4))],
  [
    'PRIORITY on itself',
    (id: number) => frame(FrameType.PRIORITY, 0, id, Buffer.concat([uint32(id), Buffer.from([1])])),
  ],
  ['HEADERS without END_STREAM', (id: number) => headers(id, [['a', 'b']])],
])('case-67 MadeYouReset (CVE-2025-8671) by %s', async (_name, provoke) => {
  const peer = attacker();
  await flood(peer, 20_000, (index) =>
    Buffer.concat([frame(FrameType.HEADERS, 4, odd(index), chatBlock), provoke(odd(index))]),
  );
  await expectCalm(peer, 'too many streams are reset');
  expect(handlers.streams.length).toBeLessThanOrEqual(1_001);
  expect(handlers.cancels.length).toBe(handlers.streams.length);
});

test('case-67 MadeYouReset by DATA and HEADERS after END_STREAM', async () => {
  for (const provoke of [
    (id: number) => data(id, message('x')),
    (id: number) => headers(id, [['a', 'b']], true),
  ]) {
    start({ resets: { burst: 100, perSecond: 0 } });
    const peer = attacker();
    await flood(peer, 5_000, (index) =>
      Buffer.concat([call(odd(index), '/test.Test/Hold'), provoke(odd(index))]),
    );
    await peer.untilClosed();
    expect(peer.goaway?.debug).toBe('too many streams are reset');
    expect(handlers.held.length).toBeLessThanOrEqual(101);
    for (const held of handlers.held) held.reply(new Uint8Array(0));
    expect(server.stats().streams).toBe(0);
  }
});

test.each([
  ['full', Buffer.alloc(16_000, 0x82)],
  ['of one byte', Buffer.from([0x82])],
  ['empty', Buffer.alloc(0)],
])('case-67 CONTINUATION flood (CVE-2024-27316) with frames that are %s', async (_name, part) => {
  const peer = attacker();
  peer.send(frame(FrameType.HEADERS, 0, 1, block));
  const sent = await flood(peer, 100_000, () => frame(FrameType.CONTINUATION, 0, 1, part));
  await expectCalm(peer, 'a header block is too long');
  expect(sent).toBeLessThan(2_000);
});

test('case-67 a header block is bounded by its bytes too, in however few frames', async () => {
  start({ maxHeaderBlockBytes: 1_000 });
  const peer = attacker();
  peer.send(frame(FrameType.HEADERS, 0, 1, block));
  peer.send(frame(FrameType.CONTINUATION, 0, 1, Buffer.alloc(1_000, 0x82)));
  await expectCalm(peer, 'a header block is too long');
});

test('case-67 a connection that ends inside of a header block (CVE-2024-27983) leaves nothing', async () => {
  for (let round = 0; round < 1_000; round++) {
    const peer = attacker();
    peer.send(
      Buffer.concat([frame(FrameType.HEADERS, 0, 1, block), frame(FrameType.CONTINUATION, 0, 1, block)]),
    );
    peer.end();
  }
  await goodIsServed();
  expect(server.stats()).toMatchObject({ connections: 1, streams: 0 });
});

test.each([
  ['PING (CVE-2019-9512)', 'too_many_pings', () => frame(FrameType.PING, 0, 0, Buffer.alloc(8))],
  [
    'PING acknowledgements',
    'too many frames that do nothing',
    () => frame(FrameType.PING, 1, 0, Buffer.alloc(8)),
  ],
  ['SETTINGS (CVE-2019-9515)', 'too many SETTINGS', () => settings(setting(4, 65_535))],
  ['SETTINGS acknowledgements', 'too many SETTINGS', () => frame(FrameType.SETTINGS, 1, 0)],
  [
    'PRIORITY (CVE-2019-9513)',
    'too many frames that do nothing',
    (index: number) => frame(FrameType.PRIORITY, 0, odd(index), Buffer.from([0, 0, 0, 0, 1])),
  ],
  ['unknown frames', 'too many frames that do nothing', () => frame(0x42, 0, 0)],
  ['GOAWAY', 'too many frames that do nothing', () => frame(FrameType.GOAWAY, 0, 0, uint32(0, 0))],
  [
    'tiny WINDOW_UPDATE',
    'too many frames that do nothing',
    () => frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(1)),
  ],
])('case-67 flood of %s', async (_name, reason, next) => {
  const peer = attacker();
  const sent = await flood(peer, 100_000, next);
  await expectCalm(peer, reason);
  expect(sent).toBeLessThan(100_000);
});

test('case-67 flood of empty DATA (CVE-2019-9518)', async () => {
  const peer = attacker();
  peer.send(headers(1, grpcFields('/test.Test/Chat')));
  await flood(peer, 100_000, () => data(1, Buffer.alloc(0)));
  await expectCalm(peer, 'too many frames that do nothing');
});

test.each([
  ['RST_STREAM', frame(FrameType.RST_STREAM, 0, 1, uint32(ErrorCode.CANCEL))],
  ['WINDOW_UPDATE', frame(FrameType.WINDOW_UPDATE, 0, 1, uint32(65_535))],
  ['DATA', data(1, message('x'))],
])('case-67 flood of %s on a stream that was reset', async (_name, late) => {
  start({ idleFrames: { burst: 100, perSecond: 0 } });
  const peer = attacker();
  peer.send(frame(FrameType.HEADERS, 4, 1, chatBlock));
  peer.send(frame(FrameType.RST_STREAM, 0, 1, uint32(ErrorCode.CANCEL)));
  await flood(peer, 500, () => late);
  await expectCalm(peer, 'too many frames that do nothing');
});

test('case-67 a header list of empty names (CVE-2019-9516) is refused and kept nowhere', async () => {
  start({ resets: { burst: 50, perSecond: 0 }, idleFrames: { burst: 500, perSecond: 0 } });
  const peer = attacker();
  await flood(peer, 1_000, (index) =>
    frame(FrameType.HEADERS, 5, odd(index), Buffer.concat([block, Buffer.alloc(3_000)])),
  );
  await peer.untilClosed();
  await goodIsServed();
  expect(server.stats().streams).toBe(0);
});

test('case-67 HPACK bomb: the list is counted, answered 431 and RESOURCE_EXHAUSTED, and the connection lives', async () => {
  const peer = attacker();
  const entry = Buffer.concat([Buffer.from('4001617fa11e', 'hex'), Buffer.alloc(4000, 0x62)]);
  peer.send(frame(FrameType.HEADERS, 5, 1, Buffer.concat([block, entry])));
  const first = await peer.answered(1);
  expect(first.fields.get('grpc-status')).toBe('12');
  for (let round = 0; round < 20; round++) {
    peer.send(frame(FrameType.HEADERS, 5, 3 + 2 * round, Buffer.concat([block, Buffer.alloc(15_000, 0xbe)])));
  }
  const bombed = await peer.answered(41);
  expect([bombed.fields.get(':status'), bombed.fields.get('grpc-status')]).toEqual(['431', '8']);
  expect(peer.goaway).toBeUndefined();
  peer.end();
});

test('a header list that is too long costs its call alone, over however many frames it comes', async () => {
  const peer = attacker();
  const long = encodeLiteral(grpcFields('/test.Test/Echo', [['token', 't'.repeat(200_000)]]));
  peer.send(frame(FrameType.HEADERS, 0, 1, long.subarray(0, 16_384)));
  for (let at = 16_384; at < long.length; at += 16_384)
    peer.send(
      frame(FrameType.CONTINUATION, at + 16_384 < long.length ? 0 : 4, 1, long.subarray(at, at + 16_384)),
    );
  peer.send(data(1, message('x'), true));
  expect((await peer.answered(1)).fields.get('grpc-status')).toBe('8');
  expect([...refusals]).toEqual(['maxHeaderListBytes']);
  peer.send(call(3, '/test.Test/Echo'));
  expect((await peer.answered(3)).fields.get('grpc-status')).toBe('0');
  peer.end();
});

test('SETTINGS cost more on a connection with many streams', async () => {
  const peer = attacker();
  await flood(peer, 2_000, (index) => frame(FrameType.HEADERS, 4, odd(index), chatBlock));
  const resize = (index: number) => settings(setting(4, 65_536 + index));
  await flood(peer, 45, resize);
  await peer.ping();
  await flood(peer, 10, resize);
  expect(ends).toEqual(['too many SETTINGS']);
});

describe('gzip bombs', () => {
  const bomb = gzipSync(Buffer.alloc(100_000));
  const fields = grpcFields('/test.Test/Fail', [['grpc-encoding', 'gzip']]);
  const [HANDLED, EXHAUSTED, BROKEN] = ['5', '8', '13'];
  let peer: RawPeer;
  let calls: number;

  beforeEach(() => {
    start({ inflatedBytes: { burst: 150_000, perSecond: 100_000 }, maxRequestMessageBytes: 100_000 });
    peer = attacker();
    calls = 0;
  });

  async function statuses(...messages: Buffer[]): Promise<(string | undefined)[]> {
    const ids = messages.map(() => odd(calls++));
    for (const [index, id] of ids.entries()) {
      peer.send(Buffer.concat([headers(id, fields), data(id, message(messages[index]!, 1), true)]));
    }
    return await Promise.all(ids.map(async (id) => (await peer.answered(id)).fields.get('grpc-status')));
  }

  test('past the budget they fail, and ordinary compressed messages still pass', async () => {
    const ordinary = gzipSync('hello'.repeat(100));
    expect(await statuses(bomb, bomb, bomb, ordinary)).toEqual([HANDLED, HANDLED, EXHAUSTED, HANDLED]);
    expect([...refusals]).toEqual(['inflatedBytes']);
  });

  test('at a moderate rate they all pass', async () => {
    for (let second = 0; second < 10; second++) {
      expect(await statuses(bomb)).toEqual([HANDLED]);
      advance(1_000);
    }
  });

  test('those that turn out broken at their end are charged too', async () => {
    const broken = bomb.subarray(0, -1);
    expect(await statuses(broken, broken, broken)).toEqual([BROKEN, BROKEN, EXHAUSTED]);
  });
});

test('case-67 connections that are opened and dropped, politely or not, leave nothing (CVE-2025-23085, CVE-2026-21714)', async () => {
  for (let round = 0; round < 1_000; round++) {
    const peer = attacker();
    if (round % 2 === 0)
      peer.send(
        Buffer.concat([
          headers(1, grpcFields('/test.Test/Chat')),
          frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(0x7fffffff)),
        ]),
      );
    if (round % 3 === 0) peer.socket.end();
    else peer.end();
  }
  for (let turn = 0; turn < 5; turn++) await goodIsServed();
  advance(2_000);
  await goodIsServed();
  expect(server.stats()).toMatchObject({
    connections: 1,
    streams: 0,
    heldRequestBytes: 0,
    queuedResponseBytes: 0,
  });
});
