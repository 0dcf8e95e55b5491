/** Revoked certificates of the operator's own authority. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import { connect } from '@quorate/client';
import { expect, onTestFinished, test } from 'vitest';
import { ours } from '../../packages/ctl/test/harness.ts';
import { portOf } from '../../packages/server/test/support/http-server.ts';
import { ca, mutualTls, save, serve } from '../../packages/server/test/tls/support.ts';

// A member only closes the connection, so the client has to name the cause.
test('quoratectl says that its certificate may be revoked, and does not advise TLS', async () => {
  const user = ca.issue('user');
  const { server } = await serve({ ...mutualTls(), 'client-crl-file': save(ca.revocationList([user])) });
  const args = [
    ...['get', 'k', `--endpoints=127.0.0.1:${portOf(server.addresses[0]!)}`, '--command-timeout=500ms'],
    ...[`--cacert=${ca.certFile}`, `--cert=${user.certFile}`, `--key=${user.keyFile}`],
  ];
  // On a busy machine the first attempts end before the handshake does.
  await expect
    .poll(async () => (await ours({ args })).stderr)
    .toMatch(/closed the TLS connection: is the client's certificate revoked, .* log says which\)\n$/);
  expect(await ours({ args: args.with(0, 'watch') })).toMatchObject({
    code: 2,
    stderr: expect.stringContaining("is the client's certificate revoked"),
  });
});

// Otherwise `watch` would end in an outage behind a proxy.
test('a reset before the handshake is not blamed on the certificate', async () => {
  const proxy = createServer((socket) => socket.once('data', () => socket.resetAndDestroy()));
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void proxy.close());
  const { cert, key } = ca.issue('user');
  const client = connect({ endpoints: `127.0.0.1:${proxy.address().port}`, tls: { ca: ca.cert, cert, key } });
  onTestFinished(() => client.close());
  client.onConnectionChange(() => {});
  const failure = () => client.connection.endpoints[0].failure;
  await expect.poll(failure).toContain('closed the TLS connection');
  expect(failure()).not.toContain('certificate');
});

test('cert revoke needs no list, and a certificate whose name is no user passes only health checks', async () => {
  const { server } = await serve({ ...mutualTls(), 'client-cert-auth': 'true' });
  const [root, probe] = [ca.issue('root'), ca.issue('probe')];
  const as = ({ certFile, keyFile }, line) =>
    ours({
      args: [
        ...[...line.split(' '), `--endpoints=127.0.0.1:${portOf(server.addresses[0]!)}`],
        ...[`--cacert=${ca.certFile}`, `--cert=${certFile}`, `--key=${keyFile}`],
      ],
    });
  for (const line of ['user add root --no-password', 'user grant-role root root', 'auth enable'])
    await expect.poll(() => as(root, line)).toMatchObject({ code: 0 });
  for (const line of ['endpoint health', 'endpoint status']) expect((await as(probe, line)).code).toBe(0);
  for (const line of ['member list', 'lease grant 5'])
    expect((await as(probe, line)).stderr).toContain('permission denied');
  expect((await as(root, 'cert rotate-ca')).stderr).toContain('no authority of its own');

  await expect.poll(() => as(root, `cert revoke --file=${probe.certFile}`)).toMatchObject({ code: 0 });
  await expect
    .poll(async () => (await as(probe, 'alarm list --command-timeout=500ms')).stderr)
    .toContain('certificate revoked');
  expect((await as(root, 'cert list')).stdout).toMatch(/probe\W+revoked/);
});
