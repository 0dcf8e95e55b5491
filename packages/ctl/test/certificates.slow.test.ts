/** quoratectl takes the files that etcdctl takes, in each of the ways in which it reaches a server. */
import { createPrivateKey } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createSecureServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { encodePem } from '@quorate/go-compat/tls';
import { TestCertificate } from '@quorate/testing';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { readMetrics } from '../src/connection/metrics.ts';
import { readTlsFiles } from '../src/connection/tls-files.ts';
import { ours } from './harness.ts';

const folder = mkdtempSync(join(tmpdir(), 'ctl-certificates-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const root = TestCertificate.authority(folder, 'root');
const intermediate = root.issue('intermediate', { isCa: true });
const member = intermediate.issue('member');
const user = root.issue('user');
const { key } = intermediate;
const notCa = root.issue('intermediate', { key, extensions: 'keyUsage = keyCertSign' });
const REACHED = 'reached';

/**
 * Answers every request of a trusted caller with `REACHED`, as a gRPC error and as a body.
 * @param asked gets the paths of the requests
 */
async function serve(asked: string[], requestCert = true): Promise<string> {
  const cert = member.cert + intermediate.cert;
  const options = { cert, key: member.key, ca: root.cert, requestCert, allowHTTP1: true };
  const server = createSecureServer(options, (request, response) => {
    asked.push(request.url.replace(/\?.*/, ''));
    if (request.httpVersionMajor === 2) response.addTrailers({ 'grpc-status': '3', 'grpc-message': REACHED });
    response.end(request.httpVersionMajor === 2 ? '' : REACHED);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const spaced = (pem: string) => pem.replaceAll('\n', '\n\n');
const pkcs8 = createPrivateKey(user.key).export({ type: 'pkcs8', format: 'der' });

test.each([
  ['an intermediate as the only CA', { cacert: intermediate.cert }, true],
  ["the server's own certificate as the CA", { cacert: member.cert }, true],
  ['blank lines', { cacert: spaced(root.cert), cert: spaced(user.cert), key: spaced(user.key) }, true],
  ['a key under the wrong label', { key: encodePem(pkcs8, 'RSA PRIVATE KEY') }, true],
  ['another intermediate of the same root', { cacert: root.issue('other', { isCa: true }).cert }, false],
  ['an issuer that does not say it is a CA', { cacert: notCa.cert }, false],
  ['a certificate that is no CA beside the root', { cacert: root.issue('x').cert + root.cert }, true],
])('%s', async (_what, files, isReached) => {
  const own = mkdtempSync(join(folder, 'files-'));
  const paths = { cacert: join(own, 'cacert'), cert: join(own, 'cert'), key: join(own, 'key') };
  const contents = { cacert: root.cert, cert: user.cert, key: user.key, ...files };
  for (const [name, text] of Object.entries(contents)) writeFileSync(join(own, name), text);
  const asked: string[] = [];
  const url = await serve(asked);

  const flags = Object.entries(paths).map(([name, path]) => `--${name}=${path}`);
  const timeout = `--command-timeout=${isReached ? 30 : 1}s`;
  const { stderr } = await ours({ args: ['get', 'k', `--endpoints=${url}`, timeout, ...flags] });
  expect(stderr.includes(REACHED), stderr).toBe(isReached);
  expect(stderr).not.toContain('--use-system-ca');
  expect(await readMetrics(url, readTlsFiles(paths))).toBe(isReached ? REACHED : '');

  const v2Flags = [`--ca-file=${paths.cacert}`, `--cert-file=${paths.cert}`, `--key-file=${paths.key}`];
  const v2 = await ours({ args: ['v2', `--endpoints=${url}`, '--no-sync', ...v2Flags, 'get', '/k'] });
  expect(asked.includes('/v2/keys/k'), v2.stderr).toBe(isReached);
});

test('an expired certificate of our own is named once, since the server only closes the connection', async () => {
  const run = async ({ certFile, keyFile }: TestCertificate) => {
    const flags = [`--cacert=${root.certFile}`, `--cert=${certFile}`, `--key=${keyFile}`];
    const endpoints = `--endpoints=${await serve([])},${await serve([])}`;
    return (await ours({ args: ['endpoint', 'status', endpoints, '--command-timeout=300ms', ...flags] }))
      .stderr;
  };
  const old = root.issue('old', { days: [-2, -1] });
  expect((await run(old)).match(/^Warning: .*/gm)).toEqual([
    `Warning: the certificate in ${old.certFile} has expired`,
  ]);
  expect(await run(user)).not.toContain('Warning');
});

test.each([
  ['get', (url: string) => ['get', 'k', `--endpoints=${url}`, '--command-timeout=1s']],
  ['v2', (url: string) => ['v2', `--endpoints=${url}`, '--no-sync', 'get', '/k']],
  ['backup', () => ['backup', 'list', 's3://bucket']],
])('%s trusts the authorities in SSL_CERT_FILE', async (_command, argsOf) => {
  const before = getCACertificates();
  onTestFinished(() => setDefaultCACertificates(before));
  const asked: string[] = [];
  const url = await serve(asked, false);
  const s3 = { AWS_ENDPOINT_URL: url, AWS_ACCESS_KEY_ID: 'a', AWS_SECRET_ACCESS_KEY: 'b' };
  const run = (SSL_CERT_FILE: string) => ours({ args: argsOf(url), env: { ...s3, SSL_CERT_FILE } });
  expect((await run(user.keyFile)).stderr).toContain('Warning: SSL_CERT_FILE is ignored');
  expect(asked).toEqual([]);
  // The first attempt may run out of time on a busy machine.
  await vi.waitFor(async () => {
    await run(root.certFile);
    expect(asked).not.toEqual([]);
  }, 30_000);
});

test('SSL_CERT_FILE does not turn TLS on, and --cacert replaces it', async () => {
  const env = { SSL_CERT_FILE: join(folder, 'missing') };
  for (const flags of [[], [`--cacert=${root.certFile}`]]) {
    const args = ['get', 'k', '--endpoints=127.0.0.1:1', '--command-timeout=50ms', ...flags];
    expect((await ours({ args, env })).stderr).not.toContain('SSL_CERT_FILE');
  }
});
