/** Changes the number of members of a StatefulSet. */
import { lookup } from 'node:dns/promises';
import { mkdirSync } from 'node:fs';
import type { Member } from '@quorate/client';
import { hostOf, type SetupFolder, urlOf } from '../folder.ts';
import { removeMember } from '../membership.ts';
import { hostAt, ordinals, type PodSet, REPLICAS_KEY, untilDone } from './pod-set.ts';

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
  await folder.pki.create('resize', [], set.authorities);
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
