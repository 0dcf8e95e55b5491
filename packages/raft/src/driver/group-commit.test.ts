import { expect, test } from 'vitest';
import { EMPTY_CONF, EntryType } from '../index.ts';
import type { SaveStep } from './contracts.ts';
import { mergeGroup, takeGroup } from './group-commit.ts';

const NOTHING: SaveStep = { snapshot: null, entries: [], hardState: null, mustSync: false };
const entries = (term: number, ...indexes: number[]) =>
  indexes.map((index) => ({ index, term, type: EntryType.normal, data: new Uint8Array() }));

test('later entries replace earlier ones, and the last hard state counts', () => {
  const [older, newer] = [1, 2].map((term) => ({ term, vote: 1n, commit: 4 }));
  const merged = mergeGroup([
    { ...NOTHING, entries: entries(1, 5, 6, 7), hardState: older!, mustSync: true },
    { ...NOTHING, entries: entries(2, 6), hardState: newer!, mustSync: true },
    NOTHING,
  ]);
  const kept = [...entries(1, 5), ...entries(2, 6)];
  expect(merged).toEqual({ snapshot: null, entries: kept, hardState: newer, mustSync: true });
});

test('a snapshot is saved alone', () => {
  const snapshot = { meta: { index: 9, term: 2, conf: EMPTY_CONF }, data: new Uint8Array() };
  const queue = [NOTHING, NOTHING, { ...NOTHING, snapshot }, NOTHING, NOTHING, NOTHING];
  const groups = [takeGroup(queue), takeGroup(queue), takeGroup(queue)];
  expect(groups.map(({ length }) => length)).toEqual([2, 1, 3]);
  expect(mergeGroup(groups[1]!).snapshot).toBe(snapshot);
});
