/**
 * Deliberate differences from etcd. Each case runs on both servers and has a section in
 * `docs/compatibility.md`. If etcd's behaviour changes, the case fails and both can be removed.
 */
import { existsSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { services } from '@quorate/proto';
import {
  Cluster,
  type ClusterMember,
  findEtcd,
  type ServerProcess,
  startEtcd,
  startQuorate,
} from '@quorate/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { compatibilityCases } from './cases/compatibility.ts';
import { Endpoint } from './exchange.ts';

const installed = findEtcd() !== null;
if (!installed) console.warn('SKIPPED: there is no etcd here, so nothing was compared with it');

/** Sections that need more than a few requests, and the tests that cover them. */
const SHOWN_ELSEWHERE: Readonly<Record<string, string>> = {
  'The time of a lease after a restart': '../interop/lease-restart.release.test.ts',
  'Renewing a lease where the leader has just changed': '../../packages/server/test/services/lease.test.ts',
  'Elections before the timeout': '../interop/early-election.release.test.ts',
  'Writes that a leader takes with it': '../../packages/server/test/cluster/lost-writes.slow.test.ts',
  'The keys of a lock or election': '../../packages/server/test/services/lock.test.ts',
  'Streams and permissions': '../../packages/server/test/auth/races.slow.test.ts',
  'Passwords and tokens': '../../packages/server/test/auth/tokens.test.ts',
  'Web pages': '../../packages/server/test/http/web-pages.slow.test.ts',
  'Starts that would make another cluster': '../../packages/server/test/cluster/second-cluster.slow.test.ts',
};

const { Put } = services['etcdserverpb.KV'];
const { Unlock } = services['v3lockpb.Lock'];
const LEADERLESS = 'Requests of a member without a leader';

it('each section of the page has a case, and each case its section', () => {
  const page = readFileSync(new URL('../../docs/compatibility.md', import.meta.url), 'utf8');
  const differences = page.slice(0, page.indexOf('\n## Smaller differences'));
  const sections = [...differences.matchAll(/^## (.+)$/gm)].map(([, title]) => title);
  const cases = compatibilityCases.map(({ section }) => section);
  expect([...cases, ...Object.keys(SHOWN_ELSEWHERE), LEADERLESS].sort()).toEqual(sections.sort());
  for (const file of Object.values(SHOWN_ELSEWHERE))
    expect(existsSync(new URL(file, import.meta.url))).toBe(true);
});

describe.skipIf(!installed)('on purpose otherwise than etcd', () => {
  let processes: ServerProcess[] = [];
  beforeAll(async () => {
    processes = await Promise.all([
      startQuorate({ readyTimeoutMs: 100_000 }),
      startEtcd({ readyTimeoutMs: 100_000 }),
    ]);
  }, 110_000);
  afterAll(() => Promise.all(processes.map((server) => server.stop())));

  it.each(compatibilityCases)('$section', async ({ ask, ours, theirs }) => {
    const answers = [];
    for (const server of processes) {
      const endpoint = new Endpoint(server.name, server.endpoint);
      answers.push(await ask(endpoint).finally(() => endpoint.close()));
    }
    expect(answers).toEqual([ours, theirs]);
  });
});

it.skipIf(!installed)(LEADERLESS, async () => {
  const refusals = async (kind: 'quorate' | 'etcd'): Promise<string[]> => {
    const cluster = await Cluster.start({ kind, size: 2, readyTimeoutMs: 100_000 });
    try {
      const [left, killed] = cluster.members as [ClusterMember, ClusterMember];
      await killed.end('SIGKILL');
      while ((await cluster.status(left))?.leader !== '') await sleep(100);
      const endpoint = new Endpoint(kind, left.directEndpoint);
      const refusal = async ({ path }: { path: string }, request: Uint8Array): Promise<string> => {
        const answer = await endpoint.callBytes(path, request);
        return answer.ok ? 'OK' : `${answer.code} ${answer.message}`;
      };
      const key = Buffer.from('k');
      return await Promise.all([
        refusal(Put, Put.request.encode({ key })),
        refusal(Unlock, Unlock.request.encode({ key })),
      ]).finally(() => endpoint.close());
    } finally {
      await cluster.stop();
    }
  };
  const [ours, theirs] = await Promise.all([refusals('quorate'), refusals('etcd')]);
  expect(ours).toEqual(['14 etcdserver: no leader', '14 etcdserver: no leader']);
  expect(theirs).toEqual(['4 context deadline exceeded', '4 context deadline exceeded']);
});
