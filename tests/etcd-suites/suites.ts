/** The suites of etcd's test module, and what each needs to run against our executable. */

export const MODULE = 'go.etcd.io/etcd/tests/v3@v3.7.5';
export const MODULE_CHECKSUM = 'h1:XBwjkIRW1glxYMYLtk5pN8qiB4EhXLpuvLe02tmahPY=';

export interface Suite {
  readonly name: string;
  /** The folders of the module whose tests are run. */
  readonly packages: readonly string[];
  /** Our Go files below `adapters/`, each with the folder of the module that it joins. */
  readonly adapters: Readonly<Record<string, string>>;
  /** Files of the module that are not compiled. */
  readonly omitted?: readonly string[];
  /** Subtests that take so long that each gets a process of its own, by the name of their test. */
  readonly split?: Readonly<Record<string, readonly string[]>>;
}

const TRAFFIC = [
  'EtcdHighTraffic',
  'EtcdTrafficDeleteLeases',
  'KubernetesHighTraffic',
  'KubernetesLowTraffic',
];
const ISSUES = [14370, 14685, 13766, 15220, 17529, 17780, 19179, 18089, 20221, 15271];

export const SUITES: readonly Suite[] = [
  {
    name: 'robustness',
    packages: ['robustness'],
    adapters: {
      'failpoints.go': 'framework/e2e',
      'persisted.go': 'robustness/report',
      'pace_test.go': 'robustness',
      'traffic.go': 'robustness/traffic',
      'blackhole.go': 'robustness/failpoint',
    },
    split: {
      TestRobustnessExploratory: TRAFFIC.flatMap((name) => [1, 3].map((n) => `${name}/ClusterOfSize${n}`)),
      TestRobustnessRegression: ISSUES.map((issue) => `Issue${issue}`),
    },
  },
  { name: 'e2e', packages: ['e2e'], adapters: {} },
  { name: 'common', packages: ['common'], adapters: {} },
  {
    name: 'integration',
    // The packages embed, snapshot, clientv3/snapshot and v2store run etcd as a library, and never a cluster.
    packages: [
      'integration',
      'integration/clientv3',
      'integration/clientv3/concurrency',
      'integration/clientv3/connectivity',
      'integration/clientv3/examples',
      'integration/clientv3/experimental/recipes',
      'integration/clientv3/lease',
      'integration/clientv3/naming',
      'integration/clientv3/watch',
      'integration/proxy/grpcproxy',
    ],
    adapters: {
      'member.go': 'framework/integration',
      'process.go': 'framework/integration',
      'peers.go': 'framework/integration',
      'tick.go': 'framework/config',
      'kv_tick_test.go': 'integration/clientv3',
      'watch_tick_test.go': 'integration/clientv3/watch',
    },
    // It tests a library for clients, which is a further module.
    omitted: ['integration/cache_test.go'],
  },
];
