/**
 * The checks behind `/health`, `/livez` and `/readyz`. They run inside the member and bypass authentication.
 *
 * Live means that local data is readable, so a restart would not help. Ready also needs a leader and a
 * quorum, and that the member has published its name and client URLs: etcd serves nothing before that.
 */

import { AlarmType, enumName } from '@quorate/proto';
import { LOG_HUNG } from '../consensus/leader-watch.ts';
import { confirmPublished } from '../member/joined.ts';
import type { ServedMember } from '../member/views.ts';
import { statusOfError } from '../services/error-map.ts';

const FIRST_KEY = Uint8Array.of(0);

/** Calls back with the reason for failure, or null if healthy. */
export type HealthCheck = (done: (reason: string | null) => void) => void;

export interface HealthQuery {
  /** Names of alarms to ignore. */
  readonly exclude: readonly string[];
  /** Whether a local read is enough. */
  readonly serializable: boolean;
}

export class Health {
  readonly checks: Readonly<Record<'livez' | 'readyz', ReadonlyMap<string, HealthCheck>>>;
  readonly #member: ServedMember;
  readonly #hasStalledThread: () => boolean;

  /** @param hasStalledThread whether a connection thread leaves its clients without answers */
  constructor(member: ServedMember, hasStalledThread = () => false) {
    this.#member = member;
    this.#hasStalledThread = hasStalledThread;
    const isCorrupt = () => member.alarms().some(({ alarm }) => alarm === AlarmType.CORRUPT);
    this.checks = {
      livez: new Map<string, HealthCheck>([['serializable_read', (done) => this.#readLocal(done)]]),
      readyz: new Map<string, HealthCheck>([
        ['data_corruption', (done) => done(isCorrupt() ? 'alarm activated: CORRUPT' : null)],
        ['serializable_read', (done) => this.#readSerializable(done)],
        ['linearizable_read', (done) => this.#readLinearizable(done)],
        ['non_learner', (done) => done(member.isLearner ? 'not supported for learner' : null)],
      ]),
    };
  }

  /** `/health`: checks alarms, then the leader, then a read. Calls back like a `HealthCheck`. */
  overall(query: HealthQuery, done: (reason: string | null) => void): void {
    const alarm = this.#member
      .alarms()
      .find((each) => !query.exclude.includes(enumName(AlarmType, each.alarm) ?? ''));
    if (alarm !== undefined) {
      done(`ALARM ${enumName(AlarmType, alarm.alarm) ?? 'UNKNOWN'}`);
      return;
    }
    if (!query.serializable && this.#member.leader === 0n) {
      done('RAFT NO LEADER');
      return;
    }
    const read = query.serializable ? this.#readSerializable : this.#readLinearizable;
    read.call(this, (error) => done(error === null ? null : `RANGE ERROR:${error}`));
  }

  /** Runs checks concurrently and reports their results in the order given. */
  run(
    checks: ReadonlyMap<string, HealthCheck>,
    done: (results: ReadonlyMap<string, string | null>) => void,
  ): void {
    const results = new Map<string, string | null>([...checks.keys()].map((name) => [name, null]));
    let waiting = checks.size;
    if (waiting === 0) done(results);
    for (const [name, check] of checks) {
      check((reason) => {
        results.set(name, reason);
        waiting--;
        if (waiting === 0) done(results);
      });
    }
  }

  #readLocal(done: (reason: string | null) => void): void {
    if (this.#member.ended) {
      done('etcdserver: server stopped');
      return;
    }
    try {
      this.#member.store.get(FIRST_KEY);
      done(null);
    } catch (error) {
      done(statusOfError(error as Error).message);
    }
  }

  /**
   * A joining member refuses this, but is live: a restart would only delay it. A stale one passes, since some
   * liveness probes use `/health?serializable=true`.
   */
  #readSerializable(done: (reason: string | null) => void): void {
    if (this.#member.isJoining) done('the member is still joining the cluster');
    else this.#readLocal(done);
  }

  /** A stalled thread fails no liveness probe: it may recover, and otherwise the member ends by itself. */
  #readLinearizable(done: (reason: string | null) => void): void {
    if (this.#member.move.isFollowing) {
      done('the cluster follows an etcd, and serves no clients yet');
      return;
    }
    if (this.#hasStalledThread()) {
      done('a connection thread does not respond');
      return;
    }
    // The read may succeed, but whoever trusts this check to restart another member would lose the quorum.
    if (this.#member.isLogHung) {
      done(LOG_HUNG);
      return;
    }
    const { env, limits } = this.#member;
    confirmPublished(this.#member, env.monotonicMs() + limits.requestTimeoutMs, (error) => {
      if (error === null) this.#readLocal(done);
      else done(statusOfError(error).message);
    });
  }
}
