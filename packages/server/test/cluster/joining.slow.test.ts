/** What clients get from a member that has not yet applied its own addition. */
import { Status } from '@quorate/grpc-server';
import { services } from '@quorate/proto';
import { expect, test } from 'vitest';
import { Health } from '../../src/http/health.ts';
import type { Member } from '../../src/member/member.ts';
import { ask, handlersOf, openStream, refusalOf } from '../support/cluster-clients.ts';
import { callBytes } from '../support/direct-calls.ts';
import { SimCluster } from '../support/sim-cluster.ts';

const { Range } = services['etcdserverpb.KV'];
const Maintenance = services['etcdserverpb.Maintenance'];
const LOCAL_READ = { key: Buffer.from('k'), serializable: true };
const REFUSED = { status: Status.UNAVAILABLE, message: 'there is no connection available' };

/** The second member of a cluster. It gets no entries until the network heals. */
async function cutOffJoiner(): Promise<{ cluster: SimCluster; joiner: Member }> {
  const cluster = new SimCluster(1, ['a']);
  await cluster.bootstrap();
  const leader = await cluster.leader();
  await cluster.put(leader, 'k', 'v');
  cluster.network.partition([leader.memberId], [await cluster.add(leader, 'b')]);
  return { cluster, joiner: await cluster.start('b', ['a', 'b'], { initialClusterState: 'existing' }) };
}

test('err-(no connection) a joining member answers only Status until it has caught up', async () => {
  const { cluster, joiner } = await cutOffJoiner();
  expect(await ask(cluster, joiner, Maintenance.Status, {})).toMatchObject({ raftAppliedIndex: 0n });
  expect(await refusalOf(ask(cluster, joiner, Range, LOCAL_READ))).toEqual([REFUSED.status, REFUSED.message]);
  const handlers = handlersOf(joiner);
  for (const [path, { kind }] of handlers) {
    if (path === Maintenance.Status.path) continue;
    const answer =
      kind === 'stream'
        ? openStream(joiner, path).ended
        : await cluster.until(callBytes(handlers, path, new Uint8Array(0)));
    expect(answer, path).toMatchObject(REFUSED);
  }
  cluster.network.heal();
  await cluster.settled();
  expect((await ask(cluster, joiner, Range, LOCAL_READ)).kvs).toHaveLength(1);
});

test('a joining member is live, but neither healthy nor ready', async () => {
  const { cluster, joiner } = await cutOffJoiner();
  const health = new Health(joiner);
  const reasons = () =>
    Promise.all([
      new Promise(health.checks.livez.get('serializable_read')!),
      new Promise(health.checks.readyz.get('serializable_read')!),
      new Promise((done) => health.overall({ exclude: [], serializable: true }, done)),
    ]);
  const reason = 'the member is still joining the cluster';
  expect(await reasons()).toEqual([null, reason, `RANGE ERROR:${reason}`]);
  cluster.network.heal();
  await cluster.settled();
  expect(await reasons()).toEqual([null, null, null]);
});

test('an initial member belongs to its cluster before it has met the others', async () => {
  const cluster = new SimCluster(2, ['a', 'b', 'c']);
  expect((await ask(cluster, await cluster.start('c'), Range, LOCAL_READ)).kvs).toEqual([]);
});
