/** Keys with a TTL of their own, under authentication and in a snapshot that etcd restores. */
import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findEtcd, startEtcd, startQuorate } from '@quorate/testing';
import { startTestCluster } from '@quorate/testing/test-cluster';
import { expect, onTestFinished, test, vi } from 'vitest';
import { connect, prefix } from '../src/index.ts';

test('a user needs only the permission for the key, and its lease counts only while it exists', async () => {
  await using cluster = await startTestCluster();
  await cluster.clock.advance(10_000);
  const { auth, limits } = cluster.client;
  for (const name of ['root', 'ann']) {
    await auth.addUser(name, 'secret');
    await auth.addRole(name);
    await auth.grantRole(name, name);
  }
  await auth.grantPermission('ann', 'write', 'mine');
  await auth.grantPermission('ann', 'readwrite', prefix('/quorate/rate-limits/mine/'));
  await limits.set('ann', { maxLeases: 3 });
  await auth.enable();
  const ann = cluster.connect({ auth: { username: 'ann', password: 'secret' } });
  const rate = { limit: 5, perMs: 600_000 };
  for (let round = 0; round < 6; round++) {
    await ann.kv.put('mine', '', { ttlSec: 600 });
    expect((await ann.rateLimiter('mine', rate).take()).allowed).toBe(round < 5);
  }
  const denied = { code: 'PERMISSION_DENIED' };
  await expect(ann.rateLimiter('other', rate).take()).rejects.toMatchObject(denied);
  await expect(ann.kv.put('other', '', { ttlSec: 600 })).rejects.toMatchObject(denied);
});

test.skipIf(findEtcd('etcdutl') === null)('etcd restores such a key with its TTL', async () => {
  const server = await startQuorate();
  onTestFinished(() => server.stop());
  await using ours = connect(server.endpoint);
  // A new member takes a moment to raise its feature level, and until then the former lease stays.
  await vi.waitFor(async () => {
    for (const id of await ours.lease.list()) await ours.lease.revoke(id);
    for (const value of ['old', 'new']) await ours.kv.put('otp', value, { ttlSec: 600 });
    expect(await ours.lease.list()).toHaveLength(1);
  }, 60_000);
  using folder = mkdtempDisposableSync(join(tmpdir(), 'expiring-keys-'));
  const [file, dataDirectory] = [join(folder.path, 'snapshot'), join(folder.path, 'etcd')];
  writeFileSync(
    file,
    Buffer.concat(await Array.fromAsync(ours.maintenance.snapshot(), ({ bytes }) => bytes)),
  );
  execFileSync(findEtcd('etcdutl')!, ['snapshot', 'restore', file, '--data-dir', dataDirectory], {
    stdio: 'pipe',
  });
  const etcd = await startEtcd({ dataDirectory });
  try {
    await using client = connect(etcd.endpoint);
    const { text, lease } = (await client.kv.get('otp'))!;
    expect([text, await client.lease.list(), (await client.lease.timeToLive(lease)).grantedSec]).toEqual([
      'new',
      [lease],
      600,
    ]);
  } finally {
    await etcd.stop();
  }
});
