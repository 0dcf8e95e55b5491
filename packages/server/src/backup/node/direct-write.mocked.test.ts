import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { constants, open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';
import { DirectWriter } from './direct-write.ts';

vi.mock('node:fs/promises', { spy: true });

const folder = mkdtempSync(join(tmpdir(), 'quorate-direct-'));
afterAll(() => rmSync(folder, { recursive: true }));

const MIB = 1024 * 1024;

test('files of any length, written at the same time and over longer ones, hold exactly their bytes', async () => {
  const writer = new DirectWriter();
  const lengths = [0, 1, 65_536, 65_537, 4 * MIB, 4 * MIB + 1, 9 * MIB - 1];
  for (const round of [lengths, lengths.toReversed()]) {
    const files = round.map((length, index) => [join(folder, `${index}`), randomBytes(length)] as const);
    await Promise.all(files.map(([path, bytes]) => writer.write(path, bytes)));
    for (const [path, bytes] of files) {
      expect(readFileSync(path).equals(bytes), `${bytes.length} bytes`).toBe(true);
      expect(statSync(path).mode & 0o777).toBe(0o600);
    }
  }
});

test.runIf(constants.O_DIRECT)(
  'a file system that refuses direct I/O is asked once; other errors are thrown',
  async () => {
    const failOnce = (code: string) =>
      vi.mocked(open).mockRejectedValueOnce(Object.assign(new Error(code), { code }));
    const [writer, path, bytes] = [new DirectWriter(), join(folder, 'refused'), randomBytes(MIB)];
    failOnce('ENOSPC');
    await expect(writer.write(path, bytes)).rejects.toThrow('ENOSPC');
    failOnce('EINVAL').mockClear();
    await writer.write(path, bytes);
    await writer.write(path, bytes);
    const wasDirect = vi
      .mocked(open)
      .mock.calls.map(([, flags]) => (Number(flags) & constants.O_DIRECT) !== 0);
    expect(wasDirect).toEqual([true, false, false]);
    expect(readFileSync(path).equals(bytes)).toBe(true);
  },
);
