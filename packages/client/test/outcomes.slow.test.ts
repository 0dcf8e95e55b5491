/** What the error of a call tells: whether a write may have happened, and who made the call. */
import type { ServerHttp2Stream } from 'node:http2';
import { type ErrorCode, errorFacts, GrpcStatus, PutResponse, wireStatus } from '@quorate/proto';
import { expect, test } from 'vitest';
import { type Client, connect } from '../src/index.ts';
import { answer, grpcServer, refuse, useFakeServers } from './support/fake-servers.ts';

useFakeServers();

type Fate = (stream: ServerHttp2Stream, client: Client, aborter: AbortController) => void;
const known =
  (code: ErrorCode): Fate =>
  (stream) =>
    refuse(stream, wireStatus(code), errorFacts[code].message);

test.each<[string, boolean, Fate]>([
  ['CONNECTION_LOST', true, (stream) => stream.session?.destroy()],
  ['REQUEST_TIMED_OUT', true, known('REQUEST_TIMED_OUT')],
  ['CANCELLED', true, (_stream, _client, aborter) => aborter.abort()],
  ['CLOSED', true, (_stream, client) => client.close()],
  ['STATUS', true, (stream) => refuse(stream, GrpcStatus.INTERNAL, 'the proxy has failed')],
  [
    'STATUS',
    true,
    (stream) => answer(stream, PutResponse.encode({ prevKv: { value: new Uint8Array(200) } })),
  ],
  ['STATUS', false, (stream) => refuse(stream, GrpcStatus.PERMISSION_DENIED, 'not through this proxy')],
  ['NO_LEADER', false, known('NO_LEADER')],
  ['LEASE_NOT_FOUND', false, known('LEASE_NOT_FOUND')],
])(
  'a write that was sent and fails with %s leaves its outcome unknown: %s',
  async (code, outcomeUnknown, fate) => {
    const aborter = new AbortController();
    const endpoints = await grpcServer((stream) => fate(stream, client, aborter));
    await using client: Client = connect({ endpoints, maxReceiveBytes: 100 });
    await expect(client.kv.put('k', 'v', { signal: aborter.signal })).rejects.toMatchObject({
      code,
      outcomeUnknown,
    });
  },
);

test('a timeout leaves the outcome unknown only for a write that was sent', async () => {
  await using client = connect(await grpcServer(() => {}));
  await new Promise((resolve) =>
    client.onConnectionChange(({ state }) => state === 'connected' && resolve(0)),
  );
  const code = 'DEADLINE_EXCEEDED';
  await expect(client.kv.put('k', 'v', { timeoutMs: 100 })).rejects.toMatchObject({
    code,
    outcomeUnknown: true,
  });
  await expect(client.kv.get('k', { timeoutMs: 10 })).rejects.toMatchObject({ code, outcomeUnknown: false });
  await expect(client.kv.put('k', 'v', { timeoutMs: 0 })).rejects.toMatchObject({
    code,
    outcomeUnknown: false,
  });
});

test('a write that waits for a login or a connection has changed nothing', async () => {
  const endpoints = await grpcServer((stream) =>
    known('REQUEST_TIMED_OUT')(stream, waiting, new AbortController()),
  );
  await using waiting: Client = connect({ endpoints, auth: { username: 'u', password: 'p' } });
  await using unconnected = connect('127.0.0.1:1');
  for (const client of [waiting, unconnected])
    await expect(client.kv.put('k', 'v', { timeoutMs: 100 })).rejects.toMatchObject({
      outcomeUnknown: false,
    });
});

test("an error's stack has the frame of its own caller", async () => {
  await using client = connect({ endpoints: '127.0.0.1:1', callTimeoutMs: 20 });
  async function loadSettings() {
    await client.kv.get('k');
  }
  async function followSettings() {
    for await (const _ of client.watch('k'));
  }
  for (const caller of [loadSettings, followSettings])
    expect(await caller().catch((error) => error.stack)).toMatch(
      new RegExp(`^ClientError: .*${caller.name}`, 's'),
    );
});
