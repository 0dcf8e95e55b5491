/**
 * Administrative requests: add, remove, update and promote members, transfer leadership, downgrade.
 *
 * Checks that depend on this member's view, such as connectivity, happen here before anything is proposed
 * (`quorum-rules.ts`). Deterministic checks happen when the entry is applied (`Members.check`). Every `done`
 * is called exactly once: after the change is applied here, or with the error.
 */

import { errorFacts } from '@quorate/proto';
import { decodeConfChange, type Entry, NONE } from '@quorate/raft';
import { callCatchUp, onCatchUp } from '../consensus/catch-up-call.ts';
import type { Recheck } from '../consensus/config-changes.ts';
import type { Driver } from '../consensus/driver.ts';
import type { ActingHost } from '../consensus/host.ts';
import type { LeaderWatch } from '../consensus/leader-watch.ts';
import { chooseSuccessor, followersOf } from '../consensus/successor.ts';
import type { Timer } from '../env.ts';
import type { Done } from '../errors.ts';
import { DomainError } from '../errors.ts';
import { type MembershipChange, strictChangeOf } from '../membership/change.ts';
import { downgradeTargetOf, majorMinor } from '../membership/cluster-version.ts';
import { formatId, memberIdOf } from '../membership/ids.ts';
import type { Members } from '../membership/members.ts';
import { callPromote, onPromote } from './promote-call.ts';
import {
  HEALTH_INTERVAL_MS,
  type QuorumView,
  type Refusal,
  refuseAdd,
  refuseChange,
  refusePromote,
  refuseRemove,
} from './quorum-rules.ts';
import { callRefusal, onRefusal } from './refusal-call.ts';

/** A learner can be promoted once it has this fraction of the leader's log (sem-167). */
const LEARNER_READY_RATIO = 0.9;
/** Delay before a promotion is forwarded again. */
const FORWARD_RETRY_MS = 100;

interface LeaderTransfer {
  readonly to: bigint;
  readonly timer: Timer;
  readonly done: Done;
}

export class ClusterAdmin {
  readonly #member: ActingHost;
  readonly #members: Members;
  readonly #driver: Driver;
  readonly #watch: Pick<LeaderWatch, 'logWaitMs'>;
  readonly #transfers = new Set<LeaderTransfer>();
  #promotions = 0;
  readonly #promotionFailures = new Map<string, number>();

