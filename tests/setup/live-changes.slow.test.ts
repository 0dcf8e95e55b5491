/** What an operator changes while a cluster runs. */
import { once } from 'node:events';
import { connect } from '@quorate/client';
import { freePorts } from '@quorate/testing';
import { expect, onTestFinished, test } from 'vitest';
import { ours } from '../../packages/ctl/test/harness.ts';
import { ca, dial, isServed, mutualTls, serve } from '../../packages/server/test/tls/support.ts';

const admin = ca.issue('admin');
const PATIENT = { timeout: 60_000 };

function clientOf({ address }) {
  const tls = { ca: ca.cert, cert: admin.cert, key: admin.key };
  const client = connect({ endpoints: address, tls, callTimeoutMs: PATIENT.timeout });
  onTestFinished(() => client.close());
  return client;
}

test('a setting and a revocation are in force on each of three members once it has applied them', async () => {
  const urls = (await freePorts(3)).map((port) => `https://127.0.0.1:${port}`);
  const members = await Promise.all(
    urls.map((url, n) =>
      serve({
        ...mutualTls(),
        name: `m${n}`,
        'listen-peer-urls': url,
        'initial-advertise-peer-urls': url,
        'initial-cluster': urls.map((each, at) => `m${at}=${each}`).join(','),
      }),
    ),
  );
  const clients = members.map(clientOf);
  const leaked = ca.issue('leaked');
  // The feature level has to rise first.
  await expect.poll(() => clients[0].settings.unset('quota-backend-bytes'), PATIENT).toBeDefined();
  const open = members.map(({ address }) => dial(address, leaked));
  expect(await Promise.all(open.map(isServed))).toEqual([true, true, true]);
  const closed = open.map((socket) => once(socket, 'close').catch(() => {}));
  const watch = ours({
    args: [
      ...['watch', 'key', `--endpoints=${members.map(({ address }) => address)}`, '--command-timeout=500ms'],
      ...[`--cacert=${ca.certFile}`, `--cert=${leaked.certFile}`, `--key=${leaked.keyFile}`],
    ],
  });
  await clients[0].kv.put('key', 'before');

  await clients[0].settings.set('quota-backend-bytes', '3GiB');
  await clients[1].certificates.revoke({ certificate: leaked.cert });
  for (const [n, client] of clients.entries()) {
    // A linearizable read waits until this member has applied both. Nothing is tried twice after it.
    await client.kv.get('key');
    expect(await isServed(dial(members[n].address, leaked))).toBe(false);
    expect((await client.maintenance.status()).dbSizeQuotaBytes).toBe(3 * 2 ** 30);
  }
  await Promise.all(closed);
  expect(await watch).toMatchObject({ code: 2, stderr: expect.stringContaining('certificate revoked') });
});

test('a store that refuses writes is called full, and not soon to be', async () => {
  const client = clientOf(await serve({ ...mutualTls(), 'quota-backend-bytes': '4000000' }));
  const fill = async () => {
    for (let round = 0; round < 100; round++) await client.kv.put('key', 'x'.repeat(500_000));
  };
  await expect(fill()).rejects.toMatchObject({
    code: 'NO_SPACE',
    message: expect.stringMatching(/on Quorate, run .*settings set.*; on etcd, compact/),
  });
  // The alarm ends by itself if the flush of those puts has left room, so each look fills that room first.
  const warningsWhenFull = () => fill().catch(() => client.maintenance.warnings());
  await expect
    .poll(warningsWhenFull, PATIENT)
    .toMatchObject([{ problem: expect.stringMatching(/The database is full\.$/) }]);
});
