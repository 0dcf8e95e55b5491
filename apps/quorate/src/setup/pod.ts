/**
 * Membership for the pods of a StatefulSet, which all start with the same command, every time.
 *
 * A pod with data starts as the member that it is. A pod without joins the cluster, in place of its former
 * member if it had one. Only the first pod founds a cluster, and only when every other pod says that it is
 * empty too, so lost volumes never lead to a second cluster.
 */
import { randomBytes } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { createServer as createSecureServer, get } from 'node:https';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, ClientError, type Member } from '@quorate/client';
import { type Authorities, replaceFile } from '@quorate/server/pki';
import {
  type Flags,
  holdsData,
  hostOf,
  listenHostOf,
  type Place,
  type SetupFolder,
  urlOf,
} from './folder.ts';
import { admitLearner, removeMember } from './membership.ts';

export interface PodSet {
  readonly replicas: number;
  /** A pod's host name, with `{n}` for its ordinal. */
  readonly hosts: string;
  readonly clientPort: number;
  readonly peerPort: number;
  readonly authorities: Authorities;
  readonly say: (text: string) => void;
}

export interface Pod {
  readonly name: string;
  readonly ordinal: number;
  readonly metricsPort: number;
  /** Further names for its certificate, such as that of a Service. */
  readonly otherHosts: readonly string[];
  readonly flags: Flags;
}

/** `resize` writes the number of members here, so that a pod which is about to go does not join again. */
const REPLICAS_KEY = '/quorate/replicas';
/** An empty pod answers with this status on its peer port. A member never does. */
const EMPTY = 204;
const ASK_TIMEOUT_MS = 3_000;
const RETRY_MS = 500;

const hostAt = ({ hosts }: PodSet, ordinal: number): string => hosts.replace('{n}', String(ordinal));
const ordinals = (count: number): number[] => Array.from({ length: count }, (_, ordinal) => ordinal);

/** Writes the pod's configuration. It waits, for as long as it takes, until the pod may be a member. */
export async function preparePod(folder: SetupFolder, set: PodSet, pod: Pod): Promise<void> {
  const place: Place = {
    name: pod.name,
    host: hostAt(set, pod.ordinal),
    clientPort: set.clientPort,
    peerPort: set.peerPort,
  };
  const peerUrl = urlOf(place.host, place.peerPort);
  mkdirSync(folder.path, { recursive: true, mode: 0o700 });
  folder.pki.create(pod.name, [place.host, ...pod.otherHosts], set.authorities);
  // A pod that is being removed has an ordinal beyond the others.
  const others = ordinals(set.replicas).filter((ordinal) => ordinal !== pod.ordinal);
  const endpoints = others.map((ordinal) => urlOf(hostAt(set, ordinal), set.clientPort));
  await using client = endpoints.length === 0 ? null : folder.connectAsRoot(endpoints);
  // This file tells that the pod has been admitted, and holds the flags of its first start.
  const admissionFile = join(folder.path, 'admission');
  if (existsSync(admissionFile) && (await isRemoved(client, peerUrl))) {
    const aside = `${folder.dataDirectory}.removed-${Date.now()}`;
    set.say(`This member has been removed. Its data is kept in ${aside}.`);
    if (existsSync(folder.dataDirectory)) renameSync(folder.dataDirectory, aside);
    rmSync(admissionFile);
  }
  // Without data, the flags of its first start would found a second cluster, or bring back its old member.
  if (!existsSync(admissionFile) || !holdsData(folder.dataDirectory)) {
    await using _waiting = await answerWhileEmpty(folder, place, pod.metricsPort);
    const flags = await untilDone(set, async () => {
      const empty = await Promise.all(others.map((ordinal) => isEmpty(folder, set, ordinal)));
      if (pod.ordinal !== 0 || !empty.every(Boolean)) return joinAs(folder, client!, set, pod, peerUrl);
      folder.markUnfinished({ kind: 'init', invitePort: 0, invitations: 0 });
      return { 'initial-cluster-token': randomBytes(8).toString('hex') };
    });
    replaceFile(admissionFile, JSON.stringify(flags));
  }
  const metrics = urlOf(listenHostOf(place.host), pod.metricsPort).replace('https', 'http');
  folder.configure(place, {
    'listen-metrics-urls': metrics,
    ...pod.flags,
    ...JSON.parse(readFileSync(admissionFile, 'utf8')),
  });
}

/** Without an answer from a quorum, the pod must start, since that quorum may depend on it. */
async function isRemoved(client: Client | null, peerUrl: string): Promise<boolean> {
  const list = await client?.cluster.memberList({ timeoutMs: ASK_TIMEOUT_MS }).catch(() => null);
  return list?.members.every(({ peerUrls }) => !peerUrls.includes(peerUrl)) ?? false;
}

/** The pod must wait, for the reason that is the message. */
class NotYet extends Error {}

