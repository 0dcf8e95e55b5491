import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { spawnBound, stablePorts } from '@quorate/testing';
import { expect, onTestFinished, test } from 'vitest';
import { openDatabase } from '../src/database.ts';
import { MIGRATIONS } from '../src/migrations.ts';

const wordsFor = (name: string) => [
  '--conditions=@quorate/source',
  join(import.meta.dirname, '../src', name),
];

/** Room for two nodes, of which the first is the founder. */
async function prepare() {
  const folder = mkdtempSync(join(tmpdir(), 'replicated-sqlite-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const ports = await stablePorts(4);
  const peer = (id: number) => `${id}=127.0.0.1:${ports[id + 1]}`;
  async function start(id: number, flags: string[] = [], dir = `${id}`) {
    const words = [peer(id), peer(1), join(folder, dir), `${ports[id - 1]}`, ...flags];
    const child = spawnBound(process.execPath, [...wordsFor('main.ts'), ...words], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    const exited = once(child, 'exit');
    const kill = () => child.kill('SIGKILL') && exited;
    onTestFinished(async () => void (await kill()));
    expect(String(await Promise.race([once(child.stdout, 'data'), exited]))).toContain('serves');
    return kill;
  }
  const send = (id: number, path: string, body = '', headers = {}) =>
    fetch(`http://127.0.0.1:${ports[id - 1]}${path}`, { method: 'POST', body, headers });
  const post = async (...words: Parameters<typeof send>) => (await send(...words)).json();
  return { folder, peer, start, send, post };
}

test('replicates, adds a member, restarts after a kill, and refuses what would differ', async () => {
  const { peer, start, post } = await prepare();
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

test('changes its schema once both nodes have the release, and is restored from a backup', async () => {
  const { folder, peer, start, send, post } = await prepare();
  const kills = await Promise.all([1, 2].map((id) => start(id, ['--release', '1'])));
  await post(1, '/execute', "insert into notes values ('one')");
  await post(1, '/add', peer(2));
  await expect.poll(() => post(2, '/members')).toEqual(['1 voter', '2 voter']);
  for (const id of [1, 2]) {
    expect((await post(1, '/execute', 'update notes set done = 1')).error).toContain('no such column');
    await kills[id - 1]();
    kills[id - 1] = await start(id, ['--release', '2']);
  }
  await expect.poll(() => post(1, '/status')).toMatchObject({ version: 2, problems: [] });
  await post(1, '/execute', 'update notes set done = 1');
  const expected = { rows: [{ text: 'one', done: 1 }] };
  expect(await post(2, '/query', 'select * from notes')).toEqual(expected);

  writeFileSync(join(folder, 'backup'), await (await send(2, '/backup')).bytes());
  for (const kill of kills) await kill();
  const words = [...wordsFor('restore.ts'), peer(1), join(folder, 'backup'), join(folder, 'restored')];
  const name = execFileSync(process.execPath, words, { encoding: 'utf8' }).trim();
  await start(1, ['--release', '2', '--cluster', name], 'restored');
  expect(await post(1, '/query', 'select * from notes')).toEqual(expected);
});

test('has a digest that follows the rows, and survives a snapshot', () => {
  const [one, two] = [openDatabase(MIGRATIONS), openDatabase(MIGRATIONS)];
  const position = { index: 1, version: 2 };
  one.apply("insert into notes values (x'00ff', 9007199254740993)", position);
  two.restore(Buffer.from(one.snapshot(position).content), position);
  expect(two.digest(position)).toBe(one.digest(position));
  two.apply('update notes set done = done - 1', position);
  expect(two.digest(position)).not.toBe(one.digest(position));
});
