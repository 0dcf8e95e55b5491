/** `restore-keys` takes the backups of a cluster's own past, and those of another only if it is told to. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ours } from '../../packages/ctl/test/harness.ts';
import { eventually, rangesOf, serve, serveRestored, temporaryFolder } from './support.ts';

const ctl = (line: string) => ours({ args: line.split(' ') });
/** Clusters that are started with the same flags have the same id. */
const TWIN = [
  '--initial-advertise-peer-urls=http://127.0.0.1:1',
  '--initial-cluster=twin=http://127.0.0.1:1',
  '--name=twin',
];

/** Its backup has `app/key` at revision 2, which is deleted at revision 3. */
async function backedUp(...flags: string[]) {
  const target = { location: temporaryFolder(), env: {} };
  const dataDirectory = temporaryFolder();
  const { server, client } = await serve({
    dataDirectory,
    flags: [`--backup-to=${target.location}`, ...flags],
  });
  await eventually(async () => expect(await rangesOf(target)).toHaveLength(1));
  await client.kv.put('app/key', 'theirs');
  await client.kv.delete('app/key');
  await eventually(async () => expect((await rangesOf(target))[0]!.toRevision).toBe(3));
  const restoreKeys = ({ endpoint }, more = '--yes') =>
    ctl(`--endpoints=${endpoint} backup restore-keys app/ --from=${target.location} --to-revision=2 ${more}`);
  return { target, server, dataDirectory, restoreKeys };
}

test.each([
  ['another id', [], /of another cluster: [\da-f]+, and not [\da-f]+/],
  ['the same id', TWIN, /of another cluster with the same id/],
])('the backup of a cluster with %s needs a flag', async (_, flags, description) => {
  const [{ restoreKeys }, { server, client }] = await Promise.all([backedUp(...flags), serve({ flags })]);
  await client.kv.put('app/mine', 'v');
  const expectRefusal = async () => {
    expect(await restoreKeys(server)).toMatchObject({ code: 1, stderr: expect.stringMatching(description) });
    expect((await client.kv.get('app/mine'))?.text).toBe('v');
  };
  await expectRefusal();
  await client.kv.compact((await client.kv.put('other', 'v')).header.revision);
  await expectRefusal();
  expect(await restoreKeys(server, '--dry-run')).toMatchObject({
    code: 0,
    stderr: expect.stringMatching(description),
  });
  expect(await restoreKeys(server, '--yes --other-cluster')).toMatchObject({ code: 0 });
  expect([await client.kv.get('app/mine'), (await client.kv.get('app/key'))?.text]).toEqual([null, 'theirs']);
});

test('a restored cluster knows its past, through a backup, a snapshot and a data folder', async () => {
  const { target, server, dataDirectory, restoreKeys } = await backedUp();
  const restored = async (source: string) => {
    const folder = temporaryFolder();
    expect(await ctl(`snapshot restore ${source} --skip-hash-check --data-dir=${folder}`)).toMatchObject({
      code: 0,
    });
    return (await serve({ dataDirectory: folder })).server;
  };
  const fromSnapshotOf = async ({ endpoint }) => {
    const file = join(temporaryFolder(), 'snapshot.db');
    await ctl(`--endpoints=${endpoint} snapshot save ${file}`);
    return restored(file);
  };
  const child = (await serveRestored(target)).server;
  const descendants = [child, await fromSnapshotOf(server), await fromSnapshotOf(child)];
  await server.stop();
  rmSync(join(dataDirectory, 'wal'), { recursive: true });
  descendants.push(await restored(dataDirectory));
  for (const each of descendants) {
    const stderr = expect.stringMatching(
      /from which this cluster \([\da-f]+\) was restored.\nRestored 1 key/,
    );
    expect(await restoreKeys(each)).toMatchObject({ code: 0, stderr });
  }
});
