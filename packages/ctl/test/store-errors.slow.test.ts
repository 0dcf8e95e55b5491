/** What a command that works on files says when the store's file cannot be used. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { offline } from '../src/commands/offline.ts';
import { ours } from './harness.ts';

test('a system error of the store names its path', async () => {
  const data = mkdtempSync(join(tmpdir(), 'ctl-store-'));
  onTestFinished(() => rmSync(data, { recursive: true }));
  // Unlike a mode, this stops root too.
  const file = join(data, 'store', 'store-000001.mdb');
  mkdirSync(file, { recursive: true });
  const outcome = await ours({ args: ['defrag', '--data-dir', data] });
  expect(outcome.code).toBe(1);
  expect(outcome.stderr).toContain(`(${file}: illegal operation on a directory)`);
});

test('an error without a known code keeps its message', async () => {
  const error = Object.assign(new Error('what LMDB says'), { code: 'UNKNOWN' });
  await expect(offline(() => Promise.reject(error))).rejects.toThrow('what LMDB says');
});
