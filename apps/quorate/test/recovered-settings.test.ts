import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { SetupFolder } from '../src/setup/folder.ts';
import { carrySettings } from '../src/setup/recovered-settings.ts';

test('a recovered member keeps the revocation list, listens at its own address, and names what it lacks', () => {
  const path = mkdtempSync(join(tmpdir(), 'quorate-recovered-'));
  onTestFinished(() => rmSync(path, { recursive: true }));
  const settings = {
    'setup-dir': '/old',
    'advertise-client-urls': 'https://10.0.0.1:2379',
    'listen-metrics-urls': 'http://10.0.0.1:2381',
    'force-new-cluster': true,
    'client-crl-file': '/etc/revoked',
    'cert-file': '/etc/company.crt',
    'peer-cert-file': '/old/pki/peer.crt',
    'tls-min-version': 'TLS1.3',
  };
  const said = [];
  const setup = { settings, files: { 'client-crl-file': btoa('list') } };
  const flags = carrySettings(setup, new SetupFolder(path), { host: '::1' }, (line) => said.push(line));
  expect(flags).toEqual({
    'listen-metrics-urls': 'http://[::1]:2381',
    'client-crl-file': join(path, 'client.crl'),
    'tls-min-version': 'TLS1.3',
  });
  expect(readFileSync(flags['client-crl-file'], 'utf8')).toBe('list');
  expect(said).toEqual([expect.stringContaining('cert-file was /etc/company.crt')]);
});
