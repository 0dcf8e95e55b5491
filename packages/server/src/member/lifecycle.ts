/**
 * The phases of a member, and the three ways it ends: a graceful stop, a fatal error, or its removal.
 *
 *     starting ──▶ serving ──▶ stopping ──▶ ended
 *         └───────────┴───────────────────────▲      fatal error or removal
 *
 *     starting   the log is being replayed
 *     stopping   new requests are refused, pending ones finish, a leader transfers leadership
 *     ended      nothing more is written or answered; network, WAL, store and data folder are closed
 */

import type { Proposals } from '../consensus/proposals.ts';
import { DomainError, type Done } from '../errors.ts';
import { remedyFor } from '../failures/remedy.ts';
import { StateDivergedError } from '../integrity/state-monitor.ts';
import { MemberRemovedError } from '../membership/members.ts';
import type { MemberResources } from './resources.ts';
import type { ServedMember } from './views.ts';

type Phase = 'starting' | 'serving' | 'stopping' | 'ended';

/** Gives a removed member time to answer the request that removed it. */
const REMOVED_DELAY_MS = 1_000;
/** Election timeouts that a removed leader waits for a successor. */
const REMOVED_LEADER_ROUNDS = 3;
/** Election timeouts that a removed member stays while few voters know of that. */
const UNSETTLED_ROUNDS = 10;
/** How long a graceful stop waits for pending proposals. */
const DRAIN_TIMEOUT_MS = 3000;

export class MemberLifecycle {
  readonly leaving: Promise<void>;
  readonly halted: Promise<void>;
  readonly stopped: Promise<Error | null>;
  readonly #member: ServedMember;
  readonly #proposals: Proposals;
  readonly #resources: MemberResources;
  readonly #halt: () => void;
  #phase: Phase = 'starting';
  #isLeaving = false;
  #stopping: Promise<void> | null = null;
  #onServing: (() => void) | null = null;
  #onDrained: (() => void) | null = null;
  #resolveLeaving = (): void => {};
  #resolveHalted = (): void => {};
  #resolveStopped: Done = () => {};

  /** @param halt stops all of the member's activity; called once, before `resources` are closed */
  constructor(member: ServedMember, proposals: Proposals, resources: MemberResources, halt: () => void) {
    this.#member = member;
    this.#proposals = proposals;
    this.#resources = resources;
    this.#halt = halt;
    this.leaving = new Promise((resolve) => {
      this.#resolveLeaving = resolve;
    });
    this.halted = new Promise((resolve) => {
      this.#resolveHalted = resolve;
    });
    this.stopped = new Promise((resolve) => {
      this.#resolveStopped = resolve;
    });
  }

  get phase(): Phase {
    return this.#phase;
  }

  get isServing(): boolean {
    return this.phase === 'serving';
  }

  get isClosing(): boolean {
    return this.#phase === 'stopping' || this.#phase === 'ended';
  }

  /** Runs `begin`. Resolves when `serve` is called, and rejects if the member ends first. */
  start(begin: () => void): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#onServing = resolve;
      void this.stopped.then((error) => reject(error ?? new DomainError('SERVER_STOPPED')));
      begin();
    });
  }

  serve(): void {
    this.#phase = 'serving';
    this.#onServing?.();
  }

  /** A member that knows of its removal may have to stay for its vote, but is of no use to clients. */
  sendClientsAway(): void {
    this.#resolveLeaving();
  }

  /**
   * A voter has reported this member's removal. If that voter is lost, the others may still need its vote.
   * @param isSettled enough have reported it to rule that out
   */
  dismiss(isSettled: boolean): void {
    const { env, limits } = this.#member;
    this.sendClientsAway();
    if (isSettled) this.leave();
    else {
      const timer = env.setTimer(UNSETTLED_ROUNDS * limits.electionTimeoutMs, () => this.leave());
      void this.halted.then(() => timer.cancel());
    }
  }

  /** Ends a member that was removed from the cluster. */
  leave(): void {
    if (this.#isLeaving) return;
    this.#isLeaving = true;
    this.sendClientsAway();
    const member = this.#member;
    const leave = (roundsLeft: number): void => {
      if (member.isLeader && roundsLeft > 0) {
        member.env.setTimer(member.limits.electionTimeoutMs, () => leave(roundsLeft - 1));
        return;
      }
      const error = new MemberRemovedError();
      if (this.#phase !== 'ended') member.log('error', error.message);
      void this.#end(error);
    };
    member.env.setTimer(REMOVED_DELAY_MS, () => leave(REMOVED_LEADER_ROUNDS));
  }

  /** Stops gracefully. Idempotent. @param waiting number of pending requests, for the log line */
  stop(waiting: number): Promise<void> {
    this.#stopping ??= this.#stop(waiting);
    return this.#stopping;
  }

  /** Ends at once. This is safe at any point, because every acknowledged write is in a quorum's WALs. */
  abort(error: Error): void {
    if (this.#phase === 'ended') return;
    this.#member.log('fatal', 'the member cannot go on', { error, ...remedyFor(error), stack: error.stack });
    void this.#end(error);
    // The error may have interrupted a change in memory, which a last flush would make permanent. But a state
    // that differs is evidence, and keeps the member out after a restart (docs/decisions/0008-state-hash.md).
    if (!(error instanceof StateDivergedError)) this.#resources.state.store.fail(error);
  }

  /** Lets a graceful stop continue if the last proposal has finished. */
  checkDrained(): void {
    if (this.#proposals.size === 0) this.#onDrained?.();
  }

  async #stop(waiting: number): Promise<void> {
    if (this.#phase === 'ended') return void (await this.stopped);
    const member = this.#member;
    this.#phase = 'stopping';
    member.log('info', 'stopping', { waiting });
    await this.#drain();
    // Transferring leadership spares the other members an election timeout (sem-173).
    if (member.isLeader && !member.ended) await new Promise<void>((done) => member.cluster.handOver(done));
    await this.#end(null);
  }

  #drain(): Promise<void> {
    if (this.#proposals.size === 0) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = this.#member.env.setTimer(DRAIN_TIMEOUT_MS, resolve);
      this.#onDrained = () => {
        timer.cancel();
        resolve();
      };
    });
  }

  async #end(error: Error | null): Promise<void> {
    if (this.#phase === 'ended') return void (await this.stopped);
    this.#phase = 'ended';
    this.#halt();
    this.#resolveHalted();
    this.checkDrained();
    const { reserve, network, wal, state, folder } = this.#resources;
    let failure = error;
    for (const resource of [reserve, network, wal, state.store]) {
      try {
        await resource.close();
      } catch (cause) {
        failure ??= cause as Error;
        if (cause !== error) this.#member.log('error', 'closing failed', { error: cause });
      }
    }
    folder.release();
    this.#member.log('info', 'stopped');
    this.#resolveStopped(failure);
  }
}
