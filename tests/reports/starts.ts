/** User reports about configuration: the settings, and whether the server starts with them. */
import type { Start } from './server.ts';

export interface StartReport extends Start {
  readonly report: string;
  readonly outcome: 'serves' | `ends with ${number}`;
}

export const startReports: readonly StartReport[] = [
  // Members connect at two addresses.
  {
    report: 'etcd-io/etcd#8630',
    flags: ['--listen-peer-urls=http://127.0.0.1:PEER,http://127.0.0.1:SPARE'],
    outcome: 'serves',
  },
  // A list of members may end with a comma, as scripts write it.
  {
    report: 'bitnami/charts#902',
    flags: ['--initial-cluster=default=http://127.0.0.1:PEER,'],
    outcome: 'serves',
  },
  // A list of listeners may have blanks, and one of them twice.
  {
    report: 'etcd-io/etcd#3474',
    flags: ['--listen-client-urls=http://127.0.0.1:CLIENT, http://127.0.0.1:SPARE,http://127.0.0.1:CLIENT'],
    outcome: 'serves',
  },
  // A peer URL that is given twice is refused.
  {
    report: 'etcd-io/etcd#2710',
    flags: ['--initial-cluster=default=http://127.0.0.1:PEER,default=http://127.0.0.1:PEER'],
    outcome: 'ends with 1',
  },
  // An IPv6 address without brackets is refused.
  {
    report: 'cilium/cilium-cli#1362',
    flags: ['--listen-client-urls=http://127.0.0.1:CLIENT,http://fd00:1::75:2379'],
    outcome: 'ends with 2',
  },
  // `[::]` is an address to listen on.
  { report: 'etcd-io/etcd#6416', flags: ['--listen-peer-urls=http://[::]:PEER'], outcome: 'serves' },
  // One URL for gRPC and for HTTP alone is refused.
  {
    report: 'etcd-io/etcd#18750',
    flags: ['--listen-client-http-urls=http://127.0.0.1:CLIENT'],
    outcome: 'ends with 1',
  },
  // Variables of old versions, and those of a Kubernetes service named etcd, do no harm.
  {
    report: 'etcd-io/etcd#5905',
    env: { ETCD_PEER_ADDR: '10.0.0.1:7001', ETCD_SERVICE_HOST: '10.0.0.1', ETCD_PORT: 'tcp://10.0.0.1:2379' },
    outcome: 'serves',
  },
  // A listener without an address is refused.
  { report: 'etcd-io/website#747', flags: ['--listen-peer-urls=http://:PEER'], outcome: 'ends with 1' },
  // A client listener without the URL that clients are told is refused.
  {
    report: 'etcd-io/etcd#2694',
    bare: true,
    flags: ['--listen-client-urls=http://127.0.0.1:CLIENT', '--listen-peer-urls=http://127.0.0.1:PEER'],
    outcome: 'ends with 1',
  },
  // Flags that 3.7 dropped are refused.
  {
    report: 'siderolabs/talos#12646',
    flags: ['--experimental-initial-corrupt-check=true'],
    outcome: 'ends with 2',
  },
  // A duration as the number of revisions to keep does not stop the start.
  {
    report: 'easzlab/kubeasz#951',
    flags: ['--auto-compaction-mode=revision', '--auto-compaction-retention=5m'],
    outcome: 'serves',
  },
];
