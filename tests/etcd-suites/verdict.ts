/** Judges what one of etcd's tests has printed, against the list of expected failures. */
import type { Run } from './sandbox.ts';

export const OUTCOMES = [
  'passed',
  'expected failure',
  'skipped',
  'without our server',
  'FAILED',
  'LISTED BUT PASSED',
] as const;

export interface Verdict {
  readonly outcome: (typeof OUTCOMES)[number];
  /** The tests or subtests that are to blame for an outcome in capitals. */
  readonly details: readonly string[];
}

export function isFine({ outcome }: Verdict): boolean {
  return outcome !== 'FAILED' && outcome !== 'LISTED BUT PASSED';
}

/** Whether `name` is the test `parent` or one of its subtests. */
export function isWithin(name: string, parent: string): boolean {
  return name === parent || name.startsWith(`${parent}/`);
}

/** The validator only logs a check that it leaves out, so each must have logged its success. */
const VALIDATIONS = ['Linearization success', 'Watch validation success', 'Serializable validation success'];

/** @param listed the tests and subtests of the same package that are expected to fail */
export function judge(test: string, run: Run, listed: readonly string[]): Verdict {
  const results = new Map<string, string>();
  // One that has started and never ends has crashed or hung.
  for (const [, name] of run.output.matchAll(/=== RUN +(\S+)$/gm)) results.set(name!, 'FAIL');
  for (const [, result, name] of run.output.matchAll(/--- (PASS|FAIL|SKIP): (\S+) \(/g))
    results.set(name!, result!);
  const names = [...results.keys()].filter((name) => isWithin(name, test));
  if (names.length === 0) return { outcome: 'FAILED', details: ['it did not start'] };

  const failures = innermost(names.filter((name) => results.get(name) === 'FAIL'));
  const entries = listed.filter((entry) => isWithin(entry, test));
  const unexpected = failures.filter((name) => !entries.some((entry) => isWithin(name, entry)));
  if (unexpected.length > 0) return { outcome: 'FAILED', details: unexpected };
  const outdated = entries.filter((entry) => !failures.some((name) => isWithin(name, entry)));
  if (outdated.length > 0) return { outcome: 'LISTED BUT PASSED', details: outdated };
  if (failures.length > 0) return { outcome: 'expected failure', details: [] };

  if (innermost(names).every((name) => results.get(name) === 'SKIP'))
    return { outcome: 'skipped', details: [] };
  if (!run.reachedUs) return { outcome: 'without our server', details: [] };
  const missing = test.startsWith('TestRobustness')
    ? VALIDATIONS.filter((line) => !run.output.includes(line))
    : [];
  if (missing.length > 0) return { outcome: 'FAILED', details: missing.map((line) => `no "${line}"`) };
  return { outcome: 'passed', details: [] };
}

function innermost(names: readonly string[]): string[] {
  return names.filter((name) => !names.some((other) => other.startsWith(`${name}/`)));
}
