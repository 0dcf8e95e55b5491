/** User reports about configuration: the settings, and whether the server starts with them. */
import type { Start } from './server.ts';

export interface StartReport extends Start {
  readonly report: string;
  readonly outcome: 'serves' | `ends with ${number}`;
}

export const startReports: readonly StartReport[] = [
  {
    report: 'etcd-io/etcd#8630',
    flags: ['--listen-peer-urls=http://127.0.0.1:PEER,http://127.0.0.1:SPARE'],
    outcome: 'serves',
  },
  {
    report: 'bitnami/charts#902',
    flags: ['--initial-cluster=default=http://127.0.0.1:PEER,'],
    outcome: 'serves',
  },
  {
    report: 'etcd-io/etcd#3474',
    flags: ['--listen-client-urls=http://127.0.0.1:CLIENT, http://127.0.0.1:SPARE,http://127.0.0.1:CLIENT'],
    outcome: 'serves',
  },
  {
    report: 'etcd-io/etcd#2710',
    flags: ['--initial-cluster=default=http://127.0.0.1:PEER,default=http://127.0.0.1:PEER'],
    outcome: 'ends with 1',
  },
  {
    report: 'cilium/cilium-cli#1362',
    flags: ['--listen-client-urls=http://127.0.0.1:CLIENT,http://fd00:1::75:2379'],
    outcome: 'ends with 2',
  },
  { report: 'etcd-io/etcd#6416', flags: ['--listen-peer-urls=http://[::]:PEER'], outcome: 'serves' },
  {
    report: 'etcd-io/etcd#18750',
    flags: ['--listen-client-http-urls=http://127.0.0.1:CLIENT'],
    outcome: 'ends with 1',
  },
  {
    report: 'etcd-io/etcd#5905',
    env: { ETCD_PEER_ADDR: '10.0.0.1:7001', ETCD_SERVICE_HOST: '10.0.0.1', ETCD_PORT: 'tcp://10.0.0.1:2379' },
    outcome: 'serves',
  },
  { report: 'etcd-io/website#747', flags: ['--listen-peer-urls=http://:PEER'], outcome: 'ends with 1' },
  {
    report: 'etcd-io/etcd#2694',
    bare: true,
    flags: ['--listen-client-urls=http://127.0.0.1:CLIENT', '--listen-peer-urls=http://127.0.0.1:PEER'],
    outcome: 'ends with 1',
  },
  {
    report: 'siderolabs/talos#12646',
    flags: ['--experimental-initial-corrupt-check=true'],
    outcome: 'ends with 2',
  },
  {
    report: 'easzlab/kubeasz#951',
    flags: ['--auto-compaction-mode=revision', '--auto-compaction-retention=5m'],
    outcome: 'serves',
  },
];
