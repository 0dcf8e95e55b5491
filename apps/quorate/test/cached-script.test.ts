import { isAscii } from 'node:buffer';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { node, run } from './support/run.ts';

test('compiled code is used again, unless it is damaged or the source has changed', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-script-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'program.cjs');
  const launcher = `
    import { CachedScript } from ${JSON.stringify(new URL('../src/cached-script.ts', import.meta.url).href)};
    const script = new CachedScript(${JSON.stringify(file)}, ${JSON.stringify(folder)});
    script.run({}, () => {});
    script.saveCache();
    process.stdout.write(script.isCached ? ' cached' : ' compiled');`;
  const start = async () => (await run(node, ['--input-type=module', '-e', launcher])).stdout;

  writeFileSync(file, 'process.stdout.write("old")');
  expect(await start()).toBe('old compiled');
  expect(await start()).toBe('old cached');

  // V8 compares only the lengths of the sources.
  writeFileSync(file, 'process.stdout.write("new")');
  expect(await start()).toBe('new compiled');

  const cache = join(folder, readdirSync(folder).find((name) => name !== 'program.cjs')!);
  writeFileSync(cache, readFileSync(cache, 'latin1').replace('stdout', 'stderr'), 'latin1');
  expect(await start()).toBe('new compiled');
});

test('the bundle is ASCII, or V8 would keep two bytes for each of its characters', () => {
  for (const file of ['../dist/main.cjs', '../dist/main.cjs.parts'])
    expect(isAscii(readFileSync(new URL(file, import.meta.url)))).toBe(true);
});
