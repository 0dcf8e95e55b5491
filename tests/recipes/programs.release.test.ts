/** Other people's programs find what was registered, and only the leader runs checks. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { services } from '@quorate/proto';
import {
  Cluster,
  findProgram,
  type ServerProcess,
  spawnBound,
  stablePorts,
  startQuorate,
} from '@quorate/testing';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { hasConda, installFromConda } from '../clients/support/conda.ts';
import { buildGo, findGo } from '../support/go.ts';
import { eventually, http, resolverAt, startTarget } from './support.ts';

const output = async (program: string, ...args: string[]) =>
  (await promisify(execFile)(program, args)).stdout.trim();

function has(name: string, path: string | null): boolean {
  if (path === null) console.warn(`SKIPPED: discovery with ${name}, which is not installed`);
  return path !== null;
}

const [dnsPort, coreDnsPort] = (await stablePorts(2)) as [number, number];
const WEB = 'web.quorate.internal';
let server: ServerProcess;
const register = (instance: object) => http(server.endpoint, 'POST /services', { ttlSec: 3600, ...instance });

beforeAll(async () => {
  const listen = `--listen-dns-urls=udp://127.0.0.1:${dnsPort},tcp://127.0.0.1:${dnsPort}`;
  server = await startQuorate({
    flags: ['--enable-service-registry', '--health-check-allow=127.0.0.1/32', '--dns-services=*', listen],
  });
  await register({ name: 'web', id: 'a', address: '10.0.0.1', port: 80, tags: ['v1'] });
  await register({ name: 'web', id: 'b', address: 'fd00::2', port: 81 });
  await eventually(async () => expect(await resolverAt(dnsPort).resolveSrv(WEB)).toHaveLength(2));
});
afterAll(() => server.stop());

test.runIf(has('dig', findProgram('dig')))('dig', async () => {
  const dig = (...args: string[]) => output('dig', '@127.0.0.1', '-p', String(dnsPort), ...args);
  expect(await dig('+short', WEB, 'A')).toBe('10.0.0.1');
  expect(await dig('+short', '+noedns', WEB, 'AAAA')).toBe('fd00::2');
  expect(await dig('+short', '+tcp', '+keepopen', WEB, 'TXT', WEB, 'A')).toBe('"v1"\n10.0.0.1');
  expect(await dig(`a.${WEB}`, 'SRV')).toMatch(
    /flags: qr aa rd;.*10 100 80 a\.web.*ADDITIONAL.*10\.0\.0\.1/s,
  );
  expect(await dig(`c.${WEB}`)).toMatch(/NXDOMAIN.*SOA/s);
  expect(await dig('+edns=1', '+noednsnegotiation', WEB)).toContain('BADVERS');
  expect(await dig('+opcode=update', WEB)).toContain('NOTIMP');
  expect(await dig('quorate.internal', 'AXFR')).toContain('Transfer failed');
});

test.runIf(hasConda())('CoreDNS', async () => {
  const corefile = join(server.dataDirectory, 'Corefile');
  writeFileSync(
    corefile,
    `quorate.internal:${coreDnsPort} {\nbind 127.0.0.1\netcd {\nendpoint http://${server.endpoint}\n}\n}\n`,
  );
  const child = spawnBound(join(await installFromConda('coredns=1.8.4'), 'coredns'), ['-conf', corefile]);
  onTestFinished(() => void child.kill('SIGKILL'));
  const resolver = resolverAt(coreDnsPort);
  expect(await eventually(() => resolver.resolve4(WEB))).toEqual(['10.0.0.1']);
  expect(await resolver.resolve6(WEB)).toEqual(['fd00::2']);
  expect(await resolver.resolveSrv(`a.${WEB}`)).toEqual(await resolverAt(dnsPort).resolveSrv(`a.${WEB}`));
  await http(server.endpoint, 'DELETE /services/web/a');
  await eventually(() => expect(resolver.resolve4(WEB)).rejects.toThrow('ENODATA'));
});

test.runIf(has('Go', findGo()))("the gRPC resolver of etcd's naming package", async () => {
  const folder = await buildGo({ module: 'tests/clients/go', programs: { resolve: './resolve' } });
  const port = Number(server.endpoint.split(':')[1]);
  await register({ name: 'rpc', address: '127.0.0.1', port, check: { type: 'grpc' } });
  const target = 'etcd:////quorate/services/rpc/endpoints';
  expect(await output(join(folder!, 'resolve'), server.endpoint, target)).toBe(server.endpoint);
});

test('a check runs on the leader alone, and follows the leadership', async () => {
  // Each member may probe only its own target, which shows who is probing.
  const targets = { m1: await startTarget(), m2: await startTarget() };
  const targetOf = (name: string) => targets[name as keyof typeof targets];
  const cluster = await Cluster.start({
    kind: 'quorate',
    size: 2,
    flags: ['--enable-service-registry'],
    envOf: (name) => ({ ETCD_HEALTH_CHECK_ALLOW: `127.0.0.1/32:${targetOf(name).port}` }),
  });
  onTestFinished(() => cluster.stop());
  for (const member of cluster.members) {
    const instance = {
      name: 'web',
      address: '127.0.0.1',
      port: targetOf(member.name).port,
      check: { type: 'tcp', intervalMs: 100 },
    };
    await eventually(async () =>
      expect((await http(member.endpoint, 'POST /services', instance)).status).toBe(200),
    );
  }
  for (const member of cluster.members) {
    const [own, other] = [targetOf(member.name), targetOf(cluster.others(member)[0]!)];
    await eventually(async () => {
      const targetID = BigInt(`0x${(await cluster.status(member))?.member}`);
      const { MoveLeader } = services['etcdserverpb.Maintenance'];
      await cluster.observer(await cluster.waitForLeader()).call(MoveLeader, { targetID }, 5_000);
      own.connections = other.connections = 0;
      await eventually(() => expect(own.connections + other.connections).toBeGreaterThan(8));
      expect(other.connections).toBe(0);
    });
  }
});
