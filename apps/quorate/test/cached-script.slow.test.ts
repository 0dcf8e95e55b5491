import { isAscii } from 'node:buffer';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { node, run } from './support/run.ts';

function setUp() {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-script-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'program.cjs');
  const launcher = (coverage: number) => `
    import { CachedScript } from ${JSON.stringify(new URL('../src/unsafe/cached-script.ts', import.meta.url).href)};
    const script = new CachedScript(${JSON.stringify(file)}, ${JSON.stringify(folder)});
    script.run({ coverage: ${coverage} }, () => {});
    script.saveCache(${coverage});
    process.stdout.write(script.isCached ? ' cached' : ' compiled');`;
  return {
    file,
    start: async (coverage = 0) =>
      (await run(node, ['--input-type=module', '-e', launcher(coverage)])).stdout,
    cacheFile: () => join(folder, readdirSync(folder).find((name) => name !== 'program.cjs')!),
  };
}

test('compiled code is used again, unless it is damaged or the source has changed', async () => {
  const { file, start, cacheFile } = setUp();
  writeFileSync(file, 'process.stdout.write("old")');
  expect(await start()).toBe('old compiled');
  expect(await start()).toBe('old cached');

  // V8 compares only the lengths of the sources.
  writeFileSync(file, 'process.stdout.write("new")');
  expect(await start()).toBe('new compiled');

  const cache = cacheFile();
  writeFileSync(cache, readFileSync(cache, 'latin1').replace('stdout', 'stderr'), 'latin1');
  expect(await start()).toBe('new compiled');
});

test('a run with more coverage adds its functions to the cache, and others leave it alone', async () => {
  const { file, start, cacheFile } = setUp();
  const names = ['in run 0', 'in run 1', 'in run 2'];
  writeFileSync(file, `[${names.map((name) => `() => '${name}'`)}][exports.coverage]()`);
  const cachedAfter = async (coverage: number) => {
    await start(coverage);
    return names.filter((name) => readFileSync(cacheFile()).includes(name));
  };
  expect(await cachedAfter(0)).toEqual(['in run 0']);
  expect(await cachedAfter(2)).toEqual(['in run 0', 'in run 2']);
  expect(await cachedAfter(1)).toEqual(['in run 0', 'in run 2']);
});

test('the bundle is ASCII, or V8 would keep two bytes for each of its characters', () => {
  for (const file of ['../dist/main.cjs', '../dist/main.cjs.parts'])
    expect(isAscii(readFileSync(new URL(file, import.meta.url)))).toBe(true);
});
