/**
 * Hands leadership over when this member's disk hangs while those of the others work (case 21).
 *
 * Syncs run on another thread, so such a leader goes on sending heartbeats and nobody would replace it. But
 * it can get only so far ahead of its disk (`stragglers.ts`), and then all writes stop.
 * A leader whose store is slower than the others' falls behind without bound, and hands over too.
 */

import { NONE } from '@quorate/raft';
import { electionTicksOf } from '../config/member-config.ts';
import { formatId } from '../membership/ids.ts';
import { MAX_EXPIRY_BACKLOG } from './backlog.ts';
import type { Driver } from './driver.ts';
import type { ConsensusHost } from './host.ts';

/** An election takes several syncs, so it is worth it only if the followers' disks are much faster. */
const PATIENCE_PER_FOLLOWER_TICK = 4;
/** In election timeouts. Followers that took longer were probably away. */
const MAX_PATIENCE = 5;
/** In election timeouts. */
const BACKLOG_PATIENCE = 3;

export class StallGuard {
  readonly #member: ConsensusHost;
  readonly #driver: Driver;
  #awaitedSync: number | null = null;
  /** Ticks until the hand-over, unless that sync ends. */
  #patienceTicks = 0;
  /** The end of the log at the previous tick of that sync. */
  #earlierIndex = 0;
  /** The ticks of the present backlog in which another member took writes. */
  #overrunTicks = 0;
  /** The backlog at the first of them. */
  #backlogBefore = 0;

  constructor(member: ConsensusHost, driver: Driver) {
    this.#member = member;
    this.#driver = driver;
  }

  tick(): void {
    const electionTicks = electionTicksOf(this.#member.config);
    this.#checkBacklog(electionTicks);
    this.#checkSync(electionTicks);
  }

  /**
   * A member refuses writes long before it is this far behind, so one whose writes still add to the backlog
   * keeps up. A backlog that shrinks is the rest of a burst.
   */
  #checkBacklog(electionTicks: number): void {
    const { isLeader, committedIndex, appliedIndex } = this.#member;
    const writer = this.#driver.takeLastForwarder();
    const backlog = committedIndex - appliedIndex;
    if (this.#overrunTicks === 0) this.#backlogBefore = backlog;
    if (!isLeader || backlog <= MAX_EXPIRY_BACKLOG || backlog < this.#backlogBefore) this.#overrunTicks = 0;
    else if (writer !== NONE && ++this.#overrunTicks >= BACKLOG_PATIENCE * electionTicks) {
      const successor = this.#driver.status().progress.find(({ id }) => id === writer);
      if (successor === undefined || successor.learner || successor.match < committedIndex) return;
      this.#overrunTicks = 0;
      this.#member.log('warn', 'the store does not keep up; handing over leadership', {
        to: formatId(writer),
      });
      this.#driver.transferLeadership(writer);
    }
  }

  #checkSync(electionTicks: number): void {
    const awaitedSync = this.#member.isLeader ? this.#driver.awaitedSync : null;
    const isSameSync = awaitedSync === this.#awaitedSync;
    this.#awaitedSync = awaitedSync;
    if (awaitedSync === null) return;
    const { hardState, lastIndex } = this.#driver.status();
    const areFollowersSlow = hardState.commit < this.#earlierIndex;
    this.#earlierIndex = lastIndex;
    if (!isSameSync) this.#patienceTicks = electionTicks;
    else if (areFollowersSlow) {
      this.#patienceTicks = Math.min(
        this.#patienceTicks + PATIENCE_PER_FOLLOWER_TICK,
        MAX_PATIENCE * electionTicks,
      );
    } else if (--this.#patienceTicks === 0) this.#handOver();
  }

  #handOver(): void {
    const { network, memberId } = this.#member;
    const { progress, hardState } = this.#driver.status();
    // If the transfer fails, the count starts again.
    this.#awaitedSync = null;
    const successor = progress.find(
      ({ id, learner, match }) =>
        id !== memberId && !learner && match >= hardState.commit && network.connectedSince(id) !== null,
    );
    if (successor === undefined) return;
    this.#member.log('warn', 'the disk does not answer; handing over leadership', {
      to: formatId(successor.id),
    });
    this.#driver.transferLeadership(successor.id);
  }
}
