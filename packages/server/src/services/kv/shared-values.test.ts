import type { KeyRecord } from '@quorate/mvcc';
import { expect, test, vi } from 'vitest';
import { SharedValues } from './shared-values.ts';

const recordAt = (modRevision: number, sub: number) =>
  ({ modRevision, sub, release: vi.fn() }) as unknown as KeyRecord;

test('a value is freed by its last user, and not shared afterwards', () => {
  const values = new SharedValues({ afterPoll: () => {} });
  const record = recordAt(5, 0);
  const first = values.offer(record);
  const second = values.join(recordAt(5, 0))!;
  expect(second.record).toBe(record);
  first.release();
  expect(record.release).not.toHaveBeenCalled();
  second.release();
  expect(record.release).toHaveBeenCalledOnce();
  expect(values.join(recordAt(5, 0))).toBeNull();
});

test('only the same record is shared, and only within a turn', () => {
  const due: (() => void)[] = [];
  const values = new SharedValues({ afterPoll: (callback) => due.push(callback) });
  values.offer(recordAt(5, 0));
  expect([values.join(recordAt(5, 1)), values.join(recordAt(6, 0))]).toEqual([null, null]);
  for (const callback of due) callback();
  expect(values.join(recordAt(5, 0))).toBeNull();
});
