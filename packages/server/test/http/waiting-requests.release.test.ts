/**
 * A call that waits for as long as its client likes must not keep parts of its request that it does not need.
 */
import { connect, type Socket } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import { services as rpc } from '@quorate/proto';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { TestStreamCall, TestUnaryCall } from '../support/calls.ts';
import { call } from '../support/direct-calls.ts';
import { ask, startHttpServer } from '../support/http-server.ts';
import { type RunningMember, runMember } from '../support/running-member.ts';

const CALLS = 40;
const PADDING_BYTES = 1_000_000;

let running: RunningMember;
beforeAll(async () => {
  running = await runMember({ unsafeNoFsync: true });
});
afterAll(() => running.stop());

async function liveBytes(): Promise<number> {
  for (let round = 0; round < 2; round++) {
    await setImmediate();
    gc!();
  }
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

async function expectLittleKept(open: () => Promise<void> | void): Promise<void> {
  const before = await liveBytes();
  for (let count = 0; count < CALLS; count++) await open();
  await vi.waitFor(
    async () => expect((await liveBytes()) - before).toBeLessThan((CALLS * PADDING_BYTES) / 4),
    10_000,
  );
}

test('a watch of the health of an unknown service', async () => {
  const { Watch } = rpc['grpc.health.v1.Health'];
  await expectLittleKept(() => {
    const stream = new TestStreamCall(Watch.path, {}).open(running.services.handlers.get(Watch.path)!);
    stream.send(Watch.request.encode({ service: 's'.repeat(PADDING_BYTES) }));
    onTestFinished(() => stream.cancel());
  });
});

test.each([rpc['v3lockpb.Lock'].Lock, rpc['v3electionpb.Election'].Campaign])(
  '$path with an unknown field',
  async ({ path }) => {
    const { handlers } = running.services;
    const name = Buffer.from(path);
    await call(handlers, rpc['v3lockpb.Lock'].Lock, { name });
    const { ID } = await call(handlers, rpc['etcdserverpb.Lease'].LeaseGrant, { TTL: 600 });
    // Field 15, with a length of 1,000,000.
    const padding = Buffer.concat([Buffer.of(0x7a, 0xc0, 0x84, 0x3d), Buffer.alloc(PADDING_BYTES)]);
    const request = Buffer.concat([rpc['v3lockpb.Lock'].Lock.request.encode({ name, lease: ID }), padding]);
    const handler = handlers.get(path);
    if (handler?.kind !== 'unary') throw new Error(`no unary method at ${path}`);
    const waiting: TestUnaryCall[] = [];
    await expectLittleKept(async () => {
      waiting.push(new TestUnaryCall(path, {}));
      handler.handle(request, waiting.at(-1)!);
      await call(handlers, rpc['etcdserverpb.KV'].Put, { key: Buffer.from('pause') });
    });
    expect(waiting.filter(({ response, failure }) => response ?? failure)).toEqual([]);
  },
);

test.each(['stream=true', 'wait=600&version='])(
  'a caller that waits for a change of a service, with %s',
  async (query) => {
    const http = await startHttpServer();
    onTestFinished(() => http.stop());
    const tags = Array.from({ length: 16 }, (_, index) => (index === 0 ? 't0' : `t${index}`.padEnd(60, 'x')));
    for (let port = 1; port <= 600; port++) {
      const instance = {
        name: 'web',
        address: '::1',
        port,
        ttlSec: 600,
        tags,
      };
      expect((await ask(http.port, { path: '/services', body: JSON.stringify(instance) })).status).toBe(200);
    }
    const { version } = JSON.parse((await ask(http.port, '/services/web')).body);
    const sockets: Socket[] = [];
    await expectLittleKept(async () => {
      // Callers with different filters do not share a listing.
      const path = `/services/web?${'tag=t0&'.repeat(sockets.length)}${query}${query.endsWith('=') ? version : ''}`;
      const socket = connect(http.port, '127.0.0.1').resume();
      sockets.push(socket);
      socket.write(`GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`);
      await ask(http.port, '/services/web?tag=none');
    });
    expect(sockets.filter(({ closed }) => closed)).toEqual([]);
    for (const socket of sockets) socket.destroy();
  },
);
