/** A member on the real disk, started with the log of another store. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { runMember } from './support/running-member.ts';

function setUp() {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-pair-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  /** Starts a member, makes some puts, stops it, and returns its revision. */
  async function run(data: string, log: string, puts = 0): Promise<number> {
    const { member, stop } = await runMember({
      dataDirectory: join(folder, data),
      walDirectory: join(folder, log),
    });
    const flags = { lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
    const put = { kind: 'put', key: Buffer.from(data), value: Buffer.from(log), ...flags } as const;
    for (let i = 0; i < puts; i++) await new Promise((done) => member.propose(put, 0, Infinity, done));
    const { revision } = member.store;
    await stop();
    return revision;
  }
  function remove(directory: string, names: RegExp): void {
    for (const name of readdirSync(join(folder, directory)))
      if (names.test(name)) rmSync(join(folder, directory, name));
  }
  return { run, remove };
}

test('case-25 a longer log of another store is refused, and both stay as they were', async () => {
  const { run } = setUp();
  await run('a', 'a-log', 3);
  await run('b', 'b-log', 9);
  await expect(run('a', 'b-log')).rejects.toThrow('the log is that of another store: check --wal-dir');
  expect([await run('a', 'a-log'), await run('b', 'b-log')]).toEqual([4, 10]);
});

test.each([[['a-log']], [['a/store']], [['a-log', 'a/store']]])(
  'without a tag in %j it starts, and is protected from then on',
  async (untagged) => {
    const { run, remove } = setUp();
    await run('a', 'a-log', 3);
    await run('b', 'b-log', 9);
    for (const directory of untagged) remove(directory, /^pair-/);
    expect(await run('a', 'a-log')).toBe(4);
    await expect(run('a', 'b-log')).rejects.toThrow('another store');
    await expect(run('b', 'a-log')).rejects.toThrow('another store');
  },
);

test('tags that were left when the data were deleted do not count', async () => {
  const { run, remove } = setUp();
  await run('a', 'a-log');
  await run('b', 'b-log');
  remove('a/store', /\.mdb/);
  remove('b-log', /\.wal$/);
  await run('a', 'b-log', 1);
  expect(await run('a', 'b-log')).toBe(2);
});
