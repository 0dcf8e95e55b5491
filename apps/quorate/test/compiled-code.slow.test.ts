import { chmodSync, chownSync, mkdirSync, mkdtempSync, readdirSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { node, run } from './support/run.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(realpathSync(tmpdir()), 'quorate-code-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

describe('keeping it', () => {
  const program = `
    import { getCompileCacheDir } from 'node:module';
    import { keepCompiledCode } from ${JSON.stringify(new URL('../src/compiled-code.ts', import.meta.url).href)};
    keepCompiledCode(process.env);
    process.stdout.write(String(getCompileCacheDir()));`;
  const start = (env: Record<string, string>) =>
    run(node, ['--conditions=@quorate/source', '--input-type=module', '-e', program], {
      env: { NODE_COMPILE_CACHE: '', ...env },
    });

  test('in a folder of its own, for its owner', async () => {
    const { code, stdout, stderr } = await start({ XDG_CACHE_HOME: folder });
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(stdout).toContain(join(folder, 'quorate/compiled'));
    expect(readdirSync(join(folder, 'quorate/compiled'))).toHaveLength(1);
  });

  test.each([
    ['cannot be made', '/dev/null'],
    ['others can write to', 'open'],
  ])('not in one that %s; the program runs all the same', async (_, where) => {
    const open = join(folder, 'open');
    mkdirSync(open);
    chmodSync(open, 0o777);
    const given = where === 'open' ? open : where;
    const { code, stdout, stderr } = await start({ XDG_CACHE_HOME: given });
    expect({ code, stdout, stderr }).toEqual({ code: 0, stdout: 'undefined', stderr: '' });
  });

  test.skipIf(process.geteuid?.() !== 0)("root makes nothing in another user's home", async () => {
    chownSync(folder, 1234, 1234);
    const { stdout } = await start({ HOME: folder, XDG_CACHE_HOME: '' });
    expect([stdout, readdirSync(folder)]).toEqual(['undefined', []]);
  });
});
