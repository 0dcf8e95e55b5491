import { once } from 'node:events';
import { existsSync, linkSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { removeStaleSocket } from './socket-file.ts';

let folder: string;
let live: string;
let listener: Server;
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'quorate-socket-'));
  live = join(folder, 'live');
  listener = createServer().listen(live);
  await once(listener, 'listening');
});
afterEach(() => {
  listener.close();
  rmSync(folder, { recursive: true });
});

test('a socket that somebody listens on is kept', async () => {
  await removeStaleSocket(live);
  expect(existsSync(live)).toBe(true);
});

test('a socket whose listener is gone is removed', async () => {
  // Closing removes only the name that was bound.
  const stale = join(folder, 'stale');
  linkSync(live, stale);
  await once(listener.close(), 'close');
  await removeStaleSocket(stale);
  expect(existsSync(stale)).toBe(false);
});

test('any other file is kept', async () => {
  const file = join(folder, 'file');
  writeFileSync(file, '');
  await removeStaleSocket(file);
  expect(existsSync(file)).toBe(true);
});
