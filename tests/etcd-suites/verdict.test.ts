import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { EXPECTED } from './expected.ts';
import { judge } from './verdict.ts';

/** What Go prints for tests with these results. One whose result is null never ends. */
function runOf(results: Record<string, string | null>, text = '') {
  const all = Object.entries(results);
  const starts = all.map(([name]) => `=== RUN   ${name}`);
  const ends = all.flatMap(([name, result]) => (result ? [`--- ${result}: ${name} (0.01s)`] : []));
  return { output: [...starts, text, ...ends].join('\n'), reachedUs: true };
}

test('a listed subtest does not excuse its siblings', () => {
  const run = runOf({ TestA: 'FAIL', 'TestA/x': 'FAIL', 'TestA/xy': 'FAIL', 'TestA/z': 'PASS' });
  expect(judge('TestA', run, ['TestA/x'])).toEqual({ outcome: 'FAILED', details: ['TestA/xy'] });
  expect(judge('TestA', run, ['TestA/x', 'TestA/xy']).outcome).toBe('expected failure');
});

test('a listed test that passes is reported', () => {
  const verdict = judge('TestA', runOf({ TestA: 'PASS' }), ['TestA', 'TestAB']);
  expect(verdict).toEqual({ outcome: 'LISTED BUT PASSED', details: ['TestA'] });
});

test('a test that hangs or never starts has failed', () => {
  for (const run of [runOf({ TestA: null }), runOf({})])
    expect(judge('TestA', run, []).outcome).toBe('FAILED');
});

test('a test has not passed if all of it was skipped, or if it never started our server', () => {
  expect(judge('TestA', runOf({ TestA: 'PASS', 'TestA/x': 'SKIP' }), []).outcome).toBe('skipped');
  const elsewhere = { ...runOf({ TestA: 'PASS' }), reachedUs: false };
  expect(judge('TestA', elsewhere, []).outcome).toBe('without our server');
});

test('a robustness test fails unless the validator has made all of its checks', () => {
  const outcomeOf = (log: string) =>
    judge('TestRobustness', runOf({ TestRobustness: 'PASS' }, log), []).outcome;
  expect(outcomeOf('Linearization success')).toBe('FAILED');
  expect(outcomeOf('Linearization success Watch validation success')).toBe('FAILED');
  expect(outcomeOf('Linearization success Watch validation success Serializable validation success')).toBe(
    'passed',
  );
});

test('each expected failure has one cause, and the section that a cause cites exists', () => {
  const names = EXPECTED.flatMap(({ tests }) => tests);
  expect(names.filter((name, index) => names.indexOf(name) !== index)).toEqual([]);
  for (const { docs } of EXPECTED) {
    if (docs === undefined) continue;
    const [page, heading] = docs.split('#');
    const text = readFileSync(new URL(`../../docs/${page}`, import.meta.url), 'utf8');
    expect(text.match(/(?<=^#+ ).*/gm), docs).toContain(heading);
  }
});
