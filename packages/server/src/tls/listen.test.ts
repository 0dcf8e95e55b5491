import { once } from 'node:events';
import { connect } from 'node:net';
import { networkInterfaces } from 'node:os';
import { createGrpcServer, type GrpcServer } from '@quorate/grpc-server';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { listenOn } from './listen.ts';

const hasIpv6 = Object.values(networkInterfaces())
  .flat()
  .some((each) => each?.address === '::1');

let transport: GrpcServer;
beforeEach(() => {
  transport = createGrpcServer({ handlers: new Map() });
});
afterEach(() => transport.close({ graceMs: 0 }));

async function listen(host: string): Promise<string> {
  const url = { scheme: 'http', host, port: '0', socketPath: null, text: `http://${host}:0` } as const;
  return (await listenOn(transport, [url], null, {}))[0]!;
}

test('a name stands for its IPv4 address, whichever the resolver lists first', async () => {
  const bind = vi.spyOn(transport, 'listen');
  expect(await listen('localhost')).toMatch(/^127\.0\.0\.1:\d+$/);
  expect(bind.mock.calls).toMatchObject([[{ host: '127.0.0.1' }]]);
});

test('[::] leaves the family to Node, which takes IPv4 on a system without IPv6', async () => {
  const bind = vi.spyOn(transport, 'listen');
  expect(await listen('::')).toMatch(/^\[::\]:\d+$/);
  expect(bind.mock.calls[0]![0]).not.toHaveProperty('host');
});

test.runIf(hasIpv6)('0.0.0.0 accepts callers of both families', async () => {
  const [host, port] = (await listen('0.0.0.0')).split(':');
  expect(host).toBe('0.0.0.0');
  for (const address of ['127.0.0.1', '::1']) {
    const socket = connect(Number(port), address);
    await once(socket, 'connect');
    socket.destroy();
  }
});
