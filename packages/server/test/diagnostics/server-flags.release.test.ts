/** Flags whose effect shows only on a running server. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts, TestCertificate } from '@quorate/testing';
import { afterAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import type { Logger } from '../../src/env.ts';
import { b64, call, portOf, startHttpServer } from '../support/http-server.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorate-flags-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function start(flags: Record<string, string> = {}, log?: Logger) {
  const server = await startHttpServer(flags, log);
  onTestFinished(() => server.stop());
  return server;
}

const put = (port: number, key: string, value: string) =>
  call(port, 'kv/put', { key: b64(key), value: b64(value) });

test.runIf(process.platform === 'linux')(
  '--socket-reuse-port lets two members bind the same ports',
  async () => {
    const [client, peer] = await freePorts(2);
    const urls = {
      'listen-client-urls': `http://127.0.0.1:${client}`,
      'listen-peer-urls': `http://127.0.0.1:${peer}`,
    };
    await start({ ...urls, 'socket-reuse-port': 'true' });
    await start({ ...urls, 'socket-reuse-port': 'true' });
    await expect(start(urls)).rejects.toThrow('EADDRINUSE');
  },
);

test('--bootstrap-defrag-threshold-megabytes shrinks the database if that much is unused', async () => {
  const flags = { 'data-dir': join(folder, 'data') };
  const { port, server } = await start(flags);
  for (let count = 0; count < 6; count++) await put(port, 'k', 'v'.repeat(1e6));
  await call(port, 'kv/compaction', { revision: 7, physical: true });
  await server.stop();
  const sizeWith = async (megabytes: string) => {
    const { server } = await start({ ...flags, 'bootstrap-defrag-threshold-megabytes': megabytes });
    const { totalBytes } = server.member.store.sizes();
    await server.stop();
    return totalBytes;
  };
  expect(await sizeWith('100')).toBeGreaterThan(6e6);
  expect(await sizeWith('2')).toBeLessThan(3e6);
});

describe('discovery', () => {
  const SIZE = '/_etcd/registry/t/_config/size';
  const via = (port: number) => ({ 'discovery-token': 't', 'discovery-endpoints': `127.0.0.1:${port}` });

  test('of four members that race for three places, three form a cluster', async () => {
    const service = await start();
    await put(service.port, SIZE, '3');
    const results = await Promise.allSettled(
      (await freePorts(4)).map((port) => {
        const url = `http://127.0.0.1:${port}`;
        return start({
          ...via(service.port),
          name: `m${port}`,
          'listen-peer-urls': url,
          'initial-advertise-peer-urls': url,
        });
      }),
    );
    expect(results.flatMap((each) => (each.status === 'rejected' ? [each.reason.message] : []))).toEqual([
      expect.stringContaining('cluster is full'),
    ]);
    const members = results.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []));
    await Promise.all(
      members.map(({ server }) => new Promise<void>((resolve) => server.whenJoined(resolve))),
    );
    expect(members.map(({ server }) => server.member.members().length)).toEqual([3, 3, 3]);
  });

  test('a registry that cannot give a cluster is refused', async () => {
    const { port } = await start();
    await expect(start(via(port))).rejects.toThrow('size key not found');
    await put(port, SIZE, '0');
    await expect(start(via(port))).rejects.toThrow('size key is bad');
    await put(port, SIZE, '2');
    await put(port, '/_etcd/registry/t/members/1', 'nonsense');
    await expect(start(via(port))).rejects.toThrow('members/1 is not NAME=URL');
    await put(port, '/_etcd/registry/t/members/1', 'default=http://127.0.0.1:1');
    await expect(start(via(port))).rejects.toThrow('the same name');
    await expect(start({ ...via(port), 'initial-cluster-state': 'existing' })).rejects.toThrow(
      'only forms new',
    );
  });

  test('with mutual TLS, an endpoint with a foreign certificate is skipped; a restart needs no service', async () => {
    const ca = TestCertificate.authority(folder, 'ca');
    const { certFile, keyFile } = ca.issue('member');
    const urls = { 'listen-client-urls': 'https://127.0.0.1:0,http://127.0.0.1:0' };
    const stranger = await start({ ...urls, 'auto-tls': 'true' });
    const service = await start({
      ...urls,
      'cert-file': certFile,
      'key-file': keyFile,
      'trusted-ca-file': ca.certFile,
      'client-cert-auth': 'true',
    });
    await put(portOf(service.server.addresses[1]!), SIZE, '1');
    const flags = {
      'data-dir': join(folder, 'discovered'),
      'discovery-token': 't',
      'discovery-endpoints': `127.0.0.1:${stranger.port},https://127.0.0.1:${service.port}`,
      'discovery-cacert': ca.certFile,
      'discovery-cert': certFile,
      'discovery-key': keyFile,
    };
    const log = vi.fn();
    await (await start(flags, { log })).stop();
    expect(
      log.mock.calls.find(([, message]) => message === 'the discovery service failed')![2].error.message,
    ).toContain('certificate');
    await service.stop();
    await start(flags);
  });
});
