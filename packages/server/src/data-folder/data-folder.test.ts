import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { DiskError, nodeDisk } from '@quorate/wal';
import { afterEach, describe, expect, test } from 'vitest';
import type { Logger } from '../env.ts';
import { DATA_FORMAT, DataFolderError, openDataFolder } from './data-folder.ts';

const base = mkdtempSync(join(tmpdir(), 'quorate-folder-'));
afterEach(() => {
  rmSync(base, { recursive: true, force: true });
  mkdirSync(base);
});

function open(directory: string, walDirectory: string | null = null, disk = nodeDisk) {
  const warnings: string[] = [];
  const log: Logger = { log: (level, message) => void (level === 'warn' && warnings.push(message)) };
  const folder = openDataFolder({ directory, walDirectory }, disk, (path) => statSync(path).mode, log);
  return { folder, warnings };
}

describe('data folder', () => {
  test('case-15 a new one is closed to others', () => {
    const { folder, warnings } = open(join(base, 'new', 'deep'));
    expect(statSync(join(base, 'new', 'deep')).mode & 0o777).toBe(0o700);
    expect(warnings).toEqual([]);
    folder.release();
  });

  test('case-15 a looser one that exists is used with a warning', () => {
    const path = join(base, 'loose');
    mkdirSync(path);
    chmodSync(path, 0o755);
    const { folder, warnings } = open(path);
    expect(warnings).toHaveLength(1);
    folder.release();
  });

  test('case-26 the second user is refused at once, and welcome after the first has left', () => {
    const path = join(base, 'shared');
    const first = open(path).folder;
    expect(() => open(path)).toThrow(DataFolderError);
    expect(() => open(path)).toThrow(/another process uses/);
    first.release();
    open(path).folder.release();
  });

  test('the format version is written, also after a crash during an earlier attempt', () => {
    writeFileSync(join(base, 'format.tmp'), 'leftover');
    open(base).folder.release();
    expect(readFileSync(join(base, 'format'), 'utf8')).toBe(`${DATA_FORMAT}\n`);
  });

  test.each([
    [`${DATA_FORMAT + 1}\n`, 'run the release that wrote it'],
    ['', 'is damaged'],
    ['1x', 'is damaged'],
  ])('format %j is refused, left unchanged and unlocked', (text, message) => {
    writeFileSync(join(base, 'format'), text);
    expect(() => open(base)).toThrow(message);
    expect(readFileSync(join(base, 'format'), 'utf8')).toBe(text);
    nodeDisk.lock(join(base, 'lock')).release();
  });

  test('the folder of an etcd server is left alone', () => {
    const path = join(base, 'default.etcd');
    mkdirSync(join(path, 'member', 'snap'), { recursive: true });
    expect(() => open(path)).toThrow(/etcd server/);
  });

  test('etcd cannot begin an empty store in it, even if an earlier release made it', () => {
    writeFileSync(join(base, 'format'), `${DATA_FORMAT}\n`);
    open(base).folder.release();
    expect(() => mkdirSync(join(base, 'member', 'snap'), { recursive: true })).toThrow('ENOTDIR');
  });

  test.each(['new', 'guarded'])('a %s one can have its log in member/wal, and keeps etcd out', (state) => {
    if (state === 'guarded') open(base).folder.release();
    const wal = relative('.', join(base, 'member', 'wal'));
    open(base, wal).folder.release();
    nodeDisk.makeDirectory(wal);
    open(base, wal).folder.release();
    // As the offline tools open it.
    open(base).folder.release();
    expect(() => mkdirSync(join(base, 'member', 'snap'), { recursive: true })).toThrow('EEXIST');
  });

  test.each([
    ['new', 'data', 'member/wal'],
    ['new', 'data/member', 'wal'],
    ['guarded', 'data', 'member/wal'],
    ['guarded', 'data/member', 'wal'],
  ])('a %s one can have its log behind a link to %s', (state, target, rest) => {
    const data = join(base, 'data');
    if (state === 'guarded') open(data).folder.release();
    symlinkSync(target, join(base, 'link'));
    const wal = join(base, 'link', rest);
    open(data, wal).folder.release();
    nodeDisk.makeDirectory(wal);
    expect(() => mkdirSync(join(data, 'member', 'snap'), { recursive: true })).toThrow('EEXIST');
  });

  test('etcd is kept out if member is left as a folder, such as the parent of a mount point', () => {
    mkdirSync(join(base, 'member', 'wal'), { recursive: true });
    open(base).folder.release();
    expect(() => mkdirSync(join(base, 'member', 'snap'), { recursive: true })).toThrow('EEXIST');
  });

  test('a log that is mounted on member/wal is used even if member is not ours to write', () => {
    const wal = join(base, 'member', 'wal');
    mkdirSync(wal, { recursive: true });
    const denying: typeof nodeDisk.open = (path, mode) => {
      if (path.endsWith('/snap')) throw new DiskError({ code: 'EACCES', operation: 'open', path });
      return nodeDisk.open(path, mode);
    };
    open(base, wal, { ...nodeDisk, open: denying }).folder.release();
  });

  test('a folder that got only the member file of another is refused, instead of starting empty', () => {
    writeFileSync(join(base, 'member'), '');
    expect(() => open(base)).toThrow('move the whole data folder');
  });

  const failingToList = (code: string): typeof nodeDisk => ({
    ...nodeDisk,
    list(path) {
      throw new DiskError({ code, operation: 'list', path });
    },
  });

  test('a member file whose listing fails is not taken for a folder', () => {
    writeFileSync(join(base, 'member'), '');
    expect(() => open(base, null, failingToList('EMFILE'))).toThrow('EMFILE');
    expect(() => open(base)).toThrow('move the whole data folder');
  });

  test('a log in member/wal is used even if member is not ours to list', () => {
    mkdirSync(join(base, 'member'));
    open(base, join(base, 'member', 'wal'), failingToList('EACCES')).folder.release();
  });

  test('a volume that is mounted on member gets a warning, since the data is not on it', () => {
    mkdirSync(join(base, 'data', 'member'), { recursive: true, mode: 0o700 });
    const { folder, warnings } = open(join(base, 'data'));
    folder.release();
    expect(warnings).toEqual([expect.stringContaining('not in its member folder')]);
  });

  test('a folder that a restore did not finish is refused', () => {
    const path = join(base, 'half');
    mkdirSync(path);
    writeFileSync(join(path, 'restoring'), '');
    expect(() => open(path)).toThrow('did not come to its end: remove the folder and restore again');
  });
});
