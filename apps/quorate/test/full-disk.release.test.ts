/** A member on a small tmpfs. Mounting one needs root; without that, the tests are skipped. */
import { existsSync, mkdtempSync, rmSync, statfsSync, statSync, truncateSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, prefix } from '@quorate/client';
import { services } from '@quorate/proto';
import { freePorts, mountTmpfs, smallDiskSkipReason } from '@quorate/testing';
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

describe.skipIf(smallDiskSkipReason() !== null)('one full disk of three', { timeout: 300_000 }, () => {
  const soon = (check) => vi.waitFor(check, { timeout: 100_000, interval: 100 });

  /** The first member is on the small disk. */
  async function threeMembers() {
    const { disk: small, dataDir } = smallDisk(256);
    const other = join(small.folder, 'other');
    const disk = {
      // A write that is under way when the last byte goes would end the member.
      fill: () =>
        writeFile(
          other,
          new Uint8Array(statfsSync(dataDir).bavail * statfsSync(dataDir).frsize - 8 * 2 ** 20),
        ),
      free: (megabytes) => truncateSync(other, Math.max(0, statSync(other).size - megabytes * 2 ** 20)),
    };
    const folder = mkdtempSync(join(tmpdir(), 'quorate-roomy-'));
    const urls = (await freePorts(3)).map((port) => `http://127.0.0.1:${port}`);
    const start = (at) =>
      startQuorate({
        dataDir: at === 0 ? dataDir : join(folder, `${at}`),
        flags: {
          name: `m${at}`,
          'listen-peer-urls': urls[at],
          'initial-advertise-peer-urls': urls[at],
          'initial-cluster': urls.map((url, each) => `m${each}=${url}`).join(),
          'unsafe-no-fsync': true,
        },
      });
    const members = await Promise.all([0, 1, 2].map(start));
    onTestFinished(async () => {
      await Promise.all(members.map((member) => member.stop()));
      rmSync(folder, { recursive: true });
    });
    await soon(() => members[0].client.kv.put('key', 'first'));
    await soon(() => expect(statSync(join(dataDir, 'reserve')).size).toBe(32 * 2 ** 20));
    const standsBack = () =>
      soon(async () =>
        expect(await members[0].client.maintenance.warnings()).toMatchObject([{ check: 'disks' }]),
      );
    const leadWith = (at) =>
      soon(async () => {
        const statuses = await Promise.all(members.map(({ client }) => client.maintenance.status()));
        const leader = statuses.findIndex(({ header, leader }) => header.memberId === leader);
        const targetID = statuses[at].header.memberId;
        await members[leader].client.call(
          services['etcdserverpb.Maintenance'].MoveLeader,
          { targetID },
          'write',
        );
      });
    return { disk, members, start, standsBack, leadWith };
  }

  test('of a follower refuses no write, also after a restart, and the member returns', async () => {
    const { disk, members, start, standsBack, leadWith } = await threeMembers();
    await leadWith(1);
    const { kv } = members[1].client;
    // Together these would not fit into the reserve.
    const write = async () => {
      for (let count = 0; count < 100; count++) await kv.put('large', new Uint8Array(250_000).fill(count));
    };
    await disk.fill();
    await write();
    await standsBack();
    await members[0].stop();
    members[0] = await start(0);
    await write();
    await standsBack();
    await using client = connect({ endpoints: members.map(({ addresses }) => addresses[0]) });
    for (const value of ['a', 'b', 'last']) await client.kv.put('key', value);
    // This is room enough to return, but not to catch up.
    const revision = async () => (await members[0].client.maintenance.status()).header.revision;
    const before = await revision();
    disk.free(45);
    await soon(async () => expect(await revision()).toBeGreaterThan(before));
    await standsBack();
    disk.free(256);
    await soon(async () => expect((await members[0].client.kv.get('key')).text).toBe('last'));
    expect(await members[0].client.maintenance.warnings()).toEqual([]);
  });

  test('of the leader ends its lead and its watches, until the others need it', async () => {
    const { disk, members, start, standsBack, leadWith } = await threeMembers();
    await leadWith(0);
    await using raw = connect({
      endpoints: members.map(({ addresses }) => addresses[0]),
      requireLeader: false,
    });
    const events = raw.watch('key', { startRevision: 1 })[Symbol.asyncIterator]();
    await events.next();
    await disk.fill();
    await standsBack();
    await soon(async () => expect((await members[0].client.maintenance.status()).leader).toBe(0n));
    const { kv } = members[1].client;
    await kv.put('key', 'second');
    expect((await events.next()).done).toBe(false);
    await members[2].stop();
    await soon(() => kv.delete('key'));
    await soon(() => expect(kv.put('key', 'third')).rejects.toMatchObject({ code: 'NO_SPACE' }));
    // With a majority that has room again, its alarm goes.
    members[2] = await start(2);
    await soon(() => kv.put('key', 'fourth'));
    await standsBack();
  });
});
