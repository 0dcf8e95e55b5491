/**
 * Backends broken on purpose. If the comparison with the model does not notice one of these, it proves
 * nothing.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Backend, BackendTransaction } from '../src/backend/backend.ts';
import { arbitraryCommands } from './model/commands.ts';
import { Harness, TINY } from './model/harness.ts';

/** The sealed memtable is dropped while the reader still stands on the snapshot from before the flush. */
function withoutRefresh(backend: Backend): Backend {
  return {
    openReader: () => {
      const reader = backend.openReader();
      return {
        get: (table, key) => reader.get(table, key),
        scan: (table, range, visit) => reader.scan(table, range, visit),
        rowCount: (table) => reader.rowCount(table),
        stats: () => reader.stats(),
        close: () => reader.close(),
        refresh: () => {},
      };
    },
    openWriter: () => backend.openWriter(),
    copyCompact: (...given) => backend.copyCompact(...given),
    createStaging: (name) => backend.createStaging(name),
    adoptStaging: (name, visit) => backend.adoptStaging(name, visit),
  };
}

/** The applied index is committed in a separate transaction, before the data that it covers. */
function stateFirst(backend: Backend): Backend {
  return {
    openReader: () => backend.openReader(),
    openWriter: () => {
      const writer = backend.openWriter();
      return {
        write: (work) => {
          const state: [Uint8Array, Uint8Array][] = [];
          const dry = (real: BackendTransaction): BackendTransaction => ({
            get: (table, key) => real.get(table, key),
            scan: (table, range, visit) => real.scan(table, range, visit),
            append: () => {},
            remove: () => true,
            repack: () => {},
            put: (table, key, value) => {
              if (table === 'state' && Buffer.from(key).toString() === 'applied') {
                state.push([key.slice(), value.slice()]);
              }
            },
          });
          writer.write((tx) => {
            work(dry(tx));
            for (const [key, value] of state) tx.put('state', key, value);
          });
          writer.write(work);
        },
        close: () => writer.close(),
      };
    },
    copyCompact: (...given) => backend.copyCompact(...given),
    createStaging: (name) => backend.createStaging(name),
    adoptStaging: (name, visit) => backend.adoptStaging(name, visit),
  };
}

const seed = Number(process.env.MVCC_SEED ?? 20261121);

function compare(mutate: (backend: Backend) => Backend): Promise<void> {
  return fc.assert(
    fc.property(fc.commands(arbitraryCommands(false), { maxCommands: 60, size: '+1' }), (commands) => {
      const harness = new Harness(TINY, mutate);
      fc.modelRun(() => ({ model: {}, real: harness }), commands);
    }),
    { seed, numRuns: 200, endOnFailure: true },
  );
}

test(`the comparison notices a sealed memtable dropped before the read reset (seed ${seed})`, async () => {
  await expect(compare(withoutRefresh)).rejects.toThrow('Property failed');
});

test(`case-02 the comparison notices an applied index flushed without its data (seed ${seed})`, async () => {
  await expect(compare(stateFirst)).rejects.toThrow('Property failed');
});

test(`the same wrapping without a fault survives (seed ${seed})`, { timeout: 120_000 }, async () => {
  await compare((backend) => backend);
});
