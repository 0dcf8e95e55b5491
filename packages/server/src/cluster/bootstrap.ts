/**
 * The first entries of a new cluster: one configuration change per initial member, ordered by id, in term 1.
 *
 * Each member writes the same entries to its empty log and treats them as committed, so the membership can
 * always be derived from the log alone.
 */

import { type Entry, EntryType, encodeConfChange, type HardState, NONE } from '@quorate/raft';
import type { InitialMember } from '../config/member-config.ts';
import { encodeBootstrap } from '../membership/change.ts';
import { clusterIdOf, memberIdOf } from '../membership/ids.ts';

export interface InitialCluster {
  readonly clusterId: bigint;
  /** The local member. */
  readonly memberId: bigint;
  readonly members: readonly (InitialMember & { readonly id: bigint })[];
}

export const BOOTSTRAP_TERM = 1;

/** The initial cluster configuration is unusable. The message is meant for the operator. */
export class BootstrapError extends Error {
  override readonly name = 'BootstrapError';
  readonly code = 'BOOTSTRAP';
}

/**
 * Computes the ids of the cluster and its initial members.
 * @param name the local member's name
 * @throws BootstrapError
 */
export function initialCluster(
  name: string,
  initialMembers: readonly InitialMember[],
  token: string,
): InitialCluster {
  const members = initialMembers
    .map((member) => ({ ...member, id: memberIdOf(member.peerUrls, token, null) }))
    .sort((a, b) => (a.id < b.id ? -1 : 1));
  const ids = members.map((member) => member.id);
  if (new Set(ids).size !== ids.length)
    throw new BootstrapError('two initial members have the same peer URLs');
  const own = members.filter((member) => member.name === name);
  if (own.length !== 1) {
    throw new BootstrapError(
      `the initial cluster must name "${name}" exactly once; it does so ${own.length} times`,
    );
  }
  return { clusterId: clusterIdOf(ids), memberId: own[0]!.id, members };
}

export function bootstrapEntries(cluster: InitialCluster): { entries: Entry[]; hardState: HardState } {
  const entries = cluster.members.map(
    ({ id, peerUrls }, position): Entry => ({
      index: position + 1,
      term: BOOTSTRAP_TERM,
      type: EntryType.confChange,
      data: encodeConfChange(encodeBootstrap(id, peerUrls)),
    }),
  );
  return { entries, hardState: { term: BOOTSTRAP_TERM, vote: NONE, commit: entries.length } };
}
