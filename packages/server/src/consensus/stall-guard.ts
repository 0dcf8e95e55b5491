/**
 * Hands leadership over when this member's disk hangs while those of the others work (case 21).
 *
 * Syncs run on another thread, so such a leader goes on sending heartbeats and nobody would replace it. But
 * it takes no further proposal and applies no entry, which stops all writes, reads and lease renewals.
 * A leader whose store is slower than the others' falls behind without bound, and hands over too.
 * One whose heartbeats arrive while its entries do not, as behind a wrong MTU, makes way (case 32).
 */
import { NONE, type NodeId } from '@quorate/raft';
import { formatId } from '../cluster/ids.ts';
import type { Member } from '../member/member.ts';
import { electionTicksOf } from '../member/member-config.ts';
import { MAX_EXPIRY_BACKLOG } from '../member/write-admission.ts';
import type { Driver } from './driver.ts';

/** An election takes several syncs, so it is worth it only if the followers' disks are much faster. */
const PATIENCE_PER_FOLLOWER_TICK = 4;
/** In election timeouts. Followers that took longer were probably away. */
const MAX_PATIENCE = 5;
/** In election timeouts. */
const BACKLOG_PATIENCE = 3;
/** In election timeouts: enough for new connections to help. */
const REPLICATION_PATIENCE = 3;
/** In election timeouts: enough for the others to elect, even after a split vote. */
const SILENCE = 5;

export class StallGuard {
  readonly #member: Member;
  readonly #driver: Driver;
  #awaitedSync: number | null = null;
  /** Ticks until the hand-over, unless that sync ends. */
  #patienceTicks = 0;
  /** The ticks of the present backlog in which another member took writes. */
  #overrunTicks = 0;
  /** The backlog at the first of them. */
  #backlogBefore = 0;
  /** As of the last tick. */
  #committedIndex = 0;
  /** The members to which messages were dropped while the entry after it has waited. */
  readonly #unreached = new Set<NodeId>();
  /** The ticks for which that has left it without a quorum. */
  #cutOffTicks = 0;

  constructor(member: Member, driver: Driver) {
    this.#member = member;
    this.#driver = driver;
  }

  tick(): void {
    const electionTicks = electionTicksOf(this.#member.config);
    this.#checkBacklog(electionTicks);
    this.#checkSync(electionTicks);
    this.#checkReplication(electionTicks);
  }

  /** Only dropped messages count as a cut, since a new leader would not mend slow disks or slow links. */
  noteUnreachable(id: NodeId): void {
    this.#unreached.add(id);
  }

  /** A transfer needs the entries to arrive, and after merely stepping down the longest log may win again. */
  #checkReplication(electionTicks: number): void {
    const { isLeader, committedIndex } = this.#member;
    const isStuck = () =>
      isLeader && committedIndex === this.#committedIndex && committedIndex < this.#driver.status().lastIndex;
    if (this.#unreached.size > 0 && !isStuck()) this.#unreached.clear();
    this.#committedIndex = committedIndex;
    if (this.#unreached.size === 0 || !this.#isCutOffFromElectors()) this.#cutOffTicks = 0;
    else if (++this.#cutOffTicks === REPLICATION_PATIENCE * electionTicks) {
      this.#member.log('warn', 'entries do not reach the followers; giving up leadership', {
        hint: 'heartbeats do, so check the MTU between the members',
      });
      this.#driver.fallSilent(SILENCE * electionTicks);
    }
  }

  /** Whether entries reach no quorum, while one that excludes this member answers heartbeats. */
  #isCutOffFromElectors(): boolean {
    const { memberId } = this.#member;
    const voters = this.#driver.status().progress.filter(({ learner }) => !learner);
    const reached = voters.filter(({ id }) => !this.#unreached.has(id));
    const electors = voters.filter(({ id, recentlyActive }) => id !== memberId && recentlyActive);
    return 2 * reached.length <= voters.length && 2 * electors.length > voters.length;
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
    if (awaitedSync === null || awaitedSync !== this.#awaitedSync) {
      this.#awaitedSync = awaitedSync;
      this.#patienceTicks = electionTicks;
      return;
    }
    const { hardState, lastIndex } = this.#driver.status();
    if (hardState.commit < lastIndex) {
      this.#patienceTicks = Math.min(
        this.#patienceTicks + PATIENCE_PER_FOLLOWER_TICK,
        MAX_PATIENCE * electionTicks,
      );
    } else if (--this.#patienceTicks === 0) this.#handOver();
  }

  #handOver(): void {
    const { network, memberId } = this.#member;
    const { progress, lastIndex } = this.#driver.status();
    // If the transfer fails, the count starts again.
    this.#awaitedSync = null;
    const successor = progress.find(
      ({ id, learner, match }) =>
        id !== memberId && !learner && match === lastIndex && network.connectedSince(id) !== null,
    );
    if (successor === undefined) return;
    this.#member.log('warn', 'the disk does not answer; handing over leadership', {
      to: formatId(successor.id),
    });
    this.#driver.transferLeadership(successor.id);
  }
}
