/**
 * Makes a leader give way whose heartbeats arrive while its entries do not, as behind a wrong MTU (case 32).
 *
 * A transfer needs the entries to arrive, and after merely stepping down the longest log may win again. So it
 * falls silent. It tells the others first: once a majority has failed like this, the fault is the network's,
 * and further elections would only end reads and lease renewals as well.
 */

import type { NodeId } from '@quorate/raft';
import { electionTicksOf } from '../config/member-config.ts';
import type { Driver } from './driver.ts';
import type { ConsensusHost } from './host.ts';

const GIVING_WAY_CALL = 'giving-way';
const EMPTY = new Uint8Array(0);
/** In election timeouts: enough for new connections to help. */
const PATIENCE = 3;
/** In election timeouts: enough for the others to elect, even after a split vote. */
const SILENCE = 5;
/** In election timeouts. After this, the links of a member that gave way may have been mended. */
const MEMORY = 300;

export class ReplicationGuard {
  readonly #member: ConsensusHost;
  readonly #driver: Driver;
  /** As of the last tick. */
  #committedIndex = 0;
  /** The members to which messages were dropped while the entry after it has waited. */
  readonly #unreached = new Set<NodeId>();
  /** The ticks for which that has left it without a quorum. */
  #cutOffTicks = 0;
  /** When other members last gave way. */
  readonly #gaveWayMs = new Map<NodeId, number>();

  constructor(member: ConsensusHost, driver: Driver) {
    this.#member = member;
    this.#driver = driver;
    member.network.onCall(GIVING_WAY_CALL, (from, _request, done) => {
      this.#gaveWayMs.set(from, member.env.monotonicMs());
      done(null, EMPTY);
    });
  }

  /** Only dropped messages count as a cut, since a new leader would not mend slow disks or slow links. */
  noteUnreachable(id: NodeId): void {
    this.#unreached.add(id);
  }

  tick(): void {
    const { isLeader, committedIndex, config } = this.#member;
    const isStuck = () =>
      isLeader && committedIndex === this.#committedIndex && committedIndex < this.#driver.status().lastIndex;
    if (this.#unreached.size > 0 && !isStuck()) this.#unreached.clear();
    this.#committedIndex = committedIndex;
    if (this.#unreached.size === 0 || !this.#isCutOffFromElectors()) this.#cutOffTicks = 0;
    else if (++this.#cutOffTicks % (PATIENCE * electionTicksOf(config)) === 0) this.#onCutOff();
  }

  #onCutOff(): void {
    const { config, network, memberId, store, term } = this.#member;
    // Without an entry of its own term, a leader serves nothing.
    const stays = store.appliedTerm === term && this.#hasMajorityFailed();
    const verdict = stays ? 'another leader would not help' : 'giving up leadership';
    this.#member.log('warn', `entries do not reach the followers; ${verdict}`, {
      hint: 'heartbeats do, so check the MTU between the members',
    });
    if (stays) return;
    for (const { id } of this.#voters())
      if (id !== memberId) network.call(id, GIVING_WAY_CALL, EMPTY, config.electionMs, () => {});
    this.#driver.fallSilent(SILENCE * electionTicksOf(config));
  }

  /** Whether entries reach no quorum, while one that excludes this member answers heartbeats. */
  #isCutOffFromElectors(): boolean {
    const { memberId } = this.#member;
    const voters = this.#voters();
    const reached = voters.filter(({ id }) => !this.#unreached.has(id));
    const electors = voters.filter(({ id, recentlyActive }) => id !== memberId && recentlyActive);
    return 2 * reached.length <= voters.length && 2 * electors.length > voters.length;
  }

  #hasMajorityFailed(): boolean {
    const { memberId, env, config } = this.#member;
    const sinceMs = env.monotonicMs() - MEMORY * config.electionMs;
    const voters = this.#voters();
    const failed = voters.filter(
      ({ id }) => id === memberId || (this.#gaveWayMs.get(id) ?? sinceMs) > sinceMs,
    );
    return 2 * failed.length > voters.length;
  }

  /** Only a leader knows them. */
  #voters() {
    return this.#driver.status().progress.filter(({ learner }) => !learner);
  }
}
