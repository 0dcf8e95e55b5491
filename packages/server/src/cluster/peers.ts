/**
 * Keeps the network's peers in step with the member list, and notifies removed members.
 *
 * Replication to a removed member stops at once, so it may never see the entry that removed it. It is
 * notified by a call instead. If it is unreachable, it finds out from the handshake when it reconnects.
 *
 * One that has applied that entry waits for this too. Until the others know that the removal is committed,
 * they count it as a voter, and may be unable to elect a leader without it.
 */

import type { Operation } from '../apply/operations.ts';
import type { ActingHost } from '../consensus/host.ts';
import type { MemberInfo, Members } from '../membership/members.ts';

const REMOVED_CALL = 'member-removed';
const EMPTY = new Uint8Array(0);

/** Whether applying it can change where the peers are, or which of them are let in. */
export function concernsPeers(operation: Operation): boolean {
  const { kind } = operation;
  if (kind === 'auth') return operation.method === 'AuthEnable';
  return kind === 'member-update' || kind === 'member-key' || kind === 'cluster-version';
}

export interface PeersAtStart {
  /** Peers to connect to until the member list has been applied. */
  readonly initialPeers: readonly MemberInfo[];
  /** Members that are never contacted, although their forced removal has yet to be applied. */
  readonly abandoned: ReadonlySet<bigint>;
}

export class Peers {
  readonly #member: ActingHost;
  readonly #members: Members;
  readonly #abandoned: ReadonlySet<bigint>;
  /** The applied members, plus initial peers whose entries have not been applied yet. */
  #known: readonly MemberInfo[];
  /** URLs of removed members that stay connected for a while, so that they get the notification. */
  readonly #leaving = new Map<bigint, readonly string[]>();
  /** The voters that have reported this member's removal. */
  readonly #reporters = new Set<bigint>();

  constructor(member: ActingHost, members: Members, { initialPeers, abandoned }: PeersAtStart) {
    this.#member = member;
    this.#members = members;
    this.#abandoned = abandoned;
    this.#known = initialPeers;
  }

  /** Calls `listener` when a peer reports that this member was removed. */
  onRemoved(listener: (by: bigint) => void): void {
    this.#member.network.onCall(REMOVED_CALL, (from, _request, done) => {
      // Only a current member is believed, not one that has itself been removed.
      const known = this.#known.some(({ id }) => id === from);
      done(null, EMPTY);
      if (known && this.mayDismiss(from)) listener(from);
    });
  }

  /** Whether its word ends this member. What a learner knows of the removal does not help the voters. */
  mayDismiss(peer: bigint): boolean {
    return !this.#members.get(peer)?.isLearner;
  }

  /** @returns whether every quorum of the remaining voters now has one that knows of this member's removal */
  noteReport(reporter: bigint): boolean {
    this.#reporters.add(reporter);
    const rest = this.#members.list().filter(({ id, isLearner }) => !isLearner && this.#isPeer(id));
    return 2 * this.#reporters.size >= rest.length;
  }

  /** Call when the member list changes. An unlisted peer is kept, as its entry may be applied next. */
  update(): void {
    const members = this.#members;
    const unlisted = this.#known.filter(({ id }) => members.get(id) === null);
    for (const { id, peerUrls } of unlisted) if (members.isRemoved(id)) this.#notifyRemoved(id, peerUrls);
    this.#known = [...members.list(), ...unlisted.filter(({ id }) => !members.isRemoved(id))];
    this.#connect();
  }

  #notifyRemoved(id: bigint, peerUrls: readonly string[]): void {
    if (!this.#isPeer(id)) return;
    const lingerMs = 2 * this.#member.limits.electionTimeoutMs;
    this.#leaving.set(id, peerUrls);
    this.#member.network.call(id, REMOVED_CALL, EMPTY, lingerMs, () => {});
    this.#member.env.setTimer(lingerMs, () => {
      this.#leaving.delete(id);
      this.#connect();
    });
  }

  #connect(): void {
    if (this.#member.ended) return;
    const peers = new Map<bigint, readonly string[]>(this.#leaving);
    for (const { id, peerUrls } of this.#known) if (this.#isPeer(id)) peers.set(id, peerUrls);
    this.#member.network.setPeers(peers);
  }

  #isPeer(id: bigint): boolean {
    return id !== this.#member.memberId && !this.#abandoned.has(id);
  }
}
