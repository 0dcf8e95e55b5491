import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { probe } from './health-probe.ts';

test.each([
  ['HTTP/1.1 200 OK\n\nok\n', null],
  ['HTTP/1.1 503 Busy\n\n', 'HTTP status 503'],
  ['ok\n', 'no HTTP response'],
])('a script that answers %j gives the failure %s', async (response, failure) => {
  const server = createServer((socket) =>
    socket.once('data', () => socket.end(response)).on('error', () => {}),
  );
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const check = { type: 'http', path: '/', intervalMs: 100, timeoutMs: 10_000, failures: 1 } as const;
  expect(await probe('127.0.0.1', port, check, new AbortController().signal)).toBe(failure);
});
