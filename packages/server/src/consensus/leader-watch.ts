/**
 * Decides when this member campaigns sooner than raft would, and when it gives up a lead that it cannot use.
 */

import type { RawNode } from '@quorate/raft';
import type { Presence } from '../transport/network.ts';
import type { Driver } from './driver.ts';
import { EarlyElection } from './early-election.ts';
import { ElectionTickAdvance } from './election-tick-advance.ts';
import { HangMonitor } from './hang-monitor.ts';
import type { ConsensusHost } from './host.ts';
import { ReplicationGuard } from './replication-guard.ts';
import { StallGuard } from './stall-guard.ts';

export class LeaderWatch {
  readonly hangs: HangMonitor;
  readonly #earlyElection: EarlyElection | null;
  readonly #tickAdvance: ElectionTickAdvance | null;
  readonly #stallGuard: StallGuard;
  readonly #replicationGuard: ReplicationGuard;

  constructor(member: ConsensusHost, node: RawNode, driver: Driver) {
    const { preVote, advanceFirstElection } = member.config;
    this.#earlyElection = preVote ? new EarlyElection(member, node, driver) : null;
    this.#tickAdvance = advanceFirstElection && !preVote ? new ElectionTickAdvance(member, node) : null;
    this.#stallGuard = new StallGuard(member, driver);
    this.hangs = new HangMonitor(member, driver);
    this.#replicationGuard = new ReplicationGuard(member, driver);
  }

  /** Call it once the cluster has formed. */
  start(): void {
    this.#earlyElection?.start();
  }

  /** @param blockedIndex the entry that waits for the store, or null */
  tick(nowMs: number, blockedIndex: number | null): void {
    this.#tickAdvance?.tick(nowMs);
    this.#stallGuard.tick();
    this.hangs.tick(blockedIndex);
    this.#replicationGuard.tick();
  }

  onPresence(peer: bigint, presence: Presence): void {
    this.#earlyElection?.onPresence(peer, presence);
  }

  onUnreachable(peer: bigint): void {
    this.#replicationGuard.noteUnreachable(peer);
  }

  close(): void {
    this.#earlyElection?.close();
  }
}
