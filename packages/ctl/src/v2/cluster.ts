/** member and cluster-health. */
import { setTimeout as sleep } from 'node:timers/promises';
import { CommandError } from '../exit.ts';
import { interruption } from '../io/interrupt.ts';
import { quote } from '../text/go-values.ts';
import { parseBody, type V2Client } from './client.ts';
import { failure, prefixed, V2Exit } from './errors.ts';
import { connect, expectArguments, listMembers, print, type Session, type V2Member } from './session.ts';

const HEALTH_INTERVAL_SEC = 10;

export async function memberList(session: Session): Promise<void> {
  expectArguments(session, 0);
  const client = await connect(session);
  const members = await listMembers(client);
  const leader = await client.call<V2Member>('GET', '/v2/members/leader').catch((error: Error) => {
    throw failure(`Failed to get leader:  ${error.message}`);
  });
  for (const { id, name, peerURLs, clientURLs } of members) {
    if (name === '') print(session, `${id}[unstarted]: peerURLs=${peerURLs}`);
    else
      print(
        session,
        `${id}: name=${name} peerURLs=${peerURLs} clientURLs=${clientURLs} isLeader=${id === leader.id}`,
      );
  }
}

export async function memberAdd(session: Session): Promise<void> {
  expectArguments(session, 2, 'Provide a name and a single member peerURL');
  const [name = '', url] = session.args;
  const client = await connect(session);
  const { id } = await client.call<V2Member>('POST', '/v2/members', { peerURLs: [url] });
  print(session, `Added member named ${name} with ID ${id} to cluster`);
  const cluster = (await listMembers(client)).flatMap((member) =>
    member.peerURLs.map((peerUrl) => `${member.id === id ? name : member.name}=${peerUrl}`),
  );
  print(
    session,
    '',
    `ETCD_NAME=${quote(name)}`,
    `ETCD_INITIAL_CLUSTER=${quote(cluster.join(','))}`,
    'ETCD_INITIAL_CLUSTER_STATE="existing"',
  );
}

export async function memberRemove(session: Session): Promise<void> {
  expectArguments(session, 1, 'Provide a single member ID');
  const [id] = session.args;
  const client = await connect(session);
  const members = await listMembers(client);
  if (!members.some((member) => member.id === id)) {
    const named = members.find(({ name }) => name === id);
    if (named) session.io.stderr(`${id} is the name of a member; its ID is ${named.id}.\n`);
    throw failure(`Couldn't find a member in the cluster with an ID of ${id}.`);
  }
  await client.call('DELETE', `/v2/members/${id}`).catch((error: Error) => {
    throw failure(`Received an error trying to remove member ${id}: ${error.message}`);
  });
  print(session, `Removed member ${id} from cluster`);
}

export async function memberUpdate(session: Session): Promise<void> {
  expectArguments(
    session,
    2,
    'Provide an ID and a list of comma separated peerURL (0xabcd http://example.com,http://example1.com)',
  );
  const [id, urls = ''] = session.args;
  await (await connect(session)).call('PUT', `/v2/members/${id}`, { peerURLs: urls.split(',') });
  print(session, `Updated member with ID ${id} in cluster`);
}

export async function clusterHealth(session: Session): Promise<void> {
  const client = await connect(session, false);
  const members = await listMembers(client).catch((error: Error) => {
    print(session, 'cluster may be unhealthy: failed to list members');
    throw prefixed(V2Exit.SERVER_ERROR, error);
  });
  if (!session.flags.bool('forever')) {
    if (await checkCluster(session, client, members)) return;
    throw new CommandError(V2Exit.UNHEALTHY, '');
  }
  using interrupt = interruption(session);
  const { signal } = interrupt;
  while (!signal.aborted) {
    await checkCluster(session, client, members);
    print(session, '', `next check after ${HEALTH_INTERVAL_SEC} second...`, '');
    await sleep(HEALTH_INTERVAL_SEC * 1_000, undefined, { signal }).catch(() => {});
  }
}

async function checkCluster(
  session: Session,
  client: V2Client,
  members: readonly V2Member[],
): Promise<boolean> {
  let healthy = 0;
  for (const member of members) if (await checkMember(session, client, member)) healthy++;
  const verdict = healthy === 0 ? 'unavailable' : healthy < members.length ? 'degraded' : 'healthy';
  print(session, `cluster is ${verdict}`);
  return verdict === 'healthy';
}

async function checkMember(
  session: Session,
  client: V2Client,
  { id, clientURLs }: V2Member,
): Promise<boolean> {
  for (const url of clientURLs) {
    try {
      const { body } = await client.sendTo(url, { method: 'GET', path: '/health' });
      const verdict =
        String(parseBody<{ health: unknown }>(body).health) === 'true' ? 'healthy' : 'unhealthy';
      print(session, `member ${id} is ${verdict}: got ${verdict} result from ${url}`);
      return verdict === 'healthy';
    } catch (error) {
      const reason = `Get "${url}/health": ${(error as Error).message}`;
      print(session, `failed to check the health of member ${id} on ${url}: ${reason}`);
    }
  }
  const reason =
    clientURLs.length === 0
      ? 'no available published client urls'
      : `[${clientURLs.join(' ')}] are all unreachable`;
  print(session, `member ${id} is unreachable: ${reason}`);
  return false;
}
