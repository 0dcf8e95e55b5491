/** What to use in place of the flags that etcd removed before 3.7. Old deployments still carry them. */
import { type Flag, findFlag, OBSOLETE_FLAGS } from './flags.ts';

const REPLACEMENTS = new Map([
  ['addr', '--advertise-client-urls'],
  ['bind-addr', '--listen-client-urls'],
  ['peer-addr', '--initial-advertise-peer-urls'],
  ['peer-bind-addr', '--listen-peer-urls'],
  ['peers', '--initial-cluster'],
  ['ca-file', '--trusted-ca-file'],
  ['peer-ca-file', '--peer-trusted-ca-file'],
  ['debug', '--log-level=debug'],
  ['log-output', '--log-outputs'],
  ['log-package-levels', '--log-level'],
  ['discovery', '--discovery-endpoints and --discovery-token'],
  ['discovery-proxy', '--discovery-endpoints and --discovery-token'],
  ['experimental-snapshot-catch-up-entries', '--snapshot-catchup-entries'],
  ['experimental-compact-hash-check-enabled', '--feature-gates=CompactHashCheck=true'],
  ['experimental-enable-lease-checkpoint', '--feature-gates=LeaseCheckpoint=true'],
  ['experimental-enable-lease-checkpoint-persist', '--feature-gates=LeaseCheckpointPersist=true'],
  ['experimental-initial-corrupt-check', '--feature-gates=InitialCorruptCheck=true'],
  ['experimental-stop-grpc-service-on-defrag', '--feature-gates=StopGRPCServiceOnDefrag=true'],
]);

export const NO_PROXY = 'there is no proxy mode, so give clients all endpoints or use a TCP load balancer';

const PROXY_FLAG = /^proxy(-|$)/;

/** Whether `name` is a flag of an earlier etcd release. */
export function isRemoved(name: string): boolean {
  return (
    PROXY_FLAG.test(name) ||
    name.startsWith('experimental-') ||
    REPLACEMENTS.has(name) ||
    OBSOLETE_FLAGS.includes(name)
  );
}

function replacementOf(name: string): string | undefined {
  const graduated = /^experimental-(.+)/.exec(name)?.[1] ?? '';
  return findFlag(graduated) ? `--${graduated}` : REPLACEMENTS.get(name);
}

/** The flag that does today what the removed flag `name` did, if one does. */
export function successorOf(name: string): Flag | undefined {
  return findFlag(replacementOf(name)?.slice('--'.length) ?? '');
}

/** Appends advice to `complaint` if `name` is a flag of an earlier etcd release. */
export function withReplacement(complaint: string, name: string): string {
  if (PROXY_FLAG.test(name)) return `${complaint}: ${NO_PROXY}`;
  const replacement = replacementOf(name);
  return replacement === undefined ? complaint : `${complaint}: use ${replacement} instead`;
}
