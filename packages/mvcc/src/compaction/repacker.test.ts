import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { openStore } from '../store.ts';

const KEYS = 3_000;

// Without repacking, both sizes take more than 2.2 times their bytes.
test.each([400, 1_024])('random overwrites with %i bytes leave the pages well filled', async (valueBytes) => {
  const directory = mkdtempSync(join(tmpdir(), 'mvcc-repack-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const store = openStore({
    storage: { directory },
    inThread: true,
    monotonicMs: () => 0,
    afterPoll: setImmediate,
    limits: { repackBytes: 128 << 10 },
  });
  const values: Buffer[] = [];
  let state = 1;
  for (let round = 0; round < 10; round++) {
    const transaction = store.begin(round + 1, 1);
    for (let i = 0; i < (round === 0 ? KEYS : KEYS / 3); i++) {
      state = (state * 48_271) % 0x7fffffff;
      const key = round === 0 ? i : state % KEYS;
      values[key] = Buffer.alloc(valueBytes, `${state}`);
      transaction.put(Buffer.from(`${key}`), values[key]!, 0n);
    }
    transaction.compact(store.revision);
    transaction.commit();
    await promisify(store.whenCompacted.bind(store))(store.revision);
  }
  expect(values.findIndex((value, key) => !value.equals(store.get(Buffer.from(`${key}`))!.value))).toBe(-1);
  expect(store.sizes().inUseBytes / (KEYS * valueBytes)).toBeLessThan(1.65);
  await store.close();
});
