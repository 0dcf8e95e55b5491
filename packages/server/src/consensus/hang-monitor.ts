/**
 * Notices a log or a store that has stopped answering. Slow syncs are otherwise reported when they return,
 * which a hung one never does.
 *
 * A leader whose store hangs goes on replicating, so clients of the others see little amiss. But it can
 * neither end a lease nor renew a new one, so it hands over to a voter whose store works.
 */

import { electionTicksOf } from '../config/member-config.ts';
import { formatId } from '../membership/ids.ts';
import { callCatchUp } from './catch-up-call.ts';
import type { Driver } from './driver.ts';
import type { ConsensusHost } from './host.ts';

/** In election timeouts. Under bulk writes, a sound store can take seconds for a flush. */
const PATIENCE = 10;

/** What the log, the health checks and `Status` say of it. */
export const LOG_HUNG = 'a write to the log has not returned';

/** Counts the ticks in which the same thing is awaited. */
class Wait {
  #awaited: number | null = null;
  #ticks = 0;

  get ticks(): number {
    return this.#ticks;
  }

  /** @returns true after each `patienceTicks` */
  isOverdue(awaited: number | null, patienceTicks: number): boolean {
    this.#ticks = awaited !== null && awaited === this.#awaited ? this.#ticks + 1 : 0;
    this.#awaited = awaited;
    return this.#ticks > 0 && this.#ticks % patienceTicks === 0;
  }
}

export class HangMonitor {
  readonly #member: ConsensusHost;
  readonly #driver: Driver;
  readonly #patienceTicks: number;
  readonly #log = new Wait();
  readonly #store = new Wait();

  constructor(member: ConsensusHost, driver: Driver) {
    this.#member = member;
    this.#driver = driver;
    this.#patienceTicks = PATIENCE * electionTicksOf(member.config);
  }

  /** From the first warning until that write returns. */
  get isLogHung(): boolean {
    return this.#log.ticks >= this.#patienceTicks;
  }

  /** How long the current write to the log, and the current wait for room in the store, have lasted. */
  get waitedMs(): { readonly log: number; readonly store: number } {
    const { heartbeatMs } = this.#member.config;
    return { log: this.#log.ticks * heartbeatMs, store: this.#store.ticks * heartbeatMs };
  }

  /** @param blockedIndex the entry for which the store has no room, if any */
  tick(blockedIndex: number | null): void {
    const member = this.#member;
    if (this.#log.isOverdue(this.#driver.awaitedSync, this.#patienceTicks)) member.log('warn', LOG_HUNG);
    if (!this.#store.isOverdue(blockedIndex, this.#patienceTicks)) return;
    member.log('warn', 'a flush of the store has not returned', { index: blockedIndex });
    if (member.isLeader) this.#handOver();
  }

  /**
   * To the first voter that has applied and logged all. Nothing happens if this store has recovered by then.
   */
  #handOver(): void {
    const member = this.#member;
    const { appliedIndex, term } = member;
    let hasSuccessor = false;
    for (const { id, learner } of this.#driver.status().progress) {
      if (id === member.memberId || learner) continue;
      callCatchUp(member.network, id, member.limits.electionTimeoutMs, (error) => {
        const isUnchanged = member.isLeader && member.term === term && member.appliedIndex === appliedIndex;
        if (error !== null || hasSuccessor || member.ended || !isUnchanged) return;
        hasSuccessor = true;
        member.log('warn', 'the disk does not answer; handing over leadership', { to: formatId(id) });
        this.#driver.transferLeadership(id);
      });
    }
  }
}
