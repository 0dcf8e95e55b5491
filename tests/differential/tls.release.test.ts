/** The same TLS flags on our executable and on etcd admit the same callers, the real etcdctl among them. */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { findEtcd, freePorts, startEtcd, startQuorate, TestCertificate } from '@quorate/testing';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';

const etcdctlProgram = findEtcd('etcdctl');
if (etcdctlProgram === null) console.warn('SKIPPED: there is no etcd here, so TLS was not compared with it');

const folder = mkdtempSync(join(tmpdir(), 'quorate-tls-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const ca = TestCertificate.authority(folder, 'ca');
const callers = {
  good: ca.issue('member'),
  root: ca.issue('root'),
  nameless: ca.issue(''),
  elsewhere: ca.issue('member', { names: 'IP:10.0.0.1' }),
  revoked: ca.issue('member'),
  expired: ca.issue('member', { days: [-2, -1] }),
  foreign: TestCertificate.authority(folder, 'other').issue('member'),
  none: null,
};
const crlFile = join(folder, 'crl');
writeFileSync(crlFile, ca.revocationList([callers.revoked]));
const FILES = [
  `cert-file=${callers.good.certFile}`,
  `key-file=${callers.good.keyFile}`,
  `trusted-ca-file=${ca.certFile}`,
];
const MUTUAL = FILES.flatMap((flag) => [`--${flag}`, `--peer-${flag}`]);

/** @returns status and body, or `refused` */
function ask(url: string, caller: TestCertificate | null, body?: object, headers = {}): Promise<string> {
  const identity = caller === null ? {} : { cert: caller.cert, key: caller.key };
  const options = {
    ...identity,
    ca: ca.cert,
    agent: false,
    headers,
    method: body === undefined ? 'GET' : 'POST',
  };
  return new Promise((resolve) => {
    request(url, options, async (response) =>
      resolve(`${response.statusCode} ${(await response.toArray()).join('')}`),
    )
      .on('error', () => resolve('refused'))
      .end(JSON.stringify(body));
  });
}

async function etcdctl(url: string, caller: TestCertificate | null, line: string): Promise<string> {
  const identity =
    caller === null
      ? []
      : [`--cacert=${ca.certFile}`, `--cert=${caller.certFile}`, `--key=${caller.keyFile}`];
  const args = [
    `--endpoints=${url}`,
    '--dial-timeout=60s',
    '--command-timeout=60s',
    ...identity,
    ...line.split(' '),
  ];
  return (await promisify(execFile)(etcdctlProgram!, args)).stdout;
}

describe.skipIf(etcdctlProgram === null).each([
  ['quorate', startQuorate],
  ['etcd', startEtcd],
])('%s', (_, startProcess) => {
  async function start(...flags: string[]) {
    const [clientPort, ...ports] = (await freePorts(4)) as [number, ...number[]];
    const [client, peer, metrics] = ports.map((port) => `https://127.0.0.1:${port}`) as [
      string,
      string,
      string,
    ];
    const dataDirectory = mkdtempSync(join(folder, 'data-'));
    // The plain listener is where the test kit asks whether the server is ready.
    const plain = `http://127.0.0.1:${clientPort}`;
    const listeners = [
      `--listen-client-urls=${plain},${client}`,
      `--listen-peer-urls=${peer}`,
      `--listen-metrics-urls=${metrics}`,
    ];
    const server = await startProcess({ clientPort, dataDirectory, flags: [...listeners, ...flags] });
    onTestFinished(() => server.stop());
    return { plain, client, peer, metrics, dataDirectory };
  }

  test('who is admitted where', async () => {
    const { client, peer, metrics } = await start(
      ...MUTUAL,
      `--client-crl-file=${crlFile}`,
      `--peer-crl-file=${crlFile}`,
      '--client-cert-allowed-hostname=localhost',
      '--peer-cert-allowed-cn=member',
      '--host-whitelist=etcd.example',
    );
    const admitted = async (url: string): Promise<string[]> => {
      const answers = await Promise.all(Object.values(callers).map((caller) => ask(url, caller)));
      return Object.keys(callers).filter((_, index) => answers[index]!.startsWith('200'));
    };
    expect(await admitted(`${client}/version`)).toEqual(['good', 'root', 'nameless']);
    expect(await admitted(`${metrics}/health`)).toEqual(['good', 'root', 'nameless']);
    expect(await admitted(`${peer}/version`)).toEqual(['good']);
    expect(await etcdctl(client, callers.good, 'put k v')).toBe('OK\n');
    expect(await etcdctl(client, callers.good, `snapshot save ${join(folder, 'backup')}`)).toContain('saved');
  });

  test('a generated certificate can be pinned, over TLS 1.2 with a chosen suite', async () => {
    const suite = '--cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256';
    const { client, dataDirectory } = await start(
      '--auto-tls',
      '--peer-auto-tls',
      '--tls-max-version=TLS1.2',
      suite,
    );
    expect(await etcdctl(client, null, `--cacert=${dataDirectory}/fixtures/client/cert.pem put k v`)).toBe(
      'OK\n',
    );
  });

  async function enableAuth(url: string): Promise<void> {
    for (const line of ['user add root:secret', 'user grant-role root root', 'auth enable'])
      await etcdctl(url, null, line);
  }

  test('sem-158 CVE-2018-16886 the common name is the user over gRPC, and never through the gateway', async () => {
    const { plain, client } = await start(...MUTUAL, '--client-cert-auth', '--bcrypt-cost=4');
    const range = (caller: TestCertificate, headers = {}, prefix = 'v3') =>
      ask(`${client}/${prefix}/kv/range`, caller, { key: btoa('k') }, { accept: '*/*', ...headers });
    expect(await range(callers.root)).toMatch(/^200/);
    await enableAuth(plain);
    expect(await etcdctl(client, callers.root, 'put k v')).toBe('OK\n');
    await expect(etcdctl(client, callers.good, 'get k')).rejects.toThrow('permission denied');

    const refusal =
      '400 CommonName of client sending a request against gateway will be ignored and not used as expected\n';
    const login = await ask(`${client}/v3/auth/authenticate`, callers.nameless, {
      name: 'root',
      password: 'secret',
    });
    const authorization = (JSON.parse(login.slice(4)) as { token: string }).token;
    expect(await range(callers.root)).toBe(refusal);
    expect(await range(callers.root, { authorization }, 'v3beta')).toBe(refusal);
    const upgrade = {
      connection: 'upgrade',
      upgrade: 'websocket',
      'sec-websocket-version': '13',
      'sec-websocket-key': btoa('0123456789abcdef'),
    };
    expect(await ask(`${client}/v3/watch`, callers.root, undefined, upgrade)).toMatch(/^400/);
    expect(await range(callers.nameless)).toContain('user name is empty');
    expect(await range(callers.nameless, { authorization })).toContain(btoa('v'));
    expect(await ask(`${client}/version`, callers.root)).toMatch(/^200/);
  });

  test('sem-158 without --client-cert-auth a common name is nobody', async () => {
    const { plain, client } = await start(...MUTUAL, '--bcrypt-cost=4');
    await enableAuth(plain);
    await expect(etcdctl(client, callers.root, 'get k')).rejects.toThrow('user name is empty');
    expect(await ask(`${client}/v3/kv/range`, callers.root, { key: btoa('k') })).toContain(
      'user name is empty',
    );
  });
});
