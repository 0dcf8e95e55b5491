import { existsSync, readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Random } from '../sim/random.ts';
import { VolatileDisk, volatileDiskSkipReason } from './volatile-disk.ts';

const skipReason = volatileDiskSkipReason('ext4');
if (skipReason !== null) console.warn(`SKIPPED: power cuts: ${skipReason}`);

describe.skipIf(skipReason !== null)('a power cut', () => {
  const content = Buffer.alloc(2 ** 20, 'content');
  let disk: VolatileDisk;
  let file: string;
  const isWhole = () => existsSync(file) && readFileSync(file).equals(content);

  beforeEach(async () => {
    disk = await VolatileDisk.create('ext4', new Random('any seed'));
    file = join(disk.folder, 'file');
  });
  afterEach(() => disk.remove());

  it('keeps a file that was synced', async () => {
    await writeFile(file, content, { flush: true });
    await disk.reboot();
    expect(isWhole()).toBe(true);
  });

  it('loses one that was not', async () => {
    await writeFile(file, content);
    await disk.reboot();
    expect(isWhole()).toBe(false);
  });

  it("fails the sync that it interrupts, and loses blocks in the disk's cache", async () => {
    const keepWriting = async () => {
      for (let count = 0; count < 1000; count++) await writeFile(file, content, { flush: true });
    };
    // A single cut may find the cache empty.
    for (let nth = 1; nth <= 30 && disk.lostBlocks === 0; nth++) {
      void disk.cutAtFlush(nth);
      await expect(keepWriting()).rejects.toThrow();
      await disk.reboot();
    }
    expect(disk.lostBlocks).toBeGreaterThan(0);
  });
});
