/**
 * The whole store against a plain model: random entries, reads now and in the past, compactions, flushes at
 * random points, defragmentations and crashes, with limits so small that every mechanism is at work.
 *
 * A failure prints its seed and its shortest list of commands; `QUORATE_SEED` and `MVCC_RUNS` repeat or
 * extend a run.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Backend, BackendWriter } from '../src/backend/backend.ts';
import { arbitraryCommands } from './model/commands.ts';
import { Harness, TINY } from './model/harness.ts';

const seed = Number(process.env.QUORATE_SEED ?? 20261121);
const scale = Number(process.env.QUORATE_TEST_SCALE ?? 1);
const numRuns = Number(process.env.MVCC_RUNS ?? Math.ceil(150 * scale));

/** Rolls each transaction back once and runs it again, as a backend may. */
function repeating(backend: Backend): Backend {
  const openWriter = backend.openWriter.bind(backend);
  const rollback = new Error('rollback');
  backend.openWriter = (): BackendWriter => {
    const writer = openWriter();
    return {
      ...writer,
      write(work) {
        try {
          writer.write((transaction) => {
            work(transaction);
            throw rollback;
          });
        } catch (error) {
          if (error !== rollback) throw error;
        }
        writer.write(work);
      },
    };
  };
  return backend;
}

for (const [name, longKeys, maxTransactionMs, wrap] of [
  ['short keys, commits repeated', false, Number.POSITIVE_INFINITY, repeating],
  ['some keys over 1,900 bytes', true, 0, undefined],
  ['long transactions', false, 0, undefined],
] as const) {
  test(`sem-019..076: the store answers as the model does (${name}, seed ${seed}, ${numRuns} runs)`, async () => {
    let cached = 0;
    let resumptions = 0;
    await fc.assert(
      fc.property(fc.commands(arbitraryCommands(longKeys), { maxCommands: 120, size: '+2' }), (commands) => {
        const harness = new Harness({ ...TINY, maxTransactionMs, deleteStepKeys: 2 }, wrap);
        fc.modelRun(() => ({ model: {}, real: harness }), commands);
        harness.settle();
        cached = Math.max(cached, harness.mostCachedRanges);
        resumptions += harness.resumptions;
        expect(harness.reads.filter((read) => !read.done)).toEqual([]);
      }),
      { seed, numRuns, endOnFailure: false },
    );
    expect(cached).toBeGreaterThan(1);
    expect(resumptions > 0).toBe(Number.isFinite(maxTransactionMs));
  });
}

// A busy store gets there within days, and a restore with a bumped revision at once.
test.each([31, 32, 40])(`the same while the revision passes 2^%i (seed ${seed})`, async (bits) => {
  let passed = 0;
  const commandLists = fc.commands(arbitraryCommands(false), { maxCommands: 120, size: '+2' });
  await fc.assert(
    fc.property(commandLists, fc.integer({ min: 1, max: 12 }), (commands, below) => {
      const harness = new Harness({ ...TINY, maxTransactionMs: 0, deleteStepKeys: 2 });
      harness.restoreAt(2 ** bits - below);
      fc.modelRun(() => ({ model: {}, real: harness }), commands);
      harness.settle();
      if (harness.model.compactRevision > 2 ** bits) passed++;
    }),
    { seed, numRuns: Math.ceil(numRuns / 5) },
  );
  expect(passed).toBeGreaterThan(0);
});
