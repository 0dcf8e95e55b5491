import { StoreBusyError, TransactionSuspendedError } from '@quorate/mvcc';
import { EntryType } from '@quorate/raft';
import { expect, test, vi } from 'vitest';
import type { Env } from '../env.ts';
import type { Applier } from './applier.ts';
import { type ApplyListener, ApplyLoop } from './apply-loop.ts';
import { EntryError, encodeEntry } from './entry-codec.ts';

const range = (from: number, to: number) => Array.from({ length: to - from }, (_, at) => from + at);

/** Its request's sequence number is its index. */
function entry(index: number, data = encodeEntry(7, index, { kind: 'lease-revoke', id: 1n })) {
  return { index, term: 1, type: EntryType.normal, data };
}

function setUp(busyAt: number[] = []) {
  const busy = new Set(busyAt);
  const timers: (() => void)[] = [];
  const answered: number[] = [];
  const onFatal = vi.fn();
  const applier: Partial<Applier> = {
    takePauseMs: () => 0,
    applyEmpty() {},
    apply(index) {
      if (busy.delete(index)) throw new StoreBusyError('full');
      return { outcome: null, refusal: null, events: null };
    },
  };
  const env: Partial<Env> = {
    monotonicMs: () => 0,
    setTimer(_delayMs, callback) {
      timers.push(callback);
      return { cancel() {} };
    },
  };
  const host: Partial<ApplyListener> = {
    isAwaited: () => true,
    onOutcome: (_origin, sequence) => answered.push(sequence),
    onProgress() {},
    onTimed: null,
    onFatal,
  };
  const loop = new ApplyLoop(applier as Applier, env as Env, host as ApplyListener, {
    appliedIndex: 0,
    slowMs: 1,
  });
  return { loop, applier, env, host, timers, answered, onFatal };
}

test('entries are applied once and in order, around no-ops and a busy store', () => {
  const { loop, timers, answered } = setUp([1, 10, 25, 60, 61]);
  loop.push(range(1, 61).map((index) => (index === 30 ? entry(index, new Uint8Array(0)) : entry(index))));
  loop.push([entry(61), entry(62)]);
  for (const retry of timers) retry();
  expect(answered).toEqual([...range(1, 30), ...range(31, 63)]);
});

test('an entry that cannot be decoded is fatal only after those before it are applied', () => {
  const { loop, answered, onFatal } = setUp();
  loop.push([entry(1), entry(2), entry(3, Uint8Array.of(99)), entry(4)]);
  expect(answered).toEqual([1, 2]);
  expect(onFatal).toHaveBeenCalledExactlyOnceWith(expect.any(EntryError));
});

test('a suspended entry is timed as a whole, and each of its turns can be a stall', () => {
  const { loop, applier, env, host } = setUp();
  const turnsMs = [500, 5, 1];
  const turns: (() => void)[] = [];
  const reports = { onTimed: vi.fn(), onStall: vi.fn(), onSlow: vi.fn() };
  Object.assign(host, reports);
  let nowMs = 0;
  env.monotonicMs = () => nowMs;
  env.afterPoll = (turn) => void turns.push(turn);
  applier.apply = () => {
    nowMs += turnsMs.shift() ?? 0;
    if (turnsMs.length > 0) throw new TransactionSuspendedError();
    return { outcome: null, refusal: null, events: null };
  };
  loop.push([entry(1), entry(2)]);
  for (const turn of turns) turn();
  expect(reports.onStall).toHaveBeenCalledExactlyOnceWith(0);
  expect(reports.onSlow).toHaveBeenCalledExactlyOnceWith(1, 506);
  expect(reports.onTimed.mock.calls.map(([, , elapsedMs]) => elapsedMs)).toEqual([506, 0]);
});

test('it pauses for a snapshot, but not once it lags', () => {
  const { loop, applier, env, timers, answered } = setUp();
  applier.takePauseMs = () => 100;
  loop.push([entry(1)]);
  loop.push([entry(2)]);
  env.monotonicMs = () => 100;
  timers.pop()!();
  expect(answered).toEqual([]);
  env.monotonicMs = () => 200;
  timers.pop()!();
  expect(answered).toEqual([1, 2]);
});
