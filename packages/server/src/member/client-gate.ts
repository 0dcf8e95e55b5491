/**
 * Holds new client connections after a start, until the member has caught up with its cluster.
 *
 * Before that its writes may time out, its watches begin in the past, and it may not know of its promotion or
 * of a revoked permission. Holding the calls would not do: a load-balancing client avoids a member only while
 * the connection is not ready.
 *
 * Unlike etcd's, this gate also opens if catching up fails, so that an operator can get a status or a
 * snapshot. The member then stays `isStale`: Patroni would believe a lock's former owner, and watchers would
 * resume from an older revision. It is now among those that clients balance over, so while it `isCutOff` it
 * sends their other calls elsewhere too.
 */

import type { Socket } from 'node:net';
import type { Timer } from '../env.ts';
import { confirmPublished } from './joined.ts';
import type { ServedMember } from './views.ts';

const POLL_MS = 50;
/** In election timeouts. An election takes up to two. */
const MAX_LEADERLESS = 3;
const MAX_CATCH_UP_MS = 60_000;
/** The second read covers what was committed while the first waited. */
const CONFIRMATIONS = 2;

interface HeldConnection {
  readonly socket: Socket;
  readonly sinceMs: number;
  serve(): void;
}

interface GatedMember extends ServedMember {
  markStale(isCutOff: () => boolean): void;
}

export class ClientGate {
  readonly #member: GatedMember;
  readonly #startedMs: number;
  /** Oldest first. Null once the gate is open. */
  #held: HeldConnection[] | null = null;
  #timer: Timer | null = null;
  #leaderSeenMs: number;
  #cutOffSeenMs: number;
  #isConfirming = false;
  readonly #openListeners: (() => void)[] = [];

  constructor(member: GatedMember) {
    this.#member = member;
    this.#startedMs = this.#leaderSeenMs = this.#cutOffSeenMs = member.env.monotonicMs();
    if (member.isAlone && !member.isLearner) return;
    this.#held = [];
    member.markStale(() => this.#isCutOff());
    member.onLeaderChange(() => member.env.afterPoll(() => this.#maybeConfirm()));
    this.#poll();
    void member.stopped.then(() => {
      for (const { socket } of this.#held ?? []) socket.destroy();
      this.#held = null;
      this.#timer?.cancel();
    });
  }

  /** Calls `serve` once the gate is open, or closes the connection after a request's timeout. */
  pass(socket: Socket, serve: () => void): void {
    if (this.#held === null) {
      serve();
      return;
    }
    socket.on('error', () => {});
    this.#held.push({ socket, serve, sinceMs: this.#member.env.monotonicMs() });
  }

  /** Calls `done` once connections are let in, and never if the member ends first. */
  whenOpen(done: () => void): void {
    if (this.#held !== null) this.#openListeners.push(done);
    else if (!this.#member.ended) done();
  }

  /**
   * An unread socket does not tell whether its client has given up, whose write must not happen much later.
   */
  #closeOverdue(): void {
    const { env, limits } = this.#member;
    const held = this.#held ?? [];
    const oldestMs = env.monotonicMs() - limits.requestTimeoutMs;
    while (held.length > 0 && held[0]!.sinceMs < oldestMs) held.shift()!.socket.destroy();
  }

  get #isDone(): boolean {
    return this.#held === null && !this.#member.isStale;
  }

  /** When the others have just come up, calls wait for the election, as they do in etcd. */
  #isCutOff(): boolean {
    if (this.#held !== null) return false;
    const { env, limits } = this.#member;
    return this.#lacksQuorum() || env.monotonicMs() - this.#cutOffSeenMs >= limits.requestTimeoutMs;
  }

  #lacksQuorum(): boolean {
    const { leader, memberId, network } = this.#member;
    const voters = this.#member.members().filter(({ isLearner }) => !isLearner);
    const reached = voters.filter(({ id }) => id === memberId || network.connectedSince(id) !== null);
    return leader === 0n && reached.length <= voters.length / 2;
  }

  #poll(): void {
    if (this.#isDone) return;
    if (this.#lacksQuorum()) this.#cutOffSeenMs = this.#member.env.monotonicMs();
    if (this.#held !== null) this.#checkDeadlines();
    this.#timer = this.#member.env.setTimer(POLL_MS, () => this.#poll());
    this.#maybeConfirm();
  }

  #checkDeadlines(): void {
    const { env, leader, limits } = this.#member;
    const nowMs = env.monotonicMs();
    this.#closeOverdue();
    if (leader !== 0n) this.#leaderSeenMs = nowMs;
    const isLeaderless = nowMs - this.#leaderSeenMs >= MAX_LEADERLESS * limits.electionTimeoutMs;
    if (isLeaderless || nowMs - this.#startedMs >= MAX_CATCH_UP_MS) {
      env.log.log('warn', 'letting clients in before this member has caught up', {
        'has-leader': leader !== 0n,
      });
      this.#open();
    }
  }

  #maybeConfirm(): void {
    if (!this.#isDone && this.#member.leader !== 0n && !this.#isConfirming) this.#confirm(CONFIRMATIONS);
  }

  #confirm(times: number): void {
    this.#isConfirming = true;
    this.#member.confirmRead(Number.POSITIVE_INFINITY, (error) => {
      this.#isConfirming = false;
      if (error !== null) return;
      if (times > 1) this.#confirm(times - 1);
      else if (this.#member.isPublished) this.#open();
      else this.#awaitPublication();
    });
  }

  /** Tools look a new member up by name once it answers. A publication that hangs must not keep them out. */
  #awaitPublication(): void {
    const { env, limits } = this.#member;
    this.#isConfirming = true;
    confirmPublished(this.#member, env.monotonicMs() + limits.electionTimeoutMs, () => {
      if (!this.#member.ended) this.#open();
    });
  }

  #open(): void {
    const held = this.#held;
    this.#held = null;
    for (const { socket, serve } of held ?? []) if (!socket.destroyed) serve();
    for (const done of this.#openListeners.splice(0)) done();
  }
}
