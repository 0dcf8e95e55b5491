/** A member on a small tmpfs. Mounting one needs root; without that, the tests are skipped. */
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { prefix } from '@quorate/client';
import { mountTmpfs, smallDiskSkipReason } from '@quorate/testing';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { startQuorate } from '../src/index.ts';

const WAIT = { timeout: 20_000 };

function smallDisk(megabytes) {
  const disk = mountTmpfs('full', megabytes);
  onTestFinished(() => disk.unmount());
  return { disk, dataDir: join(disk.folder, 'data') };
}

/** @returns the keys that were acknowledged */
async function fill(client, valueBytes) {
  const keys = [];
  const value = new Uint8Array(valueBytes).fill(7);
  const writers = Array.from({ length: 32 }, async (_, writer) => {
    for (let number = 0; number < 100_000; number++) {
      await client.kv.put(`k/${writer}/${number}`, value);
      keys.push(`k/${writer}/${number}`);
    }
  });
  for (const { reason } of await Promise.allSettled(writers))
    expect(reason).toMatchObject({ code: 'NO_SPACE' });
  return keys;
}

describe.skipIf(smallDiskSkipReason() !== null)('a full disk', { timeout: 60_000 }, () => {
  test.each([20_000, 400_000])(
    'of values of %i bytes refuses writes, until they are deleted',
    async (bytes) => {
      const { dataDir } = smallDisk(200);
      let keys = [];
      {
        await using server = await startQuorate({ dataDir });
        keys = await fill(server.client, bytes);
        expect(keys.length * bytes).toBeGreaterThan(20e6);
      }
      await using server = await startQuorate({ dataDir });
      const { client } = server;
      expect(await client.kv.count(prefix('k/'))).toBe(keys.length);
      const { header } = await client.kv.delete(prefix('k/'));
      await client.kv.compact(header.revision);
      await vi.waitFor(() => client.kv.put('again', 'yes'), WAIT);
    },
  );

  test('that another program has filled lets the member start, read and delete', async () => {
    const { disk, dataDir } = smallDisk(128);
    const reserve = join(dataDir, 'reserve');
    {
      await using server = await startQuorate({ dataDir });
      for (const key of ['kept', 'deleted']) await server.client.kv.put(key, 'value');
      await vi.waitFor(() => expect(statSync(reserve).size).toBe(16 * 2 ** 20), WAIT);
    }
    disk.fill();
    await using server = await startQuorate({ dataDir });
    const { client } = server;
    expect(existsSync(reserve)).toBe(false);
    await expect(client.kv.put('more', 'value')).rejects.toMatchObject({ code: 'NO_SPACE' });
    await client.kv.compact((await client.kv.delete('deleted')).header.revision);
    expect(await client.kv.count(prefix(''))).toBe(1);
    disk.free();
    await vi.waitFor(() => client.kv.put('again', 'yes'), WAIT);
    await vi.waitFor(() => expect(existsSync(reserve)).toBe(true), WAIT);
  });
});
