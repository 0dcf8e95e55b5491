/** How the client makes its connections, and how calls share them. */
import { EventEmitter, once } from 'node:events';
import type { Socket } from 'node:net';
import { setImmediate as turn } from 'node:timers/promises';
import { Client as GrpcClient } from '@grpc/grpc-js';
import { RangeResponse } from '@quorate/proto';
import { describe, expect, test, vi } from 'vitest';
import { Endpoint } from '../src/endpoint.ts';
import { type Client, connect } from '../src/index.ts';
import { cleanups, frame, grpcServer, HEADERS, rawServer, useFakeServers } from './support/fake-servers.ts';

useFakeServers();

describe.each(['http', 'https'])('a handshake that hangs over %s', (scheme) => {
  async function start() {
    const greetings = new EventEmitter();
    const endpoint = await rawServer((socket) => socket.once('data', () => greetings.emit('socket', socket)));
    const client = connect(`${scheme}://${endpoint}`);
    cleanups.push(() => client.close(), vi.useRealTimers);
    client.kv.get('k', { timeoutMs: Number.POSITIVE_INFINITY }).catch(() => {});
    return { client, nextSocket: async (): Promise<Socket> => (await once(greetings, 'socket'))[0] };
  }

  test('ends with the client', async () => {
    const { client, nextSocket } = await start();
    const socket = await nextSocket();
    client.close();
    await once(socket, 'close');
  });

  test('is given up for a new connection', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'], shouldAdvanceTime: true });
    const { nextSocket } = await start();
    await nextSocket();
    await Promise.all([nextSocket(), vi.advanceTimersByTimeAsync(20_000)]);
  });
});

test('a server may send 1 MiB in a round trip', async () => {
  let windowBytes: number | undefined;
  const endpoint = await grpcServer((stream) => {
    windowBytes = stream.session?.remoteSettings.initialWindowSize;
    stream.respond({ ...HEADERS, 'grpc-status': '9' }, { endStream: true });
  });
  await using client = connect(endpoint);
  await expect(client.kv.get('k')).rejects.toThrow();
  expect(windowBytes).toBe(2 ** 20);
});

test('calls that wait for a connection share the attempts to get one', async () => {
  await using client = connect(await rawServer((socket) => socket.destroy()));
  using attempts = vi.spyOn(Endpoint.prototype, 'ready');
  const calls = Array.from({ length: 100 }, () =>
    client.kv.get('k', { timeoutMs: 100 }).catch((error) => error.code),
  );
  expect(new Set(await Promise.all(calls))).toEqual(new Set(['CONNECTION_FAILED']));
  expect(attempts.mock.calls.length).toBeLessThan(calls.length);
});

test('a burst of calls is started over several turns', async () => {
  const endpoint = await grpcServer((stream) => {
    stream.respond(HEADERS, { waitForTrailers: true });
    stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
    stream.end(frame(RangeResponse.encode({})));
  });
  await using client = connect(endpoint);
  await client.kv.get('k');
  using started = vi.spyOn(GrpcClient.prototype, 'makeUnaryRequest');
  const calls = Array.from({ length: 600 }, () => client.kv.get('k'));
  await turn();
  const inFirstTurn = started.mock.calls.length;
  await Promise.all(calls);
  expect(inFirstTurn).toBeLessThan(300);
});

test.each<[string, (client: Client) => void]>([
  ['a keep-alive', (client) => client.lease.keepAlive(1n).stop()],
  ['a watch', (client) => client.watch('k').cancel()],
])('%s that is ended at once leaves no stream open', async (_name, startAndEnd) => {
  let open = 0;
  const endpoint = await grpcServer((stream, path) => {
    open++;
    stream.resume().on('close', () => open--);
    if (path.endsWith('/Range')) stream.respond({ ...HEADERS, 'grpc-status': '9' }, { endStream: true });
  });
  await using client = connect(endpoint);
  const roundTrip = () => expect(client.kv.get('k')).rejects.toThrow();
  await roundTrip();
  startAndEnd(client);
  await turn();
  await roundTrip();
  await expect.poll(() => open, { timeout: 5_000 }).toBe(0);
});
