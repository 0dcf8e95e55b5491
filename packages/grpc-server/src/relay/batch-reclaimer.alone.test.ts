import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { BatchReclaimer, type Loan } from './batch-reclaimer.ts';

function lent(userCount: number) {
  const reclaimer = new BatchReclaimer();
  const batch = Buffer.alloc(100_000);
  const finishers = Array.from({ length: userCount }, () => {
    const user = { hasSentAll: false, loans: [] as Loan[] };
    reclaimer.lend(batch, batch.subarray(1), user);
    return () => {
      user.hasSentAll = true;
      for (const loan of user.loans) loan.tryFree();
    };
  });
  return { reclaimer, batch, finishers };
}

test('the last user frees a batch, even after the sweeps have given up on it', () => {
  const { reclaimer, batch, finishers } = lent(2);
  reclaimer.add(batch);
  for (let sweeps = 0; sweeps < 100; sweeps++) reclaimer.sweep();
  finishers[0]!();
  expect(batch.length).toBe(100_000);
  finishers[1]!();
  expect(batch.length).toBe(0);
});

test('a batch is not freed while it is being read, nor twice', () => {
  const { reclaimer, batch, finishers } = lent(1);
  finishers[0]!();
  expect(batch.length).toBe(100_000);
  reclaimer.add(batch);
  reclaimer.sweep();
  expect(batch.length).toBe(0);
  expect(finishers[0]).not.toThrow();
});

test('a batch with an unknown user is neither freed nor kept', async () => {
  const lendToUnknown = () => {
    const { reclaimer, batch, finishers } = lent(1);
    reclaimer.lend(batch, batch.subarray(1), null);
    reclaimer.add(batch);
    finishers[0]!();
    reclaimer.sweep();
    expect(batch.length).toBe(100_000);
    return { reclaimer, weak: new WeakRef(batch) };
  };
  const { reclaimer, weak } = lendToUnknown();
  await turn();
  gc!();
  expect(weak.deref()?.length).toBeUndefined();

  const next = Buffer.alloc(100_000);
  reclaimer.add(next);
  reclaimer.sweep();
  expect(next.length).toBe(0);
});
