import { EntryType, StorageUnavailableError } from '@quorate/raft';
import type { Wal } from '@quorate/wal';
import { expect, test } from 'vitest';
import { WalStorage } from './wal-storage.ts';

const data = new Uint8Array(20);
let lastIndex = 50_000;
const wal: Pick<Wal, 'firstIndex' | 'lastIndex' | 'entries'> = {
  firstIndex: () => 1,
  lastIndex: () => lastIndex,
  entries: (low, high) =>
    Array.from({ length: high - low }, (_, n) => ({ index: low + n, term: 1, type: EntryType.normal, data })),
};

test('a turn reads a bounded number of entries, however small they are, but more than were appended', () => {
  const storage = new WalStorage(wal as Wal, undefined as never, undefined as never);
  const readFrom = (low: number): number => storage.entries(low, 50_001, 1 << 20).length;
  expect(readFrom(1)).toBe(1_024);
  expect(() => readFrom(1_025)).toThrow(StorageUnavailableError);
  expect(storage.unmetered(() => readFrom(1))).toBe(50_000);
  expect(storage.resetBudget()).toBe(true);
  expect(readFrom(1_025)).toBe(1_024);
  lastIndex += 3_000;
  storage.resetBudget();
  expect(readFrom(2_049)).toBe(7_024);
});
