/** Clients that have seen revisions which a restore or a forced new cluster has lost. */
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Client, compare, connect, op, prefix } from '@quorate/client';
import { type RestoreOptions, restoreBackup, restoreSnapshot } from '@quorate/offline';
import { freePorts } from '@quorate/testing';
import { expect, onTestFinished, test } from 'vitest';
import { ask, startHttpServer } from '../../packages/server/test/support/http-server.ts';

const COMPACTED = { code: 'COMPACTED' };
const PEER_URLS = ['http://localhost:2380'];

function newPath(): string {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-lost-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return join(folder, 'it');
}

async function serve(dataDirectory = newPath(), flags: Record<string, string> = {}) {
  const running = await startHttpServer({ 'data-dir': dataDirectory, 'unsafe-no-fsync': 'true', ...flags });
  const client = connect(`127.0.0.1:${running.port}`);
  const stop = async () => {
    client.close();
    await running.stop();
  };
  onTestFinished(stop);
  return { ...running, client, dataDirectory, stop };
}

async function write(client: Client, count: number, value = 'lost'): Promise<number> {
  let revision = 0;
  for (let i = 0; i < count; i++) revision = (await client.kv.put('k', value)).header.revision;
  return revision;
}

async function save(client: Client): Promise<string> {
  const path = newPath();
  writeFileSync(
    path,
    Buffer.concat((await Array.fromAsync(client.maintenance.snapshot())).map((p) => p.bytes)),
  );
  return path;
}

const plan = () => ({
  dataDirectory: newPath(),
  walDirectory: null,
  name: 'default',
  initialCluster: [{ name: 'default', peerUrls: PEER_URLS }],
  initialClusterToken: 'restored',
  peerUrls: PEER_URLS,
  skipHashCheck: false,
});

async function restore(snapshotPath: string, change: Partial<RestoreOptions> = {}): Promise<string> {
  const options = { ...plan(), snapshotPath, ...change };
  await restoreSnapshot(options);
  return options.dataDirectory;
}

async function eventsFrom(client: Client, startRevision: number, count = 1) {
  await using watch = client.watch('k', { startRevision, previous: true });
  return await Array.fromAsync(take(watch.events(), count));
}

async function* take<T>(items: AsyncIterable<T>, count: number): AsyncGenerator<T> {
  let left = count;
  for await (const item of items) {
    yield item;
    if (--left === 0) return;
  }
}

/** A snapshot at revision 4, of a cluster that went on to 24. */
async function snapshotBeforeLoss(): Promise<string> {
  const { client, stop } = await serve();
  await write(client, 3, 'kept');
  const path = await save(client);
  await write(client, 20);
  await stop();
  return path;
}

/** Revisions up to 4 are kept, and 5 to 24 are lost. */
async function expectTold(client: Client): Promise<void> {
  for (const revision of [5, 6, 25]) {
    await expect(eventsFrom(client, revision)).rejects.toMatchObject(COMPACTED);
    for (const keys of ['k', prefix('k')]) {
      const read = op.get(keys, { revision });
      await expect(client.kv.range(keys, { revision })).rejects.toMatchObject(COMPACTED);
      await expect(client.kv.txn().do(read).commit()).rejects.toMatchObject(COMPACTED);
      await expect(client.kv.txn().do(op.put('no', ''), read).commit()).rejects.toMatchObject(COMPACTED);
    }
    await expect(client.kv.compact(revision)).rejects.toMatchObject(COMPACTED);
  }
  expect(await client.kv.get('no')).toBeNull();
  for (const revision of [2, 4]) expect((await client.kv.get('k', { revision }))?.text).toBe('kept');
}

test('case-51 after a restore, lost revisions are compacted and never used again, and the rest is readable', async () => {
  const first = await serve(await restore(await snapshotBeforeLoss()));
  const { client } = first;
  await expectTold(client);
  const landed = (await client.kv.range('k')).header.revision;
  await expect(eventsFrom(client, 25)).rejects.toMatchObject({ compactRevision: landed });
  const across = eventsFrom(client, 4, 2);
  const next = await write(client, 1, 'new');
  expect(next).toBe(landed + 1);
  expect(await across).toMatchObject([
    { kv: { modRevision: 4 } },
    { kv: { modRevision: next }, previous: { modRevision: 4 } },
  ]);
  expect(await eventsFrom(client, landed)).toMatchObject([{ kv: { modRevision: next } }]);
  const swap = client.kv
    .txn()
    .if(compare.modRevision('k', '=', 5))
    .do(op.put('k', 'stale'));
  expect((await swap.commit()).succeeded).toBe(false);

  // The gap outlasts a restart, and a snapshot that is restored without a gap of its own.
  const saved = await save(client);
  await first.stop();
  for (const folder of [first.dataDirectory, await restore(saved, { bumpRevision: 0 })]) {
    const { client: later } = await serve(folder);
    await expectTold(later);
    expect(await write(later, 1)).toBe(next + 1);
    await later.kv.compact(next, { physical: true });
    expect((await later.kv.get('k', { revision: next }))?.text).toBe('new');
  }
});

