/** Metrics and discovery, with the real etcd as the judge. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import {
  findEtcd,
  freePorts,
  type ServerProcess,
  spawnBound,
  startEtcd,
  startQuorate,
} from '@quorate/testing';
import { startQuorate as embed } from 'quorate';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';

const PATIENTLY = { timeout: 60_000, interval: 200 };

async function etcdctl(endpoint: string, command: string): Promise<string> {
  const flags = [`--endpoints=${endpoint}`, '--dial-timeout=30s', '--command-timeout=30s'];
  return (await promisify(execFile)(findEtcd('etcdctl')!, [...flags, ...command.split(' ')])).stdout;
}

const scrape = async (endpoint: string) => (await fetch(`http://${endpoint}/metrics`)).text();

async function metricsAfterWork({ endpoint }: ServerProcess): Promise<string> {
  const run = (command: string) => etcdctl(endpoint, command);
  await run('put a 1');
  // Keys are counted at the first scrape, and tracked from then on.
  await scrape(endpoint);
  await run('lease grant 2');
  const lease = (await run('lease grant 500')).split(' ')[1];
  for (const command of [
    'put a 22',
    'put b 333',
    'put c 4',
    `put d 5 --lease=${lease}`,
    'del c',
    'get a',
    `lease keep-alive --once ${lease}`,
    `lease revoke ${lease}`,
    'put e 6',
    'compact 9 --physical',
    'role add r',
    'endpoint hashkv',
  ])
    await run(command);
  await vi.waitFor(
    async () => expect(await scrape(endpoint)).toMatch(/lease_revoked_total 2\n.*lease_expired_total 1\n/s),
    PATIENTLY,
  );
  return scrape(endpoint);
}

/** Each sample by its name and sorted labels. */
function samples(text: string): Map<string, number> {
  return new Map(
    [...text.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm)].map(([, name, labels = '', value]) => {
      const sorted = labels
        .replace(/le="(\d[^"]*)"/, (_, bound) => `le="${Number(bound)}"`)
        .split(',')
        .sort();
      return [`${name}{${sorted}}`, Number(value)];
    }),
  );
}

describe.skipIf(findEtcd() === null)('beside etcd', () => {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-operations-'));
  let etcd: ServerProcess;
  let quorate: ServerProcess;
  let theirs: string;
  let ours: string;
  beforeAll(async () => {
    const flags = ['--metrics=extensive', '--bcrypt-cost=4'];
    [etcd, quorate] = await Promise.all([startEtcd({ flags }), startQuorate({ flags })]);
    [theirs, ours] = await Promise.all([metricsAfterWork(etcd), metricsAfterWork(quorate)]);
  }, 180_000);
  afterAll(async () => {
    await Promise.all([etcd?.stop(), quorate?.stop()]);
    rmSync(folder, { recursive: true });
  });

  test('each metric has the same type, labels and buckets, or the manual says why it is missing', () => {
    const page = readFileSync(new URL('../../docs/operations/monitoring.md', import.meta.url), 'utf8');
    const firstColumn = page
      .split(/^#+ /m)
      .find((part) => part.startsWith('Metrics without'))!
      .match(/^\|[^|]*/gm)!
      .join();
    const excused = new RegExp(
      `\\b(${firstColumn
        .match(/(?<=`)[\w*]+(?=`)/g)!
        .join('|')
        .replaceAll('*', '')})`,
    );
    const shapes = (text: string) =>
      new Set([
        ...text.match(/^# TYPE .*/gm)!,
        ...[...samples(text).keys()].map((key) => key.replace(/(?<!\ble)="[^"]*"/g, '')),
      ]);
    const served = shapes(ours);
    expect([...shapes(theirs)].filter((shape) => !served.has(shape) && !excused.test(shape))).toEqual([]);
  });

  test('the same work gives the same counts', () => {
    // Not ranges: the start-up probe may have sent more than one.
    const compared = [
      /^etcd_debugging_(lease_|auth_|server_lease_|mvcc_(keys|total_put|db_compaction_keys|current|compact)_)/,
      /^etcd_mvcc_(put_total|delete_total|hash_rev_duration_seconds_count)/,
      /^etcd_server_(request|apply)_duration_seconds_count.*"(Put|DeleteRange|Compaction|LeaseGrant|AuthRoleAdd)"/,
    ];
    const counts = (text: string) =>
      Object.fromEntries([...samples(text)].filter(([key]) => compared.some((pattern) => pattern.test(key))));
    expect(counts(ours)).toEqual(counts(theirs));
    expect(counts(ours)['etcd_debugging_mvcc_keys_total{}']).toBe(3);
  });

  test('each can be the discovery service of the other, and a member gets the same id', async () => {
    const [peer, client] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
    for (const command of ['put /_etcd/registry/t/_config/size 1', 'user add root:pw', 'auth enable']) {
      await Promise.all([etcdctl(etcd.endpoint, command), etcdctl(quorate.endpoint, command)]);
    }
    const flags = (service: ServerProcess, user = 'root:pw') => ({
      name: 'm',
      'listen-peer-urls': peer!,
      'initial-advertise-peer-urls': peer!,
      'listen-client-urls': client!,
      'advertise-client-urls': client!,
      'discovery-token': 't',
      'discovery-endpoints': service.endpoint,
      'discovery-user': user,
    });
    const outcome = async (service: ServerProcess) => [
      (await etcdctl(client!, 'member list')).split(',')[0],
      await etcdctl(service.endpoint, '--user=root:pw get --prefix /_etcd'),
    ];
    const dataDir = join(folder, 'ours');
    for (const user of ['', 'root:wrong'])
      await expect(embed({ dataDir, flags: flags(etcd, user) })).rejects.toThrow('check --discovery-user');
    const member = await embed({ dataDir, flags: flags(etcd) });
    const expected = await outcome(etcd).finally(() => member.stop());

    const args = Object.entries({ ...flags(quorate, 'root'), 'discovery-password': 'pw' }).map(
      ([name, value]) => `--${name}=${value}`,
    );
    const child = spawnBound(findEtcd()!, args, { cwd: folder, stdio: 'ignore' });
    onTestFinished(() => void child.kill('SIGKILL'));
    expect(await outcome(quorate)).toEqual(expected);
  });
});
