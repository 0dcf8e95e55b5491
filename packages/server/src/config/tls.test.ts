import { expect, test } from 'vitest';
import { resolveConfig } from './config.ts';
import type { Environment } from './environment.ts';
import { settingsOf } from './file.ts';
import { loadConfig } from './load.ts';
import { Settings } from './settings.ts';

async function config(line: string, environment: Environment = {}) {
  const intent = await loadConfig(line.split(' '), environment);
  if (intent.kind !== 'serve') throw new Error('not a configuration');
  return intent.config;
}

const CLIENT = '--listen-metrics-urls=https://127.0.0.1:1 --cert-file=c --key-file=k';
const PEER = '--listen-peer-urls=https://127.0.0.1:2 --peer-cert-file=c --peer-key-file=k';

test.each([
  ['--listen-peer-urls=unixs:///s', 'needs --peer-cert-file'],
  ['--peer-client-key-file=k', 'must be set together'],
  [`${CLIENT} --client-cert-auth`, '--client-cert-auth needs --trusted-ca-file'],
  [`${CLIENT} --client-crl-file=r`, 'needs --trusted-ca-file'],
  [`${CLIENT} --client-cert-allowed-hostname=h`, 'needs --trusted-ca-file'],
  [`${PEER} --peer-cert-allowed-cn=n`, 'needs --peer-trusted-ca-file'],
  [
    '--listen-peer-urls=https://127.0.0.1:2 --peer-auto-tls --peer-client-cert-auth',
    'needs --peer-trusted-ca-file',
  ],
  ['--peer-auto-tls --peer-trusted-ca-file=a', 'mutually exclusive'],
  [
    `${PEER} --peer-trusted-ca-file=a --peer-cert-allowed-cn=n --peer-cert-allowed-hostname=h`,
    'mutually exclusive',
  ],
  ['--peer-auto-tls --self-signed-cert-validity=0', 'must be from 1'],
  ['--peer-auto-tls --self-signed-cert-validity=9000', 'must be from 1'],
  ['--tls-min-version=TLS1.1', 'unexpected TLS version "TLS1.1"'],
  ['--tls-min-version=TLS1.3 --tls-max-version=TLS1.2', 'greater than max version'],
  ['--tls-min-version=TLS1.3 --cipher-suites=TLS_AES_128_GCM_SHA256', 'only TLS1.3'],
  ['--cipher-suites=ALL', 'unexpected TLS cipher suite "ALL"'],
  ['--tls-max-version=TLS1.2 --cipher-suites=TLS_RSA_WITH_RC4_128_SHA', 'no usable suite'],
])('GHSA-pm3m refused: %s', async (line, message) => {
  await expect(config(line)).rejects.toThrow(message);
});

test('given certificates win over generated ones, also from variables', async () => {
  const { tls, warnings } = await config('--peer-auto-tls', {
    ETCD_PEER_CERT_FILE: 'c',
    ETCD_PEER_KEY_FILE: 'k',
  });
  expect(tls).toMatchObject({
    client: null,
    peer: { keyPair: { certFile: 'c', keyFile: 'k' }, selfSigned: null },
  });
  expect(warnings).toContain('--peer-auto-tls is ignored: --peer-cert-file is set');
});

test('members found by SRV records must prove the domain, unless a CA of their own vouches for them', async () => {
  const line = `${PEER} --discovery-srv=example.test`;
  expect((await config(line)).tls.peer?.serverName).toBe('example.test');
  expect((await config(`${line} --peer-trusted-ca-file=a`)).tls.peer?.serverName).toBe(null);
});

test('the keys of a configuration file', () => {
  const files = { 'cert-file': 'c', 'key-file': 'k', 'trusted-ca-file': 'a', 'client-cert-auth': true };
  const document = {
    'listen-metrics-urls': 'https://127.0.0.1:1',
    'listen-peer-urls': 'https://127.0.0.1:2',
    'tls-max-version': 'TLS1.2',
    'cipher-suites': ['TLS_RSA_WITH_AES_128_CBC_SHA'],
    'client-transport-security': { ...files, 'allowed-cn': ['x', 'y'] },
    'peer-transport-security': {
      ...files,
      'client-cert-file': 'dc',
      'client-key-file': 'dk',
      'allowed-hostname': ['h'],
      'skip-client-san-verification': true,
    },
  };
  const common = {
    keyPair: { certFile: 'c', keyFile: 'k' },
    trustedCaFile: 'a',
    protocol: { maxVersion: 'TLSv1.2', ciphers: expect.stringMatching(/SHA256:AES128-SHA$/) },
    verifiesCallerAddress: false,
  };
  expect(resolveConfig(new Settings(settingsOf('file', document)))).toMatchObject({
    clientCertAuth: true,
    tls: {
      client: { ...common, allowedCommonNames: ['x', 'y'] },
      peer: { ...common, allowedHostnames: ['h'], dialKeyPair: { certFile: 'dc', keyFile: 'dk' } },
    },
  });
});
