/** The releases of etcd that users still run: a live move from them, and our client on them meanwhile. */
import { connect as connectWeb } from '@quorate/client/web';
import { services } from '@quorate/proto';
import { Cluster, type ServerCommand } from '@quorate/testing';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { eventually } from '../clients/support/program.ts';
import { buildOlderEtcd, OLDER_ETCDS } from '../older-etcd/build.ts';
import { findGo } from '../support/go.ts';
import { endpointsOf, open } from '../support/live-move.ts';
import { testMoves } from './cases.ts';

const { MemberAdd } = services['etcdserverpb.Cluster'];
const BUILD_MS = 1_800_000;

describe.skipIf(findGo() === null).each(OLDER_ETCDS)('etcd %s', (release) => {
  let command: ServerCommand;
  beforeAll(async () => {
    command = { program: (await buildOlderEtcd(release))!, leading: [] };
  }, BUILD_MS);

  async function start(): Promise<Cluster> {
    const cluster = await Cluster.start({ kind: 'etcd', size: 1, command, flags: ['--bcrypt-cost=4'] });
    onTestFinished(() => cluster.stop());
    return cluster;
  }

  testMoves(() => command);

  test('a learner answers concurrent serializable gets', async () => {
    const cluster = await start();
    const voter = open(endpointsOf(cluster));
    await voter.kv.put('key', 'v');
    const learner = await cluster.prepare('learner');
    await eventually(() => voter.call(MemberAdd, { peerURLs: [learner.peerUrl], isLearner: true }, 'write'));
    learner.start({ initial: cluster.initialCluster(cluster.members), state: 'existing' });
    const { kv } = open([learner.directEndpoint], null, 5_000);
    const get = async () => (await kv.get('key', { serializable: true }))?.text;
    await eventually(async () => expect(await get()).toBe('v'));
    for (let round = 0; round < 3; round++)
      expect(await Promise.all(Array.from({ length: 20 }, get))).toEqual(Array(20).fill('v'));
  });

  test('the web client says why it cannot watch with authentication', async () => {
    const cluster = await start();
    const { auth } = open(endpointsOf(cluster));
    await auth.addUser('root', 'secret');
    await auth.grantRole('root', 'root');
    await auth.enable();
    const web = connectWeb({
      endpoints: endpointsOf(cluster),
      auth: { username: 'root', password: 'secret' },
    });
    onTestFinished(() => web.close());
    await web.kv.put('key', 'v');
    await expect(web.watch('key', { startRevision: 1 }).events().next()).rejects.toThrow(
      'needs 3.5.32, 3.6.13 or later',
    );
  });
});
