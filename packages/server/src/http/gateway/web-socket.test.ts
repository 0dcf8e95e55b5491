import type { IncomingMessage } from 'node:http';
import { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { methods } from '@quorate/proto';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Gateway } from './gateway.ts';
import type { LineSink } from './stream-call.ts';
import { WebSocketStreams } from './web-socket.ts';

const EMPTY_MESSAGE = Buffer.from([0x81, 0x80, 0, 0, 0, 0]);
const headers = {
  upgrade: 'websocket',
  'sec-websocket-version': '13',
  'sec-websocket-key': 'AAAAAAAAAAAAAAAAAAAAAA==',
};

test('a flood of frames without requests is read over several turns, and not while the call is paused', async () => {
  const call = { feed: vi.fn(), setUpstreamBytes() {}, abandon() {} };
  const openStream = vi.fn((_method, _request, _sink: LineSink) => call);
  const deferred: (() => void)[] = [];
  const gateway = { maxBodyBytes: 1024, openStream } as unknown as Gateway;
  const streams = new WebSocketStreams(gateway, { afterPoll: (callback) => void deferred.push(callback) });
  onTestFinished(() => streams.close());
  const socket = new Duplex({ read() {}, write: (_bytes, _encoding, done) => done() });
  const request = { method: 'GET', headers } as IncomingMessage;
  streams.upgrade(methods[0]!, request, socket, Buffer.alloc(0));
  const sink = openStream.mock.calls[0]![2];
  const messagesInTurn = async () => {
    call.feed.mockClear();
    for (const callback of deferred.splice(0)) callback();
    await setImmediate();
    return call.feed.mock.calls.length;
  };

  for (let read = 0; read < 4; read++) socket.push(Buffer.concat(Array(3_000).fill(EMPTY_MESSAGE)));
  expect([await messagesInTurn(), await messagesInTurn()]).toEqual([3_000, 3_000]);
  sink.pause();
  expect(await messagesInTurn()).toBe(0);
  sink.resume();
  expect(await messagesInTurn()).toBe(3_000);
});
