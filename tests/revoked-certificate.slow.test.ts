/** A member only closes the connection of a revoked certificate, so the client has to name the cause. */
import { expect, test } from 'vitest';
import { ours } from '../packages/ctl/test/harness.ts';
import { portOf } from '../packages/server/test/support/http-server.ts';
import { ca, mutualTls, save, serve } from '../packages/server/test/tls/support.ts';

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
});
