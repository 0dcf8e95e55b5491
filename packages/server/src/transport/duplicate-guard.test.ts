import { expect, test } from 'vitest';
import { DuplicateGuard } from './duplicate-guard.ts';

const linked = (aliveMs: number, incarnation = 'a') => ({ incarnation, aliveMs, isDialled: true });

test('only an answer to a ping that was sent after the first call shows that two processes run', () => {
  const guard = new DuplicateGuard();
  expect(guard.judge('b', linked(90), 100)).toBe('undecided');
  expect(guard.judge('b', linked(100), 5_000)).toBe('undecided');
  expect(guard.judge('b', null, 5_001)).toBe('admitted');
  expect(guard.judge('b', linked(101), 5_002)).toBe('duplicate');
  expect(guard.judge('b', null, 5_003)).toBe('duplicate');
  expect(guard.judge('a', linked(101), 5_004)).toBe('admitted');
});

test('a release without incarnations is admitted, and keeps nobody out', () => {
  const guard = new DuplicateGuard();
  expect(guard.judge('', linked(0), 1)).toBe('admitted');
  expect(guard.judge('b', linked(0, ''), 1)).toBe('admitted');
});

test('old rivals are forgotten', () => {
  const guard = new DuplicateGuard();
  for (let rival = 0; rival < 100; rival++) guard.judge(`${rival}`, linked(0), 1);
  expect([guard.judge('0', linked(2), 3), guard.judge('99', linked(2), 3)]).toEqual([
    'undecided',
    'duplicate',
  ]);
});
