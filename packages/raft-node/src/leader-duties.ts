/** What a leader does unasked. Each duty is looked at anew in every tick, so a lost attempt is made again. */
import type { RawNode } from '@quorate/raft';
import type { Applier } from './applier.ts';
import type { Backlog } from './backlog.ts';
import { type Clock, ELECTION_TICKS } from './clock.ts';
import { CHECK_ENTRY, versionEntry } from './control.ts';
import type { Digests } from './digests.ts';
import { type Member, type Membership, toConfChange } from './membership.ts';
import type { Settings } from './options.ts';
import type { Reports } from './reports.ts';

export interface DutiesHost {
  readonly settings: Settings;
  readonly raft: RawNode;
  readonly clock: Clock;
  readonly applier: Applier;
  readonly backlog: Backlog;
  readonly reports: Reports;
  readonly digests: Digests;
  membership(): Membership;
  others(): Member[];
}

/** A transfer that fails pauses the writes, so the next one waits this long. */
const HAND_OVER_TICKS = 5 * ELECTION_TICKS;

/** An object lasts for one term. */
export class LeaderDuties {
  readonly #host: DutiesHost;
  /** A learner has caught up once it has this entry, which was applied here a tick ago. */
  #catchUpIndex = Number.POSITIVE_INFINITY;
  #proposedVersion = 0;
  #lastCheck: { readonly index: number; readonly at: number };
  #nextHandOverAt = 0;

  constructor(host: DutiesHost) {
    this.#host = host;
    this.#lastCheck = { index: 0, at: host.clock.now };
    // This comes before the term's first command, so that a new cluster begins at its machines' version.
    this.#raiseVersion();
  }

  tick(): void {
    this.#promoteLearner();
    this.#raiseVersion();
    this.#proposeCheck();
    this.#handOverIfSlow();
    this.#catchUpIndex = this.#host.applier.applied.index;
  }

  #promoteLearner(): void {
    const { raft } = this.#host;
    if (!this.#host.membership().members.some(({ role }) => role === 'learner')) return;
    for (const { id, learner, state, match, recentlyActive } of raft.status().progress) {
      if (!learner || state !== 'replicate' || !recentlyActive) continue;
      if (match >= this.#catchUpIndex) raft.proposeConfChange(toConfChange({ kind: 'add-voter', id }));
    }
  }

  /** A member that is silent may come back with any version, so it holds the cluster's where it is. */
  #raiseVersion(): void {
    const { raft, reports, applier, settings } = this.#host;
    const versions = this.#host.others().map(({ id }) => reports.freshOf(id)?.version ?? 0);
    const lowest = Math.min(settings.version, ...versions);
    if (lowest <= Math.max(applier.system.machineVersion, this.#proposedVersion)) return;
    if (raft.propose(versionEntry(lowest)).accepted) this.#proposedVersion = lowest;
  }

  #proposeCheck(): void {
    const { raft, reports, digests, applier, clock, settings } = this.#host;
    const { index, at } = this.#lastCheck;
    const isTime = applier.applied.index >= index && clock.now >= at + digests.pauseTicks;
    if (settings.machine.digest === undefined || !isTime) return;
    const isAsked = this.#host.others().some(({ id }) => {
      const report = reports.freshOf(id);
      return report?.needsCheck && report.appliedIndex >= index;
    });
    const hasChanged = digests.needsCheck || digests.checkedCommandIndex !== applier.system.commandIndex;
    const result = (isAsked || hasChanged) && raft.propose(CHECK_ENTRY);
    if (result && 'index' in result) this.#lastCheck = { index: result.index, at: clock.now };
  }

  /** A leader with a full backlog takes no proposals, whereas a follower with one holds nobody up. */
  #handOverIfSlow(): void {
    const { raft, reports, backlog, applier, clock } = this.#host;
    if (!backlog.isFull || clock.now < this.#nextHandOverAt) return;
    let best = { id: 0n, appliedIndex: applier.applied.index };
    for (const { id, role } of this.#host.others()) {
      const report = reports.freshOf(id);
      if (role !== 'voter' || !report?.takesEntries) continue;
      if (report.appliedIndex > best.appliedIndex) best = { id, appliedIndex: report.appliedIndex };
    }
    if (best.id === 0n) return;
    raft.transferLeadership(best.id);
    this.#nextHandOverAt = clock.now + HAND_OVER_TICKS;
  }
}
