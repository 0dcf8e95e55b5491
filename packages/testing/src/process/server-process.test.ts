import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, test } from 'vitest';
import { freePorts } from './server-process.ts';

test('a free port is not handed out again while its server starts, and can be listened on', async () => {
  const ports: number[] = [];
  while (ports.length < 500) ports.push(...(await freePorts(2)));
  expect(new Set(ports).size).toBe(500);
  const server = createServer().listen(ports[0], '127.0.0.1');
  await once(server, 'listening');
  server.close();
});
