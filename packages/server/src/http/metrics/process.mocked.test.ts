import { readdirSync, type Stats, statSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { processMetrics } from './process.ts';

vi.mock('node:fs', async (original) => ({
  ...(await original<object>()),
  statSync: vi.fn(),
  readdirSync: vi.fn(() => ['0', '1', '2']),
}));

function openFds(folderSize: number): number | undefined {
  vi.mocked(statSync).mockReturnValue({ size: folderSize } as Stats);
  const values = new Map<string, number>();
  processMetrics(0).collect({ value: (name, value) => values.set(name, value), histogram() {} });
  return values.get('process_open_fds');
}

test('file descriptors are listed only where the kernel does not count them', () => {
  expect(openFds(50_000)).toBe(50_000);
  expect(readdirSync).not.toHaveBeenCalled();
  expect(openFds(0)).toBe(3);
});
