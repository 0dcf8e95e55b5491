import { type StatsFs, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import type { Member } from '../member/member.ts';
import { copyableBytes, hasRoomForCopy } from './disk-space.ts';

vi.mock('node:fs', async (original) => ({ ...(await original<object>()), statfsSync: vi.fn() }));

const GIB = 2 ** 30;
const setFree = (bavail: number) => vi.mocked(statfsSync).mockReturnValue({ bavail, bsize: 1 } as StatsFs);

test('a store of the copyable size can be copied, beside a log as large', () => {
  setFree(8 * GIB);
  const inUseBytes = copyableBytes(tmpdir());
  expect(inUseBytes).toBeGreaterThan(1.9 * GIB);
  setFree(8 * GIB - 2 * inUseBytes);
  const member = { config: { dataDirectory: tmpdir() }, store: { sizes: () => ({ inUseBytes }) } };
  expect(hasRoomForCopy(member as Member)).toBe(true);
});

test('a small disk is not relied on', () => {
  setFree(GIB);
  expect(copyableBytes(tmpdir())).toBe(0);
});

test('folders that are yet to be made count as the nearest that exists', () => {
  copyableBytes(join(tmpdir(), 'quorate-never-made', 'a', 'b'));
  expect(statfsSync).toHaveBeenLastCalledWith(tmpdir());
});
