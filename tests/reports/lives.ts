/** User reports about a server's lifecycle: restarts, folders, joining members and unread log output. */
import { chmodSync, mkdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { base64, Server } from './server.ts';

export interface LifeReport {
  readonly report: string;
  /** The server is not started yet. */
  readonly live: (server: Server) => Promise<unknown>;
  readonly answer: unknown;
  /** etcd's result if it differs, or null if it varies. */
  readonly theirs?: unknown;
}

const put = (server: Server, key: string, value: string) =>
  server.post('kv/put', { key: base64(key), value: base64(value) });

async function until<T>(ask: () => Promise<T>, holds: (answer: T) => boolean): Promise<T> {
  for (;;) {
    const answer = await ask().catch(() => null);
    if (answer !== null && holds(answer)) return answer;
    await sleep(100);
  }
}

/** Another member, as a learner. */
async function withLearner<T>(server: Server, then: (learner: Server, id: string) => Promise<T>): Promise<T> {
  server.start();
  await server.outcome();
  const learner = await Server.create(server.kind);
  try {
    const added = server.ctl('member', 'add', 'two', '--learner', `--peer-urls=${learner.peerUrl}`);
    learner.start({
      flags: [
        '--name=two',
        `--initial-cluster=default=${server.peerUrl},two=${learner.peerUrl}`,
        '--initial-cluster-state=existing',
      ],
    });
    await learner.outcome();
    return await then(learner, /Member\s+(\w+)/.exec(added)![1]!);
  } finally {
    await learner.remove();
  }
}

export const lifeReports: readonly LifeReport[] = [
  // A volume with `lost+found` serves as data folder.
  {
    report: 'etcd-io/etcd#14749',
    live(server) {
      mkdirSync(`${server.dataFolder}/lost+found`, { recursive: true, mode: 0o700 });
      server.start();
      return server.outcome();
    },
    answer: 'serves',
  },
  // A folder that a group may write to serves as data folder.
  {
    report: 'etcd-io/etcd#12158',
    live(server) {
      mkdirSync(server.dataFolder);
      chmodSync(server.dataFolder, 0o2770);
      server.start();
      return server.outcome();
    },
    answer: 'serves',
  },
  // After a restart with another client URL, clients are told the new one.
  {
    report: 'etcd-io/etcd#7588',
    async live(server) {
      server.start();
      await server.outcome();
      await server.end('SIGTERM');
      server.start({
        flags: ['--advertise-client-urls=http://10.1.1.1:2379', '--initial-cluster=x=http://x:1'],
      });
      await until(
        () => server.post('cluster/member/list', {}),
        (answer) => JSON.stringify(answer).includes('"http://10.1.1.1:2379"'),
      );
      return 'told to clients';
    },
    answer: 'told to clients',
  },
  // A larger quota lets writes through once the alarm is cleared.
  {
    report: 'milvus-io/milvus#44614',
    async live(server) {
      server.start({ flags: ['--quota-backend-bytes=100000'] });
      await server.outcome();
      await until(
        () => put(server, 'k', 'x'.repeat(50_000)),
        ([status]) => status === 429,
      );
      await server.end('SIGTERM');
      server.start({ env: { ETCD_AUTO_DISARM: 'false' } });
      const [stillFull] = await until(
        () => put(server, 'k', 'v'),
        ([status]) => status !== 503,
      );
      server.ctl('alarm', 'disarm');
      return [stillFull, (await put(server, 'k', 'v'))[0]];
    },
    answer: [429, 200],
  },
  // Leases whose time is up are gone after a crash.
  {
    report: 'etcd-io/etcd#14019',
    async live(server) {
      server.start();
      await server.outcome();
      for (const ID of ['1', '2', '3']) await server.post('lease/grant', { ID, TTL: '1' });
      await server.end('SIGKILL');
      server.start();
      await server.outcome();
      return until(
        () => server.post('lease/leases', {}),
        ([, leases]) => Object.keys(leases as object).length === 0,
      );
    },
    answer: [200, {}],
  },
  // `--force-new-cluster` keeps what was acknowledged.
  {
    report: 'etcd-io/etcd#9177',
    async live(server) {
      server.start();
      await server.outcome();
      await put(server, 'a', 'acknowledged');
      await server.end('SIGKILL');
      server.start({ flags: ['--force-new-cluster'] });
      await server.outcome();
      return server.post('kv/range', { key: base64('a'), count_only: true });
    },
    answer: [200, { count: '1' }],
    theirs: null,
  },
  // A learner beside a single member can be promoted.
  {
    report: 'etcd-io/etcd#11633',
    live: (server) =>
      withLearner(server, async (learner, id) => {
        await until(
          async () => server.ctl('member', 'promote', id),
          (said) => said.includes('promoted'),
        );
        return (
          await until(
            () => learner.post('kv/range', { key: 'YQ==' }),
            ([status]) => status === 200,
          )
        )[0];
      }),
    answer: 200,
  },
  // Probes and clients get the same answers from our learner as from etcd's.
  {
    report: 'kubernetes/kubeadm#3287',
    live: (server) =>
      withLearner(server, async (learner) => [
        (await learner.get('/livez'))[0],
        (await learner.get('/readyz'))[0],
        (await learner.post('maintenance/status', {}))[0],
        await learner.post('kv/range', { key: 'YQ==', serializable: true }),
        await learner.post('kv/range', { key: 'YQ==' }),
      ]),
    answer: [
      200,
      503,
      200,
      [200, {}],
      [400, { code: 9, message: 'etcdserver: rpc not supported for learner' }],
    ],
  },
  // A restart of the journal, which reads the log, does not end the server.
  {
    report: 'apprenda/kismatic#1208',
    async live(server) {
      server.start();
      await server.outcome();
      server.closeOutput();
      // Each of these is logged.
      for (let i = 0; i < 3; i++) {
        await server
          .post('cluster/member/add', { peerURLs: [`http://127.0.0.1:${i + 1}`], isLearner: true })
          .catch(() => {});
        await sleep(200);
      }
      return server.get('/health').then(
        ([status]) => status,
        () => 'gone',
      );
    },
    answer: 200,
    theirs: 'gone',
  },
];
