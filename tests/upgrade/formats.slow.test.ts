/** A folder of every data format so far still opens. `keep-folder.ts` adds the archive of a new format. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { startQuorate } from '@quorate/testing';
import { expect, onTestFinished, test, vi } from 'vitest';
import { run } from '../../packages/ctl/src/index.ts';
import { copyFolder } from '../../packages/offline/src/copy.ts';
import { hashFile } from '../../packages/offline/src/hash.ts';
import { DATA_FORMAT } from '../../packages/server/src/data-folder/data-folder.ts';
import { connectAsRoot, describeContents, FOLDERS } from './contents.ts';

/** The first sample of format 2 is from a build whose index had no checksums yet. */
const samples = [
  ...Array.from({ length: DATA_FORMAT }, (_, index) => ({ name: `format-${index + 1}`, format: index + 1 })),
  { name: 'format-2-8d35b32b', format: 2 },
];

function unpack(name: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-format-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  execFileSync('tar', ['-xzf', join(FOLDERS, `${name}.tar.gz`), '-C', folder]);
  return folder;
}

const formatOf = (folder: string): number => Number(readFileSync(join(folder, 'format'), 'utf8'));

test.each(samples)('the folder $name has its keys, history, leases and users', async ({ name, format }) => {
  const dataDirectory = unpack(name);
  const server = await startQuorate({ dataDirectory });
  onTestFinished(() => server.stop());
  await using client = connectAsRoot(server.endpoint);
  expect(await describeContents(client)).toBe(readFileSync(join(FOLDERS, `${name}.txt`), 'utf8'));
  await client.kv.put('new', 'write');
  expect(formatOf(dataDirectory)).toBe(DATA_FORMAT);
  const logged = /"from":(\d+).*converted the store to a new data format/.exec(server.output())?.[1];
  expect(Number(logged ?? DATA_FORMAT)).toBe(format);
});

test.each(samples.filter(({ format }) => format < DATA_FORMAT))(
  'with --hold-feature-level, $name is refused and stays as it is',
  async ({ name, format }) => {
    const dataDirectory = unpack(name);
    const sums = () => execFileSync('sh', ['-c', 'cksum store/* wal/*'], { cwd: dataDirectory }).toString();
    const before = sums();
    await expect(startQuorate({ dataDirectory, flags: ['--hold-feature-level'] })).rejects.toThrow(
      'cannot keep the way back open',
    );
    expect([sums(), formatOf(dataDirectory)]).toEqual([before, format]);
  },
);

test('an offline tool says that it converts a folder, and one that cannot leaves it to the older release', async () => {
  const folder = unpack('format-2-8d35b32b');
  const path = join(folder, 'store/store-000001.mdb');
  const intact = readFileSync(path);
  // The record of this key claims a longer one.
  const damaged = Buffer.from(
    intact.toString('latin1').replaceAll('\x06root/a\x10', '\x7froot/a\x10'),
    'latin1',
  );
  const printed = vi.spyOn(console, 'error').mockImplementation(() => {});
  onTestFinished(() => printed.mockRestore());
  writeFileSync(path, damaged);
  await expect(hashFile(folder, 0)).rejects.toThrow('the record at revision 8 is malformed');
  expect(formatOf(folder)).toBe(2);
  expect(readFileSync(path).equals(damaged)).toBe(true);
  writeFileSync(path, intact);
  expect((await hashFile(folder, 0)).hashRevision).toBe(8);
  expect(printed).toHaveBeenLastCalledWith(expect.stringContaining(`from data format 2 to ${DATA_FORMAT}`));
  expect(formatOf(folder)).toBe(DATA_FORMAT);
});

test.each([
  ['snapshot', 'snapshot.db'],
  ['backup', 'backup'],
])('a %s that the release of format 2 has written is restored whole', async (command, name) => {
  const folder = unpack('backups-8d35b32b');
  const dataDirectory = join(folder, 'restored');
  const flags = [`--data-dir=${dataDirectory}`, '--bump-revision=0'];
  const io = { stdin: Readable.from([]), env: {}, stdout() {}, stderr() {} };
  expect(await run([command, 'restore', join(folder, name), ...flags], io)).toBe(0);
  const server = await startQuorate({ dataDirectory });
  onTestFinished(() => server.stop());
  await using client = connectAsRoot(server.endpoint);
  expect(await describeContents(client)).toBe(readFileSync(join(FOLDERS, 'backups-8d35b32b.txt'), 'utf8'));
});

test('a backup before an upgrade leaves the folder and its copy usable by the older release', async () => {
  const [source, target] = ['source', 'target'].map((name) => {
    const dataDirectory = mkdtempSync(join(tmpdir(), `quorate-${name}-`));
    onTestFinished(() => rmSync(dataDirectory, { recursive: true, force: true }));
    return { dataDirectory, walDirectory: null };
  });
  execFileSync('tar', ['-xzf', join(FOLDERS, 'format-1.tar.gz'), '-C', source!.dataDirectory]);
  await copyFolder(source!, target!);
  for (const { dataDirectory } of [source!, target!])
    expect(readFileSync(join(dataDirectory, 'format'), 'utf8')).toBe('1\n');
});
