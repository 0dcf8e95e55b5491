/**
 * Membership for the pods of a StatefulSet, which all start with the same command, every time.
 *
 * A pod with data starts as the member that it is. A pod without joins the cluster, in place of its former
 * member if it had one. Only the first pod founds a cluster, and only when every other pod says that it is
 * empty too, so lost volumes never lead to a second cluster.
 */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Client } from '@quorate/client';
import { replaceFile } from '@quorate/server/pki';
import { type Flags, holdsData, listenHostOf, type Place, type SetupFolder, urlOf } from '../folder.ts';
import { admitLearner, removeMember } from '../membership.ts';
import { answerWhileEmpty, isEmpty } from './empty-pods.ts';
import { ASK_TIMEOUT_MS, hostAt, NotYet, ordinals, type PodSet, REPLICAS_KEY, untilDone } from './pod-set.ts';

export interface Pod {
  readonly name: string;
  readonly ordinal: number;
  /** A folder outside the volume, which ends with the pod. */
  readonly keyDirectory: string;
  readonly metricsPort: number;
  /** Further names for its certificate, such as that of a Service. */
  readonly otherHosts: readonly string[];
  readonly flags: Flags;
}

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
  // A volume outlasts its member, and with these keys it would give root to whoever finds it.
  folder.pki.keepIn(pod.keyDirectory);
  await folder.pki.create(pod.name, [place.host, ...pod.otherHosts], set.authorities);
  folder.pki.markExternal();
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
    throw new NotYet(
      `it is to have ${replicas} members, which leaves out this pod. To change that, run \`helm upgrade\` with the replicas that you want`,
    );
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
