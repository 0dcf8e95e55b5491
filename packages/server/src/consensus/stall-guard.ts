/**
 * Hands leadership over when this member's disk hangs while those of the others work (case 21).
 *
 * Syncs run on another thread, so such a leader goes on sending heartbeats and nobody would replace it. But
 * it takes no further proposal and applies no entry, which stops all writes, reads and lease renewals.
 */
import type { RawNode } from '@quorate/raft';
import { formatId } from '../cluster/ids.ts';
import type { Member } from '../member/member.ts';
import { electionTicksOf } from '../member/member-config.ts';

export class StallGuard {
  readonly #member: Member;
  readonly #node: RawNode;
  #appliedIndex = 0;
  /** Consecutive ticks in which more than that was committed, and it did not advance. */
  #stalledTicks = 0;

  constructor(member: Member, node: RawNode) {
    this.#member = member;
    this.#node = node;
  }

  tick(): void {
    const { isLeader, appliedIndex, committedIndex, config } = this.#member;
    const isStalled = isLeader && appliedIndex < committedIndex && appliedIndex === this.#appliedIndex;
    this.#stalledTicks = isStalled ? this.#stalledTicks + 1 : 0;
    this.#appliedIndex = appliedIndex;
    if (this.#stalledTicks < electionTicksOf(config)) return;
    this.#stalledTicks = 0;
    this.#handOver();
  }

  #handOver(): void {
    const { hardState, persistedIndex, progress } = this.#node.status();
    // With durable entries left to apply it is the store that is slow, and probably on the others too.
    if (persistedIndex > this.#appliedIndex) return;
    const { network } = this.#member;
    const successor = progress.find(
      ({ id, learner, match }) =>
        !learner && match >= hardState.commit && network.connectedSince(id) !== null,
    );
    if (successor === undefined) return;
    this.#member.log('warn', 'the disk does not answer; handing over leadership', {
      to: formatId(successor.id),
    });
    this.#node.transferLeadership(successor.id);
  }
}
