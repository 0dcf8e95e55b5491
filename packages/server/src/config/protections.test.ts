import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { settingsOf } from './file.ts';
import { FLAGS } from './flags.ts';
import { loadConfig } from './load.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorate-protections-'));
afterAll(() => rmSync(folder, { recursive: true }));

const SECURE = `listen-client-urls: https://127.0.0.1:1
client-transport-security:
  cert-file: c
  key-file: k
  trusted-ca-file: a
`;

async function load(text, args = [], environment = {}) {
  const path = join(folder, 'quorate.yaml');
  writeFileSync(path, text ?? '');
  const intent = await loadConfig(text === null ? args : [`--config-file=${path}`, ...args], environment);
  return intent.config;
}

test('every flag can stand in the file under its own name', () => {
  const sample = { bool: true, int: 1, uint: 1, uint32: 1, duration: '1s', urls: 'http://h:1' };
  for (const { name, kind, defaultText, group } of FLAGS) {
    if (group === 'command') continue;
    expect([...settingsOf('f', { [name]: sample[kind] ?? defaultText }).keys()]).toEqual([name]);
  }
});

test.each(['client-crl-file: r', '  crl-file: r', 'Client-CRL-File: r'])(
  '%j names a revocation list',
  async (line) => {
    expect((await load(SECURE + line)).tls.client).toMatchObject({ crlFile: 'r', trustedCaFile: 'a' });
  },
);

test.each([
  ['client-crl-flie: r', 'did you mean client-crl-file?'],
  ['client_crl_file: r', 'did you mean client-crl-file?'],
  ['  client-crl-file: r', 'write client-crl-file at the top'],
  ['crl-file: r', 'did you mean client-transport-security.crl-file or peer-'],
  ['peer-transport-securty: {cert-file: c}', 'did you mean peer-transport-security?'],
  ['ssl: {crl: r}', 'unknown key ssl: correct it or remove it'],
  ['trusted-ca-file: other', 'gives trusted-ca-file two values'],
  ['client-transport-security: {cert-file: c, key-file: k}', 'duplicate key at line 6'],
  ['client-crl-file: r\nclient-crl-file: s', 'duplicate key at line 7'],
  ['peer-ca-file: a', 'write peer-trusted-ca-file'],
])('%j in the file stops the start', async (line, message) => {
  await expect(load(SECURE + line)).rejects.toThrow(message);
});

test.each([
  [['--client-crl-file=r'], {}, '--client-crl-file would be ignored'],
  [[], { ETCD_CLIENT_CRL_FILE: 'r' }, 'ETCD_CLIENT_CRL_FILE would be ignored'],
  [[], { ETCD_CLIENT_CERT_AUTH: 'yes' }, 'ETCD_CLIENT_CERT_AUTH would be ignored'],
  [['--trusted-ca-file=other'], {}, '--trusted-ca-file would be ignored'],
  [['--hold-feature-level'], {}, 'write hold-feature-level into the file'],
  [['--audit-log-file=f'], {}, 'write audit-log-file into the file'],
  [[], { ETCD_FORCE_NEW_CLUSTER: 'true' }, 'ETCD_FORCE_NEW_CLUSTER would be ignored'],
  [[], { ETCD_CLIENT_CRL_FLIE: 'r' }, 'set ETCD_CLIENT_CRL_FILE'],
])('%j and %j beside a file stop the start', async (args, environment, message) => {
  await expect(load(SECURE, args, environment)).rejects.toThrow(message);
});

test('beside a file, what it says too is fine, and anything else is named as ignored', async () => {
  const { warnings, name } = await load(SECURE, ['--trusted-ca-file=a', '--name=n'], { ETCD_KEY_FILE: 'k' });
  expect(name).toBe('default');
  expect(warnings.filter((text) => text.includes('ignored'))).toEqual([expect.stringContaining('--name is')]);
});

test('--force-new-cluster acts beside a file', async () => {
  expect((await load(SECURE, ['--force-new-cluster'])).forceNewCluster).toBe(true);
});

test.each([
  ['ETCD_CLIENT_CRL_FLIE', 'ETCD_CLIENT_CRL_FILE'],
  ['ETCD_CRL_FILE', 'ETCD_CLIENT_CRL_FILE'],
  ['ETCD_CLIENT_TRUSTED_CA_FILE', 'ETCD_TRUSTED_CA_FILE'],
  ['ETCD_CA_FILE', 'ETCD_TRUSTED_CA_FILE'],
  ['QUORATE_AUDIT_LOG_FILE', 'ETCD_AUDIT_LOG_FILE'],
])('%s stops the start', async (variable, meant) => {
  await expect(load(null, [], { [variable]: 'x' })).rejects.toThrow(meant);
});

test('so does one that also resembles a flag which is set', async () => {
  await expect(load(SECURE, [], { ETCD_CRL_FILE: 'r' })).rejects.toThrow('set ETCD_CLIENT_CRL_FILE,');
});

test("other programs' variables do not", async () => {
  const names =
    'ETCD_SERVICE_HOST ETCD_PORT ETCD_CA_CERT_FILE ETCD_CERT ETCD_KEY ETCD_HOST QUORATE_DIR QUORATE_PORT';
  const environment = Object.fromEntries(names.split(' ').map((name) => [name, 'x']));
  expect((await load(null, [], environment)).warnings).toContain(
    'unrecognized environment variable ETCD_PORT',
  );
});

test.each([
  '--client-crl-file=r',
  '--client-cert-auth',
  '--trusted-ca-file=a',
  '--cert-file=c --key-file=k',
  '--peer-cert-allowed-cn=a',
  '--peer-client-cert-auth --peer-trusted-ca-file=a',
])('%s without a listener for TLS stops the start', async (flags) => {
  await expect(load(null, flags.split(' '))).rejects.toThrow('would protect nothing');
});

test.each([
  ['--auth-token=jwt,tll=1m', 'not "tll"'],
  ['--bcrypt-cost=32', '4 to 31'],
])('%s stops the start', async (flag, message) => {
  await expect(load(null, [flag])).rejects.toThrow(message);
});