test('a second restore of one file also skips what was written after the first', async () => {
  const path = await snapshotBeforeLoss();
  const first = await serve(await restore(path));
  const seen = await write(first.client, 20);
  await first.stop();
  const { client } = await serve(await restore(path));
  await expect(eventsFrom(client, seen + 1)).rejects.toMatchObject(COMPACTED);
  expect(await write(client, 1)).toBeGreaterThan(seen);
});

test('a bump of 0 continues with the next revision, as etcdutl does', async () => {
  const { client } = await serve(await restore(await snapshotBeforeLoss(), { bumpRevision: 0 }));
  expect(await write(client, 1)).toBe(5);
});

test('members that were restored separately make the same jump', async () => {
  const path = await snapshotBeforeLoss();
  const ports = await freePorts(3);
  const initialCluster = ports.map((port, at) => ({
    name: `m${at}`,
    peerUrls: [`http://127.0.0.1:${port}`],
  }));
  const folders: string[] = [];
  for (const member of initialCluster) folders.push(await restore(path, { ...member, initialCluster }));
  const members = await Promise.all(
    initialCluster.map(({ name, peerUrls }, at) =>
      serve(folders[at], {
        name,
        'listen-peer-urls': peerUrls[0]!,
        'initial-advertise-peer-urls': peerUrls[0]!,
      }),
    ),
  );
  const revision = await write(members[0]!.client, 1, 'new');
  for (const { client } of members) {
    expect((await client.kv.get('k'))?.modRevision).toBe(revision);
    await expectTold(client);
  }
});

test('a point in time is restored with a gap, which its own backup keeps', async () => {
  const restoreFrom = async (location: string, revision: number) => {
    const options = { ...plan(), location, stream: '', environment: {}, warn() {} };
    await restoreBackup({ ...options, target: { kind: 'revision', revision } });
    return options.dataDirectory;
  };
  const serveBackedUp = async (dataDirectory: string, location: string) => {
    const running = await serve(dataDirectory, { 'backup-to': location });
    const metrics = async () => (await ask(running.port, '/metrics')).body;
    await expect.poll(metrics, { timeout: 30_000 }).toMatch(/^quorate_backup_has_snapshot 1/m);
    return running;
  };
  const [before, after] = [newPath(), newPath()];
  const original = await serveBackedUp(newPath(), before);
  await write(original.client, 3, 'kept');
  await write(original.client, 20);
  await original.stop();
  const restored = await serveBackedUp(await restoreFrom(before, 4), after);
  await expectTold(restored.client);
  const revision = await write(restored.client, 2, 'new');
  await restored.stop();
  const { client } = await serve(await restoreFrom(after, revision - 1));
  await expectTold(client);
  await expect(client.kv.get('k', { revision })).rejects.toMatchObject(COMPACTED);
  expect((await client.kv.get('k'))?.modRevision).toBe(revision - 1);
});

test('--force-new-cluster on an older folder skips revisions and v2 indexes too', async () => {
  const v2 = { 'enable-v2': 'true' };
  const set = async (port: number): Promise<number> =>
    JSON.parse((await ask(port, { method: 'PUT', path: '/v2/keys/a?value=1' })).body).node.modifiedIndex;
  const original = await serve(newPath(), v2);
  const seenIndex = await set(original.port);
  await original.stop();
  const copy = newPath();
  cpSync(original.dataDirectory, copy, { recursive: true });

  const { client, port } = await serve(copy, { ...v2, 'force-new-cluster': 'true' });
  await expect(eventsFrom(client, 25)).rejects.toMatchObject(COMPACTED);
  const waited = await ask(port, `/v2/keys/a?wait=true&waitIndex=${seenIndex + 20}`);
  expect(JSON.parse(waited.body)).toMatchObject({ errorCode: 401 });
  expect(await set(port)).toBeGreaterThan(seenIndex + 20);
});
