import { chmodSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { cacheFolder, isPrivateFolder } from './compile-cache.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(realpathSync(tmpdir()), 'quorate-code-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

describe('where compiled code is kept', () => {
  test('the cache folder of the service or the user; a relative path is no folder', () => {
    const XDG_CACHE_HOME = '/x';
    expect(cacheFolder({ CACHE_DIRECTORY: '/var/cache/q', XDG_CACHE_HOME })).toBe(
      '/var/cache/q/quorate/compiled',
    );
    expect(cacheFolder({ CACHE_DIRECTORY: 'q', XDG_CACHE_HOME })).toBe('/x/quorate/compiled');
    expect(cacheFolder({})).toMatch(/\/\.cache\/quorate\/compiled$/);
  });

  test('a folder below a sticky one is ours alone when nobody else can write to it', () => {
    const inner = join(folder, 'a');
    mkdirSync(inner, { mode: 0o700 });
    expect(isPrivateFolder(inner)).toBe(true);
    for (const mode of [0o770, 0o707, 0o1777]) {
      chmodSync(inner, mode);
      expect(isPrivateFolder(inner)).toBe(false);
    }
  });

  test('nor may others exchange a folder above it, or what a link leads to', () => {
    const open = join(folder, 'open');
    const inner = join(open, 'inner');
    mkdirSync(inner, { recursive: true, mode: 0o700 });
    symlinkSync(inner, join(folder, 'link'));
    expect(isPrivateFolder(join(folder, 'link'))).toBe(true);
    chmodSync(open, 0o777);
    expect(isPrivateFolder(inner)).toBe(false);
    expect(isPrivateFolder(join(folder, 'link'))).toBe(false);
  });

  test('nor may a folder belong to another user than root, nor count where owners are not known', () => {
    const uid = process.geteuid!();
    try {
      const user = vi.spyOn(process as { geteuid(): number | undefined }, 'geteuid');
      user.mockReturnValue(uid + 1);
      expect(isPrivateFolder(folder)).toBe(uid === 0);
      user.mockReturnValue(undefined);
      expect(isPrivateFolder(folder)).toBe(false);
    } finally {
      vi.restoreAllMocks();
    }
  });
});
