/** The commands that speak HTTP/1.1 end, whatever answers them. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { readMetrics } from '../src/connection/metrics.ts';
import { V2Client } from '../src/v2/client.ts';

const SWITCH = 'HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: other\r\n\r\n';
const OK = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}';

async function serve(reply: string): Promise<string> {
  const server = createServer((socket) => socket.on('error', () => {}).once('data', () => socket.end(reply)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const clientOf = (endpoints: string[]): V2Client =>
  new V2Client(endpoints, { tls: {}, credentials: '', headerTimeoutMs: 0, totalTimeoutMs: 0, debug() {} });

test('an endpoint that switches protocols has no metrics', async () => {
  expect(await readMetrics(await serve(SWITCH), undefined)).toBe('');
});

test('a v2 read moves on from an endpoint that switches protocols, and a write fails there', async () => {
  const endpoints = [await serve(SWITCH), await serve(OK)];
  expect(await clientOf(endpoints).call('GET', '/v2/keys/a')).toEqual({});
  await expect(clientOf(endpoints).call('PUT', '/v2/keys/a')).rejects.toThrow('gave no usable response');
});
