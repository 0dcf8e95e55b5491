import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { spawnBound, stablePorts } from '@quorate/testing';
import { expect, onTestFinished, test } from 'vitest';

const PROGRAM = join(import.meta.dirname, '../src/main.ts');

test('has under 80 lines', () => {
  expect(readFileSync(PROGRAM, 'utf8').trimEnd().split('\n').length).toBeLessThan(80);
});

test('replicates, adds a member, restarts after a kill, and refuses what would differ', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'replicated-sqlite-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const ports = await stablePorts(4);
  const peer = (id: number) => `${id}=127.0.0.1:${ports[id + 1]}`;
  async function start(id: number) {
    const words = [peer(id), peer(1), join(folder, `${id}`), `${ports[id - 1]}`];
    const child = spawnBound(process.execPath, ['--conditions=@quorate/source', PROGRAM, ...words], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    const exited = once(child, 'exit');
    const kill = () => child.kill('SIGKILL') && exited;
    onTestFinished(async () => void (await kill()));
    expect(String(await Promise.race([once(child.stdout, 'data'), exited]))).toContain('serves');
    return kill;
  }
  const post = async (id: number, path: string, body = '', headers = {}) =>
    (await fetch(`http://127.0.0.1:${ports[id - 1]}${path}`, { method: 'POST', body, headers })).json();

  const [kill] = await Promise.all([start(1), start(2)]);
  await post(1, '/execute', 'create table notes (text unique, at default current_timestamp);\n');
  await post(1, '/execute', "insert into notes values ('one', 1)");
  await post(1, '/snapshot');
  await post(1, '/add', peer(2));
  await expect.poll(() => post(2, '/members')).toEqual(['1 voter', '2 voter']);
  expect(await post(2, '/execute', "insert into notes values ('two', 2) returning at")).toEqual({
    rows: [{ at: 2 }],
  });
  for (const [path, sql, error] of [
    ['/execute', "insert into notes values ('one', 3)", 'UNIQUE'],
    ['/execute', 'insert into notes values (random(), 3)', 'would differ'],
    ['/execute', "insert into notes (text) values ('now')", /would differ|unsafe use/],
    ['/execute', 'delete from notes; select 1', 'one statement'],
    ['/execute', 'begin', 'not authorized'],
    ['/execute', 'create temp table scratch (text)', 'not authorized'],
    ['/query', 'delete from notes', 'readonly'],
  ]) {
    expect((await post(2, path, sql)).error).toMatch(error);
  }
  expect(await post(1, '/execute', 'delete from notes', { origin: 'https://pages.example' })).toHaveProperty(
    'error',
  );
  await kill();
  await start(1);
  expect(await post(1, '/query', 'select text from notes')).toEqual({
    rows: [{ text: 'one' }, { text: 'two' }],
  });
});
