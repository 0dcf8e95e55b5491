/**
 * Campaigns sooner than raft would, and gives up a lead that this member cannot use. The second is decided by
 * `assess` in `health.ts`. This class takes its samples and carries out its verdicts.
 */

import { NONE, type NodeId, type RawNode } from '@quorate/raft';
import { electionTicksOf } from '../config/member-config.ts';
import { formatId } from '../membership/ids.ts';
import type { Presence } from '../transport/network.ts';
import { callCatchUp } from './catch-up-call.ts';
import type { Driver } from './driver.ts';
import { EarlyElection } from './early-election.ts';
import { assess, HEALTHY, isHung, type Sample, type Verdict } from './health.ts';
import type { ConsensusHost } from './host.ts';
import { followersOf } from './successor.ts';

/** The log, the health checks and `Status` all use these words. */
export const LOG_HUNG = 'a write to the log has not returned';

const GIVING_WAY_CALL = 'giving-way';
const NO_DATA = new Uint8Array(0);
/** A leader is silent for this many election timeouts, so that the others elect even after a split vote. */
const SILENT_TIMEOUTS = 5;
/** After this many election timeouts, the links of a member that gave way may have been mended. */
const GIVEN_WAY_TIMEOUTS = 300;

export class LeaderWatch {
  readonly #member: ConsensusHost;
  readonly #driver: Driver;
  readonly #electionTicks: number;
  readonly #earlyElection: EarlyElection | null;
  #health = HEALTHY;
  /** The members to which messages were dropped since the last sample. */
  readonly #unreachable = new Set<NodeId>();
  /** The members that have answered a probe since the last sample. */
  readonly #caughtUp = new Set<NodeId>();
  readonly #gaveWayMs = new Map<NodeId, number>();

  constructor(member: ConsensusHost, node: RawNode, driver: Driver) {
    this.#member = member;
    this.#driver = driver;
    this.#electionTicks = electionTicksOf(member.config);
    this.#earlyElection = member.config.preVote ? new EarlyElection(member, node, driver) : null;
    member.network.onCall(GIVING_WAY_CALL, (from, _request, done) => {
      this.#gaveWayMs.set(from, member.env.monotonicMs());
      done(null, NO_DATA);
    });
  }

  get isLogHung(): boolean {
    return isHung(this.#health.log, this.#electionTicks);
  }

  /** How long the current write to the log, and the current wait for room in the store, have lasted. */
  get diskWaitMs(): { readonly log: number; readonly store: number } {
    const { heartbeatMs } = this.#member.config;
    return { log: this.#health.log.ticks * heartbeatMs, store: this.#health.store.ticks * heartbeatMs };
  }

  /** How long a follower has lacked committed entries without gaining any. Only a leader knows. */
  logWaitMs(id: NodeId): number {
    return (this.#health.followerLogs.get(id)?.ticks ?? 0) * this.#member.config.heartbeatMs;
  }

  /** Call it once the cluster has formed. */
  start(): void {
    this.#earlyElection?.start();
  }

  /** @param blockedIndex the entry that waits for the store, or null */
  tick(nowMs: number, blockedIndex: number | null): void {
    const sample = this.#takeSample(nowMs, blockedIndex);
    const { health, verdicts } = assess(this.#health, sample, this.#electionTicks);
    this.#health = health;
    for (const verdict of verdicts) {
      this.#report(verdict, blockedIndex);
      this.#act(verdict, sample);
    }
  }

  onPresence(peer: bigint, presence: Presence): void {
    this.#earlyElection?.onPresence(peer, presence);
  }

  onUnreachable(peer: bigint): void {
    this.#unreachable.add(peer);
  }

  close(): void {
    this.#earlyElection?.close();
  }

  #takeSample(nowMs: number, blockedIndex: number | null): Sample {
    const { isLeader, committedIndex, appliedIndex, store, term, network, config } = this.#member;
    const status = this.#driver.status();
    const sinceMs = nowMs - GIVEN_WAY_TIMEOUTS * config.electionMs;
    const followers = followersOf(status, network).map((follower) => ({
      ...follower,
      ...(this.#caughtUp.has(follower.id) && { hasLog: true, hasStore: true }),
      wasUnreachable: this.#unreachable.has(follower.id),
      hasGivenWay: (this.#gaveWayMs.get(follower.id) ?? sinceMs) > sinceMs,
    }));
    this.#caughtUp.clear();
    this.#unreachable.clear();
    const writer = this.#driver.takeLastForwarder();
    return {
      isLeader,
      hasAppliedTerm: store.appliedTerm === term,
      isTransferring: status.transferee !== NONE,
      lastIndex: status.lastIndex,
      committedIndex,
      appliedIndex,
      awaitedSync: this.#driver.awaitedSync,
      blockedIndex,
      writer: writer === NONE ? null : writer,
      followers,
    };
  }

  #report(verdict: Verdict, blockedIndex: number | null): void {
    const member = this.#member;
    if (verdict.action === 'hand-over') {
      const cause =
        verdict.fault === 'store-behind' ? 'the store does not keep up' : 'the disk does not answer';
      member.log('warn', `${cause}; handing over leadership`, { to: formatId(verdict.to) });
    } else if (verdict.fault === 'cut-off') {
      const result = verdict.action === 'warn' ? 'another leader would not help' : 'giving up leadership';
      member.log('warn', `entries do not reach the followers; ${result}`, {
        hint: 'heartbeats do, so check the MTU between the members',
      });
    } else if (verdict.fault === 'log-hung') member.log('warn', LOG_HUNG);
    else if (verdict.action === 'warn')
      member.log('warn', 'a flush of the store has not returned', { index: blockedIndex });
  }

  #act(verdict: Verdict, { followers }: Sample): void {
    const { network, config, limits } = this.#member;
    const voters = followers.filter(({ isVoter }) => isVoter);
    if (verdict.action === 'hand-over') this.#driver.transferLeadership(verdict.to);
    else if (verdict.action === 'probe') {
      for (const { id } of voters)
        callCatchUp(network, id, limits.electionTimeoutMs, (error) => {
          if (error === null) this.#caughtUp.add(id);
        });
    } else if (verdict.action === 'fall-silent') {
      for (const { id } of voters) network.call(id, GIVING_WAY_CALL, NO_DATA, config.electionMs, () => {});
      this.#driver.fallSilent(SILENT_TIMEOUTS * this.#electionTicks);
    }
  }
}