  constructor(member: ActingHost, members: Members, driver: Driver, watch: Pick<LeaderWatch, 'logWaitMs'>) {
    this.#member = member;
    this.#members = members;
    this.#driver = driver;
    this.#watch = watch;
    onPromote(member.network, (id, done) => this.#promoteCounted(id, Number.POSITIVE_INFINITY, done));
    onCatchUp(member.network, (done) =>
      member.confirmRead(member.env.monotonicMs() + member.limits.electionTimeoutMs, (error) =>
        error === null ? member.whenLogged(done) : done(error),
      ),
    );
    onRefusal(member.network, ({ data, term, code }) =>
      driver.confChangeRefused(data, term, new DomainError(code)),
    );
    member.onLeaderChange((leader) => {
      for (const transfer of [...this.#transfers])
        if (leader === transfer.to) this.#endTransfer(transfer, null);
    });
  }

  /** @param done gets the new member's id */
  add(
    peerUrls: readonly string[],
    isLearner: boolean,
    deadlineMs: number,
    done: (error: Error | null, id: bigint) => void,
  ): void {
    const { env, config } = this.#member;
    const refusal = config.strictReconfigCheck ? refuseAdd(this.#view(), isLearner) : null;
    if (this.#refused('add', refusal, (error) => done(error, 0n))) return;
    // As in etcd, the timestamp makes the id unique and the cluster token is left out.
    const id = memberIdOf(peerUrls, '', Math.floor(env.wallMs() / 1000));
    const { maxLearners } = config;
    this.#propose({ kind: 'add', id, peerUrls, isLearner, maxLearners }, deadlineMs, (error) =>
      done(error, id),
    );
  }

  /** Whether `id` was a member once. */
  isRemoved(id: bigint): boolean {
    return this.#members.isRemoved(id);
  }

  remove(id: bigint, deadlineMs: number, done: Done): void {
    // Raft reserves id 0, so a configuration change cannot carry it.
    if (id === 0n) {
      done(new DomainError('MEMBER_NOT_FOUND'));
      return;
    }
    const view = this.#view();
    const voters = view.members.filter(({ isLearner }) => !isLearner);
    const last = voters.length === 1 && voters[0]!.id === id;
    // Removing the last voter is refused even with the strict check turned off.
    const refusal = last || this.#member.config.strictReconfigCheck ? refuseRemove(view, id) : null;
    if (this.#refused('remove', refusal, done)) return;
    this.#propose({ kind: 'remove', id }, deadlineMs, done);
  }

  update(id: bigint, peerUrls: readonly string[], deadlineMs: number, done: Done): void {
    this.#member.proposeInternal({ kind: 'member-update', memberId: id, peerUrls }, deadlineMs, done);
  }

  /** Makes a learner that has caught up a voter. Forwarded to the leader, which decides (sem-167). */
  promote(id: bigint, deadlineMs: number, done: Done): void {
    const { env, limits } = this.#member;
    this.#forward(id, Math.min(deadlineMs, env.monotonicMs() + limits.requestTimeoutMs), (error) => {
      if (error === null) this.#awaitPromoted(id, deadlineMs, () => done(null));
      else done(error);
    });
  }

  /**
   * Tools turn to the new voter next, and it refuses them until it has applied its promotion. The promotion
   * stands even if the wait fails, so the wait is short and leaves time for the answer.
   */
  #awaitPromoted(id: bigint, deadlineMs: number, done: () => void): void {
    const { env, limits, memberId, network } = this.#member;
    const timeoutMs = Math.min(limits.electionTimeoutMs, (deadlineMs - env.monotonicMs()) / 2);
    if (id === memberId || timeoutMs <= 0) done();
    else callCatchUp(network, id, timeoutMs, done);
  }

  /** Transfers leadership. Only the leader accepts this (sem-172). */
  moveLeader(to: bigint, deadlineMs: number, done: Done): void {
    const { leader, memberId } = this.#member;
    const target = this.#members.get(to);
    if (leader !== memberId) done(new DomainError('NOT_LEADER'));
    else if (target === null || target.isLearner) done(new DomainError('BAD_LEADER_TRANSFEREE'));
    else if (to === memberId) done(null);
    else this.#startTransfer(to, deadlineMs, done);
  }

  #startTransfer(to: bigint, deadlineMs: number, done: Done): void {
    const { env, limits } = this.#member;
    const result = this.#driver.transferLeadership(to);
    if (!result.accepted) {
      done(new DomainError(result.reason === 'no-leader' ? 'NO_LEADER' : 'BAD_LEADER_TRANSFEREE'));
      return;
    }
    // Raft abandons a transfer after an election timeout without reporting it.
    const timeoutMs = Math.max(0, Math.min(limits.requestTimeoutMs, deadlineMs - env.monotonicMs()));
    const timer = env.setTimer(timeoutMs, () =>
      this.#endTransfer(transfer, new DomainError('TIMEOUT_LEADER_TRANSFER')),
    );
    const transfer: LeaderTransfer = { to, timer, done };
    this.#transfers.add(transfer);
  }

  /** @param target `X.Y` or `X.Y.Z` @param done gets the cluster version (sem-194, sem-195) */
  downgrade(
    action: 'validate' | 'enable' | 'cancel',
    target: string,
    deadlineMs: number,
    done: (error: Error | null, clusterVersion: string) => void,
  ): void {
    const members = this.#members;
    const answer = (error: Error | null): void =>
      done(error, error === null ? majorMinor(members.clusterVersion ?? '') : '');
    // The decision needs the current cluster version, not a stale local one.
    this.#member.confirmRead(deadlineMs, (error) => {
      const version = action === 'cancel' ? null : downgradeTargetOf(target, members.clusterVersion);
      const inProgress = members.downgradeTarget !== null;
      if (error !== null) answer(error);
      else if (version instanceof DomainError) answer(version);
      else if (action !== 'cancel' && inProgress) answer(new DomainError('DOWNGRADE_IN_PROCESS'));
      // Since etcd 3.6, cancelling succeeds even if there is nothing to cancel (sem-195).
      else if (action === 'validate' || (action === 'cancel' && !inProgress)) answer(null);
      else this.#member.proposeInternal({ kind: 'downgrade', target: version }, deadlineMs, answer);
    });
  }

  /**
   * Transfers leadership before a shutdown.
   * @param done called within an election timeout, whether or not the transfer succeeded
   */
  handOver(done: () => void): void {
    const { network, env, limits } = this.#member;
    const successor = chooseSuccessor(followersOf(this.#driver.status(), network), 'any');
    if (successor === null) {
      done();
      return;
    }
    this.#member.log('info', 'handing leadership over', { to: formatId(successor) });
    this.moveLeader(successor, env.monotonicMs() + limits.electionTimeoutMs, () => done());
  }

  /** Promotions that this member decided as leader. Failures are counted by error text. */
  get promotions(): { readonly successes: number; readonly failures: ReadonlyMap<string, number> } {
    return { successes: this.#promotions, failures: this.#promotionFailures };
  }

  close(): void {
    for (const transfer of [...this.#transfers])
      this.#endTransfer(transfer, new DomainError('SERVER_STOPPED'));
  }

  #endTransfer(transfer: LeaderTransfer, error: Error | null): void {
    if (!this.#transfers.delete(transfer)) return;
    transfer.timer.cancel();
    transfer.done(error);
  }

  /** Forwards a promotion to the leader, since only it knows the learner's progress. */
  #forward(id: bigint, deadlineMs: number, done: Done): void {
    const { env, memberId, network, leader, ended } = this.#member;
    const leftMs = deadlineMs - env.monotonicMs();
    const retry = (then: Done = done) =>
      env.setTimer(Math.min(FORWARD_RETRY_MS, leftMs), () => this.#forward(id, deadlineMs, then));
    if (ended) done(new DomainError('SERVER_STOPPED'));
    else if (leader === memberId) this.#promoteCounted(id, deadlineMs, done);
    else if (leftMs <= 0) done(new DomainError(leader === NONE ? 'NO_LEADER' : 'REQUEST_TIMED_OUT'));
    else if (leader === NONE) retry();
    else {
      callPromote(network, leader, id, leftMs, (answer) => {
        // The outcome is unknown, but promoting twice is harmless.
        if (answer === 'unanswered') retry((error) => done(afterUnanswered(error)));
        else if (answer !== null) done(answer);
        // Catch up so that the caller sees the promotion here. It has succeeded even if this read fails.
        else this.#member.confirmRead(deadlineMs, () => done(null));
      });
    }
  }

  /** As in etcd, only the leader counts promotions. */
  #promoteCounted(id: bigint, deadlineMs: number, done: Done): void {
    this.#promoteAsLeader(id, deadlineMs, (error) => {
      if (error === null) this.#promotions++;
      else if (!(error instanceof DomainError && error.code === 'NOT_LEADER')) {
        const failures = this.#promotionFailures;
        const reason = error instanceof DomainError ? errorFacts[error.code].message : error.message;
        failures.set(reason, (failures.get(reason) ?? 0) + 1);
      }
      done(error);
    });
  }

  #promoteAsLeader(id: bigint, deadlineMs: number, done: Done): void {
    const status = this.#driver.status();
    const progress = status.progress.find((peer) => peer.id === id);
    if (status.role !== 'leader' || progress === undefined) {
      done(new DomainError(status.role === 'leader' ? 'MEMBER_NOT_FOUND' : 'NOT_LEADER'));
      return;
    }
    // Promoting a voter is refused when the entry is applied.
    if (this.#members.get(id)?.isLearner) {
      const ownMatch = status.progress.find((peer) => peer.id === status.id)?.match ?? status.lastIndex;
      // The others may have committed far more than this member's disk holds.
      const wantedIndex = Math.max(ownMatch, status.hardState.commit);
      if (progress.match < wantedIndex * LEARNER_READY_RATIO || !progress.recentlyActive) {
        done(new DomainError('LEARNER_NOT_READY'));
        return;
      }
      const refusal = this.#member.config.strictReconfigCheck ? refusePromote(this.#view()) : null;
      if (this.#refused('promote', refusal, done)) return;
    }
    this.#propose({ kind: 'promote', id }, deadlineMs, done);
  }

  /**
   * The leader's own check of a change that another member has let pass. That one may not have applied the
   * previous change yet. New connections count here, since that member has judged their age.
   */
  admitsForwarded({ data }: Entry, from: bigint): boolean {
    const change = strictChangeOf(decodeConfChange(data));
    if (change === null) return true;
    const check = (): Refusal | null => {
      const view = this.#view();
      return refuseChange({ ...view, stablyConnected: view.connected }, change);
    };
    const refusal = check();
    if (refusal === null) return true;
    this.#logRefusal(change.kind, refusal);
    const { env, limits, network, term } = this.#member;
    // The follower may have applied more than this member. Then it is not told, and its next copy passes.
    this.#member.confirmRead(env.monotonicMs() + limits.electionTimeoutMs, (error) => {
      const code = error === null ? check()?.code : undefined;
      if (code !== undefined) callRefusal(network, from, { term, code, data }, limits.electionTimeoutMs);
    });
    return false;
  }

  #refused(what: string, refusal: Refusal | null, done: Done): boolean {
    if (refusal === null) return false;
    this.#logRefusal(what, refusal);
    done(new DomainError(refusal.code));
    return true;
  }

  #logRefusal(change: string, { reason }: Refusal): void {
    const stuck = this.#members.list().filter(({ id, isLearner }) => !isLearner && this.#isStuck(id));
    this.#member.env.log.log('warn', 'refused a change of members that could cost the quorum', {
      change,
      reason,
      ...(stuck.length > 0 && { 'stuck-logs': stuck.map(({ id }) => formatId(id)) }),
    });
  }

  #propose(change: MembershipChange, deadlineMs: number, done: Done): void {
    const recheck = this.#member.config.strictReconfigCheck ? this.#recheck(change) : null;
    this.#member.proposeConfChange(change, deadlineMs, done, recheck);
  }

  /** If the change is safe only with the former leader, that has to answer first. */
  #recheck(change: MembershipChange): Recheck {
    const { network, limits } = this.#member;
    const signsOfLife = new Map<bigint, 'awaited' | 'alive' | 'silent'>();
    const signOf = (peer: bigint) => {
      if (!signsOfLife.has(peer)) {
        signsOfLife.set(peer, 'awaited');
        callCatchUp(network, peer, limits.electionTimeoutMs, (error) => {
          signsOfLife.set(peer, error === null ? 'alive' : 'silent');
          this.#driver.scheduleTurn();
        });
      }
      const sign = signsOfLife.get(peer);
      // It holds for this attempt only.
      if (sign === 'alive') signsOfLife.delete(peer);
      return sign;
    };
    return (formerLeader) => {
      const view = this.#view();
      let refusal = refuseChange(view, change);
      // A member that is removed is subtracted already.
      if (refusal === null && formerLeader !== change.id) {
        const stablyConnected = (peer: bigint) => peer !== formerLeader && view.stablyConnected(peer);
        const withoutIt = refuseChange({ ...view, stablyConnected }, change);
        const sign = withoutIt === null ? null : signOf(formerLeader);
        if (sign === 'awaited') return 'undecided';
        if (sign === 'silent') refusal = withoutIt;
      }
      if (refusal === null) return null;
      this.#logRefusal(change.kind, refusal);
      return new DomainError(refusal.code);
    };
  }

  /** A member whose log hangs still answers heartbeats, and so does one that waits for a snapshot. */
  #isStuck(id: bigint): boolean {
    return this.#watch.logWaitMs(id) >= HEALTH_INTERVAL_MS;
  }

  #view(): QuorumView {
    const { env, network, memberId } = this.#member;
    const nowMs = env.monotonicMs();
    return {
      members: this.#members.list(),
      self: memberId,
      connected: (id) => network.connectedSince(id) !== null,
      stablyConnected: (id) => {
        const sinceMs = network.connectedSince(id);
        return sinceMs !== null && nowMs - sinceMs >= HEALTH_INTERVAL_MS;
      },
      isStuck: (id) => this.#isStuck(id),
    };
  }
}

/**
 * The attempt that got no answer may have promoted the learner, so no error may say that nothing happened.
 */
function afterUnanswered(error: Error | null): Error | null {
  const code = error instanceof DomainError ? error.code : null;
  if (code === 'MEMBER_NOT_LEARNER') return null;
  return code === 'NO_LEADER' ? new DomainError('REQUEST_TIMED_OUT') : error;
}
