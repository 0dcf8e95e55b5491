import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { packParts, partsFileOf, requireWithParts } from '../src/unsafe/lazy-parts.ts';

const pack = (parts: Record<string, string>) => packParts(new Map(Object.entries(parts)));

function install(parts: Record<string, string>, exported: object = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-parts-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const script = join(folder, 'main.cjs');
  const file = partsFileOf(script);
  writeFileSync(file, pack(parts));
  return { file, load: requireWithParts(script, exported) };
}

test("a part runs once, and can require the script, other parts and Node's modules", () => {
  const main = { runs: 0 };
  const { load } = install(
    {
      'a.cjs': `require('./main.cjs').runs++; exports.name = 'ä'; exports.b = require('./b.cjs');`,
      'b.cjs': `module.exports = require('./a.cjs').name + require('node:path').posix.sep;`,
    },
    main,
  );
  expect(main.runs).toBe(0);
  expect(load('./a.cjs')).toEqual({ name: 'ä', b: 'ä/' });
  expect(load('./a.cjs')).toBe(load('./a.cjs'));
  expect(main.runs).toBe(1);
});

test('a running program keeps its own parts when the package is replaced', () => {
  const { file, load } = install({ 'a.cjs': 'exports.version = 1' });
  rmSync(file);
  writeFileSync(file, pack({ 'a.cjs': 'exports.version = 2' }));
  expect(load('./a.cjs')).toEqual({ version: 1 });
});

test('a part that was overwritten in place does not run', () => {
  const { file, load } = install({ 'a.cjs': 'exports.version = 1' });
  writeFileSync(file, pack({ 'a.cjs': 'exports.version = 2' }));
  expect(() => load('./a.cjs')).toThrow('overwritten');
});

test('a part that failed runs again', () => {
  const source = `if (require('./main.cjs').runs++ === 0) throw new Error('once'); exports.ok = true;`;
  const { load } = install({ 'a.cjs': source }, { runs: 0 });
  expect(() => load('./a.cjs')).toThrow('once');
  expect(load('./a.cjs')).toEqual({ ok: true });
});
