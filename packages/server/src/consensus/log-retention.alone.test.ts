import { EMPTY_CONF } from '@quorate/raft/testing';
import { describe, expect, test, vi } from 'vitest';
import { LogRetention } from './log-retention.ts';

/** A sole voter whose log has 100 entries, in ten segments of 1,000 bytes. */
function world(config: { maxLogBacklogBytes?: number } = {}, freeBytes = Number.POSITIVE_INFINITY) {
  const store = { durableIndex: 0 };
  const wal = {
    segments: () => Array.from({ length: 10 }, (_, at) => ({ usedBytes: 1_000, maxIndex: 10 * (at + 1) })),
    term: () => 1,
    release: vi.fn(),
    append: vi.fn(),
  };
  const confs = { current: { ...EMPTY_CONF, voters: [1n] }, changedIndex: 1, forgetBefore() {} };
  const settings = { dataDirectory: '/data', snapshotCount: 20, snapshotCatchUpEntries: 5, ...config };
  const retention = new LogRetention(
    { store, config: settings, log() {} } as never,
    wal as never,
    { heldIndex: Number.POSITIVE_INFINITY, tick() {}, logLost() {} } as never,
    confs as never,
    { failpoint() {}, freeDiskBytes: () => freeBytes },
  );
  /** @returns how far the log is released */
  const flushTo = (index: number): number | undefined => {
    store.durableIndex = index;
    retention.tick(0, null as never);
    return wal.release.mock.lastCall?.[0];
  };
  return { retention, wal, confs, flushTo };
}

describe('the log', () => {
  test('is released only as far as the store is durable', () => {
    const { flushTo } = world();
    expect([0, 35, 60].map(flushTo)).toEqual([undefined, 35, 60]);
  });

  test('is kept for a backup, until its backlog is too large', () => {
    const { retention, flushTo } = world({ maxLogBacklogBytes: 7_500 });
    expect(flushTo(90)).toBe(20);
    retention.backupIndex = 41;
    expect(flushTo(90)).toBe(40);
  });

  test('gives way on a full disk, but not beyond what the store holds', () => {
    const { flushTo } = world({ maxLogBacklogBytes: 1e6 }, 0);
    expect([35, 100].map(flushTo)).toEqual([30, 70]);
  });
});

test('a snapshot marker does not name a configuration that came after its index', () => {
  const { wal, confs, flushTo } = world();
  confs.changedIndex = 40;
  flushTo(39);
  expect(wal.append).not.toHaveBeenCalled();
  flushTo(40);
  expect(wal.append.mock.lastCall?.[0].snapshotMarker).toEqual({ index: 40, term: 1, conf: confs.current });
});
