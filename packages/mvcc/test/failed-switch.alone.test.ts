/** A store that fails while it switches to another file. The writer then waits for a `resume` in vain. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { Backend } from '../src/backend/backend.ts';
import { memoryBackend } from '../src/backend/memory.ts';
import { chunksOf, fill, open, put, settled } from './snapshot/stores.ts';

const failure = new Error('the log has failed');

function newFolder(): string {
  const directory = mkdtempSync(join(tmpdir(), 'mvcc-switch-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

describe.each([true, false])('inThread: %s', (inThread) => {
  test('an installation is answered by the time that the store has closed', async () => {
    const from = open({ backend: memoryBackend() });
    put(from, { key: 'value' });
    const store = open({ directory: newFolder() }, { inThread });
    const sink = store.receiveSnapshot();
    await fill(sink, await chunksOf(from));
    const done = vi.fn();
    store.install(sink, done);
    store.fail(failure);
    await expect(store.close()).rejects.toBe(failure);
    await from.close();
    expect(done.mock.calls).toEqual([[failure]]);
  });

  test('a close that waits behind a defragmentation ends', async () => {
    const directory = newFolder();
    const failpoint = (name: string): void => {
      if (name === 'mvccAfterCopy') store.close().catch(() => {});
      else if (name === 'mvccAfterDirectorySync') store.fail(failure);
    };
    const store = open({ directory }, { inThread, failpoint });
    await expect(settled((done) => store.defragment(done))).rejects.toBe(failure);
    await expect(store.close()).rejects.toBe(failure);
  });
});

test('an inline writer that waits after the switch is closed with the store', async () => {
  const backend = memoryBackend();
  const openWriter = vi.spyOn(Object.getPrototypeOf(backend) as Backend, 'openWriter');
  onTestFinished(() => openWriter.mockRestore());
  const failpoint = (name: string) => void (name === 'mvccAfterDirectorySync' && store.fail(failure));
  const store = open({ backend }, { failpoint });
  await expect(settled((done) => store.defragment(done))).rejects.toBe(failure);
  await expect(store.close()).rejects.toBe(failure);
  const newest = openWriter.mock.contexts.at(-1) as Backend;
  expect(newest).not.toBe(backend);
  expect(() => newest.openWriter()).not.toThrow();
});
