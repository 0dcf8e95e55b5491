import { type Entry, EntryType, type Role } from '@quorate/raft';
import { SimEnv } from '@quorate/testing';
import { expect, test, vi } from 'vitest';
import { Stragglers } from './stragglers.ts';

const batch = (index: number): Entry[] => [
  { index, term: 1, type: EntryType.normal, data: new Uint8Array() },
];

function setUp(role: Role = 'leader') {
  const env = new SimEnv(1);
  const node = { role, hasStragglers: false, notifyStragglers: vi.fn() };
  const scheduleTurn = vi.fn();
  const stragglers = new Stragglers(node, { pendingBytes: 0 }, env, scheduleTurn);
  /** Begins an append, which the followers commit at once. */
  const commit = (index: number): void => {
    stragglers.appendStarted(batch(index), env.monotonicMs());
    stragglers.afterTurn(index);
  };
  return { env, node, scheduleTurn, stragglers, commit };
}

test('a leader goes on as soon as its sync has used up the grace', () => {
  const { env, scheduleTurn, stragglers, commit } = setUp();
  commit(1);
  env.advance(1);
  expect(stragglers.mayPassOwnDisk).toBe(false);
  env.advance(1);
  expect(stragglers.mayPassOwnDisk).toBe(true);
  expect(scheduleTurn).toHaveBeenCalledOnce();
});

test('each sync gets a grace of its own', () => {
  const { env, stragglers, commit } = setUp();
  commit(1);
  env.advance(2);
  commit(2);
  expect(stragglers.appendEnded(batch(1))).toBe(true);
  expect(stragglers.mayPassOwnDisk).toBe(false);
});

test('a sync that ends within the grace was not passed', () => {
  const { stragglers, commit } = setUp();
  commit(1);
  expect(stragglers.appendEnded(batch(1))).toBe(false);
});

test('an append without entries does not hide a batch that is still uncommitted', () => {
  const { env, stragglers } = setUp();
  stragglers.appendStarted(batch(1), env.monotonicMs());
  stragglers.appendStarted([], env.monotonicMs());
  stragglers.afterTurn(0);
  env.advance(100);
  expect(stragglers.mayPassOwnDisk).toBe(false);
});

test('a follower does not time its own disk', () => {
  const { env, commit } = setUp('follower');
  commit(1);
  expect(env.timerCount).toBe(0);
});

test('followers that stay behind are told once, however many turns pass', () => {
  const { env, node, stragglers } = setUp();
  node.hasStragglers = true;
  for (let turn = 0; turn < 3; turn++) stragglers.afterTurn(1);
  env.advance(100);
  expect(node.notifyStragglers).toHaveBeenCalledOnce();
});

test('followers that catch up within the grace are not told', () => {
  const { env, node, stragglers } = setUp();
  for (const isBehind of [true, false]) {
    node.hasStragglers = isBehind;
    stragglers.afterTurn(1);
  }
  env.advance(100);
  expect(node.notifyStragglers).not.toHaveBeenCalled();
});

test('closing leaves no timer', () => {
  const { env, node, stragglers, commit } = setUp();
  node.hasStragglers = true;
  commit(1);
  stragglers.close();
  expect(env.timerCount).toBe(0);
});
