import { existsSync, mkdtempSync, rmSync } from 'node:fs';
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
