/**
 * Finds the initial members through an existing cluster, by etcd's v3 discovery protocol.
 *
 *     /_etcd/registry/TOKEN/_config/size    3                       written by the operator
 *     /_etcd/registry/TOKEN/members/ID      m1=http://m1:2380       written by each member
 *
 * The first `size` members to register form the cluster. Every member sees the same order of creation, so
 * they all arrive at the same list. Registering again after a crash keeps a member's place.
 */
import { posix } from 'node:path';
import { parseInitialCluster } from '../config/cluster.ts';
import type { InitialMember } from '../config/member-config.ts';
import { type Env, sleep } from '../env.ts';
import { formatId, memberIdOf } from '../membership/ids.ts';
import { BootstrapError } from './bootstrap.ts';

export interface DiscoveryKey {
  readonly key: string;
  readonly value: string;
}

/** A BootstrapError from a method is final. Any other error is retried. */
export interface DiscoveryService {
  /** A linearizable read of the keys below `folder/`, in order of creation. */
  list(folder: string): Promise<readonly DiscoveryKey[]>;
  put(key: string, value: string): Promise<void>;
}

const POLL_MS = 250;
const MAX_RETRY_MS = 10_000;

/**
 * Registers `own` and waits, without a time limit, until the cluster is complete.
 * @throws BootstrapError if the token is unknown, the cluster is full, or registrations conflict
 */
export async function discoverCluster(
  service: DiscoveryService,
  token: string,
  own: InitialMember,
  env: Env,
): Promise<readonly InitialMember[]> {
  const folder = posix.join('/_etcd/registry', token, '.');
  const ownKey = `${folder}/members/${formatId(memberIdOf(own.peerUrls, token, null))}`;
  const ownValue = own.peerUrls.map((url) => `${own.name}=${url}`).join();
  let reported = 0;
  for (;;) {
    const keys = await withRetries(env, () => service.list(folder));
    const size = parseSize(keys.find(({ key }) => key === `${folder}/_config/size`));
    const chosen = keys.filter(({ key }) => key.startsWith(`${folder}/members/`)).slice(0, size);
    const registered = chosen.find(({ key }) => key === ownKey);
    if (registered === undefined && chosen.length === size) {
      throw new BootstrapError(
        'discovery: cluster is full: use a new token, or join with "quoratectl member add"',
      );
    }
    if (registered?.value !== ownValue) await withRetries(env, () => service.put(ownKey, ownValue));
    else if (chosen.length === size) return parseMembers(chosen);
    else if (chosen.length !== reported) {
      reported = chosen.length;
      env.log.log('info', 'waiting for members to register for discovery', { registered: reported, size });
    }
    await sleep(env, POLL_MS);
  }
}

function parseSize(found: DiscoveryKey | undefined): number {
  if (found !== undefined && /^[1-9]\d*$/.test(found.value)) return Number(found.value);
  const problem = found === undefined ? 'not found' : 'is bad';
  throw new BootstrapError(
    `discovery: size key ${problem}: put the number of members at /_etcd/registry/TOKEN/_config/size`,
  );
}

function parseMembers(registrations: readonly DiscoveryKey[]): InitialMember[] {
  const members = registrations.map(({ key, value }) => {
    try {
      const [member, another] = parseInitialCluster(value);
      if (member?.name && another === undefined) return member;
    } catch {
      // Reported below, without the value.
    }
    throw new BootstrapError(`discovery: members/${posix.basename(key)} is not NAME=URL: delete that key`);
  });
  if (new Set(members.map(({ name }) => name)).size < members.length) {
    throw new BootstrapError('discovery: two members have the same name: give each its own with --name');
  }
  return members;
}

async function withRetries<T>(env: Env, request: () => Promise<T>): Promise<T> {
  for (let delayMs = POLL_MS; ; delayMs = Math.min(2 * delayMs, MAX_RETRY_MS)) {
    try {
      return await request();
    } catch (error) {
      if (error instanceof BootstrapError) throw error;
      const hint = 'check --discovery-endpoints and the --discovery TLS flags';
      env.log.log('warn', 'the discovery service failed', { error, 'retry-in-ms': delayMs, hint });
      await sleep(env, delayMs);
    }
  }
}
