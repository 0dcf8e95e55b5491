/** A defragmentation whose system calls fail. Crashes at the same steps are in `crash/`. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { MvccFailpoint } from '../src/failpoints.ts';
import { open, put, settled } from './snapshot/stores.ts';

/** Fails a defragmentation at `step`, writes on if the store allows it, and opens the folder again. */
async function failAt(step: MvccFailpoint) {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-defragment-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const failpoint = (name: MvccFailpoint): void => {
    if (name === step) throw new Error('too many open files');
  };
  const store = open({ directory }, { failpoint });
  let isFatal = false;
  store.onFatal(() => {
    isFatal = true;
  });
  put(store, { before: 'x' });
  await settled((done) => store.flush(done));
  await expect(settled((done) => store.defragment(done))).rejects.toThrow();
  if (!isFatal) put(store, { after: 'x' });
  await store.close().catch(() => {});
  const reopened = open({ directory });
  const lostEntries = store.durableIndex - reopened.appliedIndex;
  await reopened.close();
  return { isFatal, lostEntries };
}

test.each(['mvccBeforeCopy', 'mvccAfterCopy', 'mvccBeforeRename'] as const)(
  'after a failure at %s the old file stays in use',
  async (step) => expect(await failAt(step)).toEqual({ isFatal: false, lostEntries: 0 }),
);

test.each(['mvccBeforeDirectorySync', 'mvccAfterDirectorySync'] as const)(
  'a failure at %s is fatal, because the next start takes the renamed copy',
  async (step) => expect(await failAt(step)).toEqual({ isFatal: true, lostEntries: 0 }),
);
