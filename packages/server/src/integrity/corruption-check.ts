/**
 * etcd's corruption checks, which compare HashKV across members (sem-187, sem-188).
 *
 *   initial      before raft starts, at this member's revision; a mismatch aborts the start
 *   periodic     by the leader every `corrupt-check-time`, at its revision
 *   compaction   by the leader every `compact-hash-check-time`, once for each compact revision
 *
 * Hashes are comparable only at the same revision and compact revision. A mismatch raises CORRUPT for the
 * members that `outliers.ts` picks, which blocks writes until an operator clears it. These checks find
 * histories that differ although each is intact; `state-monitor.ts` finds members that apply entries
 * differently.
 */

import type { CorruptionCheckOptions } from '../config/member-config.ts';
import type { ActingHost } from '../consensus/host.ts';
import type { Done } from '../errors.ts';
import { formatId } from '../membership/ids.ts';
import { fetchHashes, type HashAnswer, hashAt, type KeysHash, onHashCall } from './hash-call.ts';
import { findOutliers } from './outliers.ts';

const NO_CORRUPTION_CHECKS: CorruptionCheckOptions = { initial: false, periodMs: 0, compactPeriodMs: 0 };

/** This member's data differ from those of others at the same revision. */
export class InconsistentDataError extends Error {
  override readonly name = 'InconsistentDataError';
  readonly code = 'DATA_INCONSISTENT';
  constructor(memberId: bigint) {
    super(`${formatId(memberId)} found data inconsistency with peers`);
  }
}

const CALL_TIMEOUT_MS = 30_000;
/** How long the initial check waits for connections, and then for answers. */
const INITIAL_CONNECT_MS = 2_000;
const INITIAL_TIMEOUT_MS = 5_000;
/** How long it waits for the other peers, once half are connected. */
const STRAGGLERS_MS = 200;
const POLL_MS = 50;

export class CorruptionCheck {
  readonly #member: ActingHost;
  readonly #options: CorruptionCheckOptions;
  #nextMs = Number.POSITIVE_INFINITY;
  #nextCompactMs = Number.POSITIVE_INFINITY;
  #running = false;
  /** Newest compact revision at which all members were found equal. */
  #checkedCompaction = -1;

  constructor(member: ActingHost) {
    this.#member = member;
    this.#options = member.config.corruptionChecks ?? NO_CORRUPTION_CHECKS;
    const { network, store, env } = member;
    onHashCall(network, store, (done) => member.confirmRead(env.monotonicMs() + CALL_TIMEOUT_MS, done));
  }

  /**
   * Runs the initial check. Peers that are unreachable, behind or compacted further are skipped.
   * @param done gets InconsistentDataError on a mismatch
   */
  initial(done: Done): void {
    const { store, memberId, network } = this.#member;
    const others = this.#others();
    if (!this.#options.initial || store.appliedIndex === 0 || others.length === 0) {
      done(null);
      return;
    }
    this.#whenConnected(others, () => {
      hashAt(store, 0, (own) => {
        if (typeof own === 'string') {
          done(null);
          return;
        }
        const how = { catchUp: false, timeoutMs: INITIAL_TIMEOUT_MS };
        fetchHashes(network, others, own.revision, how, (answers) => {
          const differs = [...answers].some(([id, theirs]) => this.#differs(id, own, theirs));
          done(differs ? new InconsistentDataError(memberId) : null);
        });
      });
    });
  }

  /** Call when this member gains or loses leadership. */
  reset(): void {
    const nowMs = this.#member.env.monotonicMs();
    const after = (periodMs: number) => (periodMs > 0 ? nowMs + periodMs : Number.POSITIVE_INFINITY);
    this.#nextMs = after(this.#options.periodMs);
    this.#nextCompactMs = after(this.#options.compactPeriodMs);
  }

  tick(nowMs: number): void {
    if (!this.#member.isLeader || this.#running || this.#member.ended) return;
    if (nowMs >= this.#nextMs) {
      this.#nextMs = nowMs + this.#options.periodMs;
      this.#compare(0, () => {});
    } else if (nowMs >= this.#nextCompactMs) {
      this.#nextCompactMs = nowMs + this.#options.compactPeriodMs;
      const { compactRevision } = this.#member.store;
      if (compactRevision <= Math.max(0, this.#checkedCompaction)) return;
      this.#compare(compactRevision, (complete) => {
        if (complete) this.#checkedCompaction = compactRevision;
      });
    }
  }

  /** @param done whether all members answered with comparable hashes */
  #compare(revision: number, done: (complete: boolean) => void): void {
    const { store, network, memberId } = this.#member;
    this.#running = true;
    const end = (complete: boolean): void => {
      this.#running = false;
      if (!this.#member.ended) done(complete);
    };
    hashAt(store, revision, (own) => {
      if (typeof own === 'string' || this.#member.ended) {
        end(false);
        return;
      }
      // Name the revision explicitly, because writes continue during the check.
      const at = revision > 0 ? revision : own.revision;
      const others = this.#others();
      const how = { catchUp: true, timeoutMs: CALL_TIMEOUT_MS };
      fetchHashes(network, others, at, how, (answers) => {
        const comparable = new Map([[memberId, own.hash]]);
        for (const [id, theirs] of answers) {
          if (typeof theirs !== 'string' && theirs.compactRevision === own.compactRevision)
            comparable.set(id, theirs.hash);
        }
        if (this.#member.isLeader && !this.#member.ended) this.#evaluate(comparable, others.length + 1, at);
        end(comparable.size === others.length + 1);
      });
    });
  }

  #evaluate(hashes: ReadonlyMap<bigint, number>, memberCount: number, revision: number): void {
    for (const id of findOutliers(hashes, memberCount)) {
      this.#member.env.log.log('error', 'members differ in their keys', { revision, member: formatId(id) });
      this.#member.raiseCorruptAlarm(id);
    }
  }

  #differs(id: bigint, own: KeysHash, theirs: HashAnswer): boolean {
    const { log } = this.#member.env;
    if (typeof theirs === 'string') {
      log.log('warn', 'a member says nothing about the data of this one', {
        member: formatId(id),
        why: theirs,
      });
      return false;
    }
    if (theirs.compactRevision !== own.compactRevision || theirs.hash === own.hash) return false;
    log.log('error', 'found different hash values from remote peer', {
      member: formatId(id),
      revision: own.revision,
    });
    return true;
  }

  #others(): readonly bigint[] {
    const ids = this.#member.members().map(({ id }) => id);
    return ids.filter((id) => id !== this.#member.memberId);
  }

  /** Waits until all of `ids` are connected, but not for long if this member may be needed for a quorum. */
  #whenConnected(ids: readonly bigint[], then: () => void): void {
    const { env, network } = this.#member;
    let untilMs = env.monotonicMs() + INITIAL_CONNECT_MS;
    const poll = (): void => {
      if (this.#member.ended) return;
      const connected = ids.filter((id) => network.connectedSince(id) !== null).length;
      if (2 * connected >= ids.length) untilMs = Math.min(untilMs, env.monotonicMs() + STRAGGLERS_MS);
      if (connected === ids.length || env.monotonicMs() >= untilMs) then();
      else env.setTimer(POLL_MS, poll);
    };
    poll();
  }
}
