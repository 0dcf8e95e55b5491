/** Credentials that need more set-up than `auth-cases.ts` has: client certificates, and JWTs that expire. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, prefix } from '@quorate/client';
import { findEtcd, findProgram, freePorts, startEtcd, startQuorate, TestCertificate } from '@quorate/testing';
import { describe, expect, onTestFinished, test } from 'vitest';
import { etcdctl, type Input, ours } from './harness.ts';

const installed = findEtcd() !== null && findProgram('openssl') !== null;
if (!installed) console.warn('etcd or openssl is missing: client certificates and JWT expiry are not tested');

const ROOT = { username: 'root', password: 'secret' };

describe.skipIf(!installed).each([
  { name: 'etcd', start: startEtcd },
  { name: 'quorate', start: startQuorate },
])('credentials on $name', ({ start }) => {
  /** A server with a plain and a mutual-TLS listener, on which the user `web` may write below `web/`. */
  async function setUp(tokenTtl: string) {
    const folder = mkdtempSync(join(tmpdir(), 'ctl-credentials-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const ca = TestCertificate.authority(folder, 'ca');
    const { certFile, keyFile } = ca.issue('server');
    const [clientPort, tlsPort] = (await freePorts(2)) as [number, number];
    const url = `https://127.0.0.1:${tlsPort}`;
    const server = await start({
      clientPort,
      flags: [
        `--listen-client-urls=http://127.0.0.1:${clientPort},${url}`,
        `--cert-file=${certFile}`,
        `--key-file=${keyFile}`,
        `--trusted-ca-file=${ca.certFile}`,
        '--client-cert-auth',
        '--bcrypt-cost=4',
        `--auth-token=jwt,sign-method=ES256,priv-key=${keyFile},ttl=${tokenTtl}`,
      ],
    });
    onTestFinished(() => server.stop());
    const root = connect({ endpoints: server.endpoint, auth: ROOT });
    onTestFinished(() => root.close());
    await root.auth.addUser(ROOT.username, ROOT.password);
    await root.auth.grantRole('root', 'root');
    await root.auth.addUser('web', null);
    await root.auth.addRole('web');
    await root.auth.grantPermission('web', 'write', prefix('web/'));
    await root.auth.grantRole('web', 'web');
    await root.auth.enable();
    return { ca, url, server, root };
  }

  test('sem-158 the certificate names the user unless there is a token, with flags and variables', async () => {
    const { ca, url, root } = await setUp('1h');
    const { certFile, keyFile } = ca.issue('web');
    const token = await root.auth.authenticate(ROOT.username, ROOT.password);
    const flags = ['--endpoints', url, '--cacert', ca.certFile, '--cert', certFile, '--key', keyFile];
    const env = {
      ETCDCTL_ENDPOINTS: url,
      ETCDCTL_CACERT: ca.certFile,
      ETCDCTL_CERT: certFile,
      ETCDCTL_KEY: keyFile,
    };
    const mirror = [
      'make-mirror',
      url,
      '--dest-cacert',
      ca.certFile,
      '--dest-cert',
      certFile,
      '--dest-key',
      keyFile,
    ];
    const cases: [code: number, input: Input][] = [
      [0, { args: ['put', 'web/a', 'v', ...flags] }],
      [0, { args: ['put', 'web/a', 'v'], env }],
      [1, { args: ['put', 'other', 'v'], env }],
      [0, { args: ['put', 'other', 'v', '--user', 'root:secret'], env }],
      [0, { args: ['put', 'other', 'v', '--auth-jwt-token', token], env }],
      [0, { args: ['user', 'list'], env: { ...env, ETCDCTL_AUTH_JWT_TOKEN: token } }],
      [2, { args: [...mirror, '--dest-user', 'root'], stdin: 'wrong\n', env }],
    ];
    for (const [code, input] of cases) {
      const outcome = await ours(input);
      expect(outcome, input.args.join(' ')).toEqual(await etcdctl(input));
      expect(outcome).toMatchObject({ code });
    }
  });

  test('sem-155 sem-208 calls, watches and keep-alives outlive the expiry of their token', async () => {
    const { server, root } = await setUp('4s');
    const { id } = await root.lease.grant(600);
    using keepAlive = root.lease.keepAlive(id);
    const watch = root.watch('k');
    await watch.created;
    // This token is newer than the client's, so both have expired once it is rejected.
    const token = await root.auth.authenticate(ROOT.username, ROOT.password);
    const args = ['get', 'k', '--endpoints', server.endpoint, '--auth-jwt-token', token];
    await expect
      .poll(async () => (await ours({ args })).stderr, { interval: 250, timeout: 60_000 })
      .toContain('invalid auth token');

    await root.kv.put('k', 'v');
    expect((await root.kv.get('k'))?.version).toBe(1);
    await root.watch('another').created;
    expect((await watch.events().next()).value?.kv.text).toBe('v');
    await root.lease.keepAliveOnce(id);
    expect(keepAlive.ended).toBe(false);
  });
});
