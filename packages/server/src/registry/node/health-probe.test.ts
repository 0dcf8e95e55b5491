import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, test } from 'vitest';
import { probe } from './health-probe.ts';

const COMMON = { intervalMs: 30_000, timeoutMs: 30_000, failures: 1, path: '/', service: '' };
const EARLY_HINTS = 'HTTP/1.1 103 Early Hints\r\n\r\n';
const OK = 'HTTP/1.1 200 OK\r\n\r\n';
const SETTINGS_FRAME = '\0\0\0\x04\0\0\0\0\0';
/** Of a type that HTTP/2 tells the receiver to ignore. */
const UNKNOWN_FRAME = '\0\0\0\x7f\0\0\0\0\0';

async function verdictOn(type: 'http' | 'grpc', reply: string): Promise<string | null> {
  await using server = createServer((socket) => {
    socket.on('error', () => {}).once('data', () => socket.end(reply));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  return await probe('127.0.0.1', port, { ...COMMON, type }, new AbortController().signal);
}

test('a check passes after an informational response, however long the body is', async () => {
  expect(await verdictOn('http', EARLY_HINTS + OK + 'x'.repeat(100_000))).toBeNull();
});

test('a check accepts the bare line feeds of a script', async () => {
  expect(await verdictOn('http', 'HTTP/1.1 200 OK\n\nok\n')).toBeNull();
  expect(await verdictOn('http', 'HTTP/1.1 503 Busy\n\n')).toBe('HTTP status 503');
  expect(await verdictOn('http', 'ok\n')).toBe('no HTTP response');
});

test('a check fails when the connection ends without a response', async () => {
  expect(await verdictOn('http', EARLY_HINTS)).toBe('no HTTP response');
});

test('a check fails at once when the instance switches protocols', async () => {
  const reply = 'HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: other\r\n\r\n';
  expect(await verdictOn('http', reply)).toBe('HTTP status 101');
});

test.each([
  ['http', EARLY_HINTS.repeat(1_000) + OK],
  ['grpc', SETTINGS_FRAME + UNKNOWN_FRAME.repeat(3_000)],
] as const)('a check by %s fails when too much comes before the verdict', async (type, reply) => {
  expect(await verdictOn(type, reply)).toBe('response too long');
});
