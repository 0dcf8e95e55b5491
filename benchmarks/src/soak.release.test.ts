import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

const SCALE = Math.max(1, Number(process.env.QUORATE_TEST_SCALE ?? 1));
const KEYS = 10_000;
const PUTS = Math.ceil(6 * KEYS * SCALE);

test('overwriting the same keys does not grow the data folder', { timeout: 600_000 * SCALE }, async () => {
  const soak = fileURLToPath(new URL('./soak.ts', import.meta.url));
  const flags = [
    `--puts=${PUTS}`,
    `--keys=${KEYS}`,
    '--value-bytes=3900',
    '--retention=100ms',
    '--clients=8',
  ];
  const { stdout } = await promisify(execFile)(process.execPath, [
    '--conditions=@quorate/source',
    soak,
    ...flags,
  ]);
  const { puts, peakRatio } = JSON.parse(stdout.trimEnd().split('\n').at(-1)!);
  expect(puts).toBe(PUTS);
  // Without reuse it would be 7 times the live data.
  expect(peakRatio, stdout).toBeLessThan(3);
});