async function untilDone<T>({ say }: PodSet, attempt: () => Promise<T>): Promise<T> {
  for (let last = ''; ; await sleep(RETRY_MS)) {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof ClientError || error instanceof NotYet)) throw error;
      const kind = error instanceof ClientError ? error.code : error.message;
      if (kind !== last) say(`Waiting for the cluster: ${error.message}`);
      last = kind;
    }
  }
}

async function joinAs(
  folder: SetupFolder,
  client: Client,
  set: PodSet,
  pod: Pod,
  peerUrl: string,
): Promise<Flags> {
  const replicas = Number(
    (await client.kv.get(REPLICAS_KEY, { timeoutMs: ASK_TIMEOUT_MS }))?.text ?? set.replicas,
  );
  if (pod.ordinal >= replicas)
    throw new NotYet(`it is to have ${replicas} members, which leaves out this pod`);
  const { members } = await client.cluster.memberList();
  // That member has voted and stored entries, and has forgotten both. It must never come back under its id.
  const former = members.find(({ name, peerUrls }) => name !== '' && peerUrls.includes(peerUrl));
  if (former !== undefined) {
    set.say(`This pod has lost its data, and replaces the member ${former.id.toString(16)}.`);
    await removeMember(client, former.id);
  }
  const { memberId, endpoints, flags } = await admitLearner(client, pod.name, peerUrl);
  folder.markUnfinished({ kind: 'join', memberId, endpoints });
  return flags;
}

function peerTls(folder: SetupFolder): { cert: string; key: string; ca: string } {
  return { ...folder.pki.read('peer'), ca: folder.pki.read('peer-ca').cert };
}

/** Tells the first pod that this one is empty, and the kubelet that it is alive but not ready. */
async function answerWhileEmpty(
  folder: SetupFolder,
  place: Place,
  metricsPort: number,
): Promise<AsyncDisposable> {
  const servers: [Server, number][] = [
    [
      createSecureServer({ ...peerTls(folder), requestCert: true }, (_, response) =>
        response.writeHead(EMPTY).end(),
      ),
      place.peerPort,
    ],
    [
      createServer(({ url }, response) => response.writeHead(url === '/livez' ? 200 : 503).end()),
      metricsPort,
    ],
  ];
  for (const [server, port] of servers)
    await once(server.listen(port, listenHostOf(place.host)), 'listening');
  return {
    async [Symbol.asyncDispose]() {
      // Members that dial the peer port may be in the middle of a handshake, which a close would wait for.
      for (const [server] of servers) server.close().closeAllConnections();
    },
  };
}

async function isEmpty(folder: SetupFolder, set: PodSet, ordinal: number): Promise<boolean> {
  const options = { ...peerTls(folder), agent: false, signal: AbortSignal.timeout(ASK_TIMEOUT_MS) };
  const request = get(`${urlOf(hostAt(set, ordinal), set.peerPort)}/is-empty`, options).on('error', () => {});
  return once(request, 'response').then(
    ([response]) => response.resume().statusCode === EMPTY,
    () => false,
  );
}

/**
 * Runs before the StatefulSet changes. It removes the members whose pods are about to go, one at a time and
 * while they still run, so that even a step from three members to one keeps a quorum.
 */
export async function resize(folder: SetupFolder, set: PodSet): Promise<void> {
  const hosts = ordinals(set.replicas).map((ordinal) => hostAt(set, ordinal));
  const isUnknown = (host: string): Promise<boolean> =>
    lookup(host).then(
      () => false,
      ({ code }) => code === 'ENOTFOUND',
    );
  if (
    (await Promise.all(hosts.map(isUnknown))).every(Boolean) &&
    (await isUnknown(hostAt(set, set.replicas)))
  )
    return set.say('There are no pods yet.');
  mkdirSync(folder.path, { recursive: true, mode: 0o700 });
  folder.pki.create('resize', [], set.authorities);
  await using client = folder.connectAsRoot(hosts.map((host) => urlOf(host, set.clientPort)));
  const [before, after] = set.hosts.split('{n}') as [string, string];
  // A member that somebody has added from outside has no ordinal, and stays.
  const isSurplus = ({ peerUrls }: Member): boolean => {
    const host = hostOf(peerUrls[0]!);
    const ordinal = Number(host.slice(before.length, host.length - after.length));
    return ordinal >= set.replicas && host === hostAt(set, ordinal);
  };
  await untilDone(set, async () => {
    await client.kv.put(REPLICAS_KEY, String(set.replicas)).catch(async (error: unknown) => {
      // A full store must not hold up an upgrade that keeps the number, since that may raise the quota.
      const stored = (await client.kv.get(REPLICAS_KEY))?.text;
      if (Number(stored ?? (await client.cluster.memberList()).members.length) !== set.replicas) throw error;
    });
    const surplus = (await client.cluster.memberList()).members.filter(isSurplus);
    for (const { id, name } of surplus) {
      await removeMember(client, id);
      set.say(`Removed ${name || id.toString(16)}.`);
    }
  });
}
