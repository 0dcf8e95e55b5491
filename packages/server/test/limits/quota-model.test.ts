/** Quotas against a model that counts the store from scratch, on members that differ in all but their log. */
import { Random } from '@quorate/testing';
import { expect, it } from 'vitest';
import type { Operation, PutOperation, TxnStep } from '../../src/apply/operations.ts';
import { NO_TTL } from '../../src/apply/v2/operations.ts';
import type { QuotaBounds } from '../../src/limits/operations.ts';
import { Quotas } from '../../src/limits/quotas.ts';
import { type AppliedState, appliedState } from '../support/applied-state.ts';

const PREFIXES = ['', 'a', 'a/', 'a/b/', 'b', '\xff'];
const KEYS = ['a', 'a/1', 'a/2', 'a/b/1', 'a/b/2', 'a/c', 'b', 'b/1', 'c', '\xff\xff'];
const bytesOf = (text: string) => Buffer.from(text, 'latin1');
const NO_BOUNDS = { maxKeys: 0, maxBytes: 0, maxTotalBytes: 0 };

function put(key: string, valueBytes = 0, lease = 0n): PutOperation {
  const flags = { prevKv: false, ignoreValue: false, ignoreLease: false };
  return { kind: 'put', key: bytesOf(key), value: Buffer.alloc(valueBytes), lease, ...flags };
}

function remove(key: string, end = '') {
  return { kind: 'delete-range', key: bytesOf(key), rangeEnd: bytesOf(end), prevKv: false } as const;
}

const txn = (...success: TxnStep[]): Operation => ({ kind: 'txn', compare: [], success, failure: [] });

function set(prefix: string, bounds: Partial<QuotaBounds>): Operation {
  return { kind: 'quota-set', prefix: bytesOf(prefix), ...NO_BOUNDS, ...bounds };
}

function counted({ store }: AppliedState, prefix: string): { keys: number; bytes: number } {
  const records = store
    .rangeSync({ key: bytesOf('\0'), end: bytesOf('\0'), revision: 0, limit: 0 })
    .records.filter(({ key }) => Buffer.from(key).toString('latin1').startsWith(prefix));
  const bytes = records.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
  return { keys: records.length, bytes };
}

function randomOperation(random: Random, revision: number): Operation {
  const key = () => random.pick(KEYS);
  const size = () => random.pick([0, 5, 40, 3_000]);
  const lease = BigInt(1 + random.int(2));
  const bounds = {
    maxKeys: random.int(5),
    maxBytes: random.pick([0, 50, 4_000]),
    maxTotalBytes: random.pick([0, 0, 8_000]),
  };
  return random.pick<Operation>([
    put(key(), size()),
    put(key(), size()),
    put(key(), size(), lease),
    { ...put(key()), ignoreValue: true },
    remove(key(), random.pick(['', '', key(), '\0'])),
    txn(remove('a/1', 'a/c'), put('a/c', size()), put('b/1', size(), random.pick([0n, lease]))),
    { kind: 'lease-grant', id: lease, ttlSec: 60 },
    { kind: 'lease-revoke', id: lease },
    { kind: 'compact', revision: Math.max(1, revision - random.int(3)), physical: false },
    random.int(4) === 0
      ? { kind: 'quota-delete', prefix: bytesOf(random.pick(PREFIXES)) }
      : set(random.pick(PREFIXES), bounds),
  ]);
}

it.each([1, 2, 3])('usage is exact, bounds hold and members agree, with seed %i', (seed) => {
  const random = new Random(seed);
  const plain = appliedState();
  const hurried = appliedState({ flushBytes: 500, suspends: true });
  const rowsOf = (quotas: Quotas) =>
    quotas.within(bytesOf('')).map(({ row }) => Buffer.from(row).toString('hex'));
  let refusals = 0;
  for (let step = 0; step < 400; step++) {
    const operation = randomOperation(random, plain.store.revision);
    const before = new Map(PREFIXES.map((prefix) => [prefix, counted(plain, prefix)]));
    const { revision } = plain.store;
    const code = plain.apply(operation).refusal?.code;
    expect(hurried.apply(operation, false).refusal?.code).toBe(code);
    hurried.env.settle();
    if (code === 'QUOTA_EXCEEDED') {
      refusals++;
      expect(['put', 'txn']).toContain(operation.kind);
      expect(plain.store.revision).toBe(revision);
    }
    for (const [prefix, was] of before) {
      const quota = plain.quotas.get(bytesOf(prefix));
      if (quota === null) continue;
      const { keys, bytes } = counted(plain, prefix);
      expect([quota.keys, quota.bytes]).toEqual([keys, bytes]);
      if (quota.bounds.maxKeys > 0)
        expect(keys).toBeLessThanOrEqual(Math.max(was.keys, quota.bounds.maxKeys));
      if (quota.bounds.maxBytes > 0)
        expect(bytes).toBeLessThanOrEqual(Math.max(was.bytes, quota.bounds.maxBytes));
    }
    expect(rowsOf(hurried.quotas)).toEqual(rowsOf(plain.quotas));
    expect(rowsOf(new Quotas(hurried.store))).toEqual(rowsOf(plain.quotas));
  }
  expect(refusals).toBeGreaterThan(10);
});

