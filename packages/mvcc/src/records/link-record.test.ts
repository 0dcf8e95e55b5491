import { expect, onTestFinished, test, vi } from 'vitest';
import { memoryBackend } from '../backend/memory.ts';
import { openStore } from '../store.ts';
import { Records } from './records.ts';

const KEY = Buffer.from('key');
const VERSIONS = 4_000;

test.each([0, 1_234])(
  'puts rarely read old records, and reads need few (compacted at %i)',
  async (compacted) => {
    const store = openStore({
      storage: { backend: memoryBackend() },
      monotonicMs: () => 0,
      afterPoll: setImmediate,
    });
    const peek = vi.spyOn(Records.prototype, 'peek');
    onTestFinished(() => peek.mockRestore());
    for (let version = 1; version <= VERSIONS; version++) {
      const transaction = store.begin(version, 1);
      transaction.put(KEY, KEY, 0n);
      if (version === compacted) transaction.compact(compacted);
      transaction.commit();
      if (version === compacted) await new Promise((resolve) => store.whenCompacted(compacted, resolve));
    }
    expect(peek.mock.calls.length).toBeLessThan(VERSIONS / 8);
    for (let version = Math.max(1, compacted - 1); version <= VERSIONS; version += 7) {
      peek.mockClear();
      expect(store.getAt(KEY, version + 1)!.version).toBe(version);
      expect(peek.mock.calls.length).toBeLessThan(40);
    }
    await store.close();
  },
);
