import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createGrpcServer } from '../src/index.ts';

test('a server that is closed while it binds leaves no listener', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-listen-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'socket');
  const server = createGrpcServer({ handlers: new Map() });
  const refused = expect(server.listen({ path })).rejects.toThrow('the server is closed');
  await server.close();
  await refused;
  expect(existsSync(path)).toBe(false);
});

test('every close ends with the last connection', async () => {
  const server = createGrpcServer({ handlers: new Map() });
  const { port } = await server.listen({ host: '127.0.0.1', port: 0 });
  const socket = connect(port, '127.0.0.1').on('error', () => {});
  onTestFinished(() => void socket.destroy());
  socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0');
  await once(socket, 'data');
  await Promise.all([server.close({ graceMs: 60_000 }), server.close({ graceMs: 20 })]);
  expect(server.stats().connections).toBe(0);
});