it('a transaction is judged by its net effect, and a prefix above its quota may shrink', () => {
  const state = appliedState();
  for (const key of ['a/1', 'a/2', 'a/3']) state.apply(put(key, 100));
  state.apply(set('a/', { maxKeys: 2, maxBytes: 10 }));
  const refusalOf = (operation: Operation) => state.apply(operation).refusal?.detail ?? null;
  expect(refusalOf(put('a/4'))).toBe('the prefix "a/" may hold 2 keys');
  expect(refusalOf(put('a/1', 101))).toBe('the prefix "a/" may hold 10 bytes');
  expect(refusalOf(txn(put('other'), put('a/4')))).not.toBeNull();
  expect(state.store.get(bytesOf('other'))).toBeNull();
  expect(refusalOf(put('a/1', 100))).toBeNull();
  expect(refusalOf(txn(put('a/4', 50), remove('a/2')))).toBeNull();
  expect(refusalOf(put('a0', 1_000))).toBeNull();
});

it('rewriting one key fills the quota with history, and a compaction frees what it passes', () => {
  const state = appliedState();
  state.apply(set('a/', { maxBytes: 1_000, maxTotalBytes: 100_000 }));
  const fill = (): number => {
    let puts = 0;
    while (puts < 1_000 && state.apply(put('a/1', 433)).refusal === null) puts++;
    return puts;
  };
  // Each replaced version counts as 3 + 433 + 64 bytes.
  expect(fill()).toBe(200);
  expect(state.apply(put('a/1')).refusal?.detail).toContain('100000 bytes with its history');
  state.apply({ kind: 'compact', revision: state.store.revision - 100, physical: false });
  const afterHalf = fill();
  expect(afterHalf).toBeGreaterThanOrEqual(100 - 200 / 8);
  expect(afterHalf).toBeLessThanOrEqual(100);
  expect(state.apply(remove('a/1')).refusal).toBeNull();
  state.apply({ kind: 'compact', revision: state.store.revision, physical: false });
  expect(fill()).toBe(200);
});

it('many keys are counted over several entries, with writes on both sides of the count in between', () => {
  const state = appliedState();
  const keyOf = (number: number) => `a/${String(number).padStart(5, '0')}`;
  state.apply(txn(...Array.from({ length: 5_000 }, (_, number) => put(keyOf(number), number % 7))));
  state.apply(set('a/', { maxKeys: 20_000 }));
  let entries = 0;
  for (; state.quotas.isCounting; entries++) {
    for (const at of [10, 2_047, 2_048, 4_094, 4_500]) state.apply(put(keyOf(at + entries), 100));
    state.apply(remove(keyOf(2_040 * (entries + 1)), keyOf(2_040 * (entries + 1) + 20)));
    state.apply({ kind: 'quota-count' });
  }
  expect(entries).toBe(2);
  expect(state.quotas.get(bytesOf('a/'))).toMatchObject(counted(state, 'a/'));
});

it('v2 writes count too, and a v2 delete passes although it rewrites the v2 index', () => {
  const state = appliedState();
  const flags = { dir: false, recursive: false, refresh: false, prevIndex: 0n, ttlSec: NO_TTL, nowMs: 0 };
  const v2 = (action: 'set' | 'delete', path: string) =>
    state.apply({ kind: 'v2-write', action, path, value: bytesOf(''), prevValue: bytesOf(''), ...flags });
  v2('set', '/a');
  state.apply(set('_v2/', { maxTotalBytes: 1 }));
  expect(v2('set', '/b').refusal?.code).toBe('QUOTA_EXCEEDED');
  expect(v2('delete', '/a').outcome).toMatchObject({ result: { action: 'delete' } });
});
