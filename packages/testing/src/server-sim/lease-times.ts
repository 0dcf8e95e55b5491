/**
 * Checks by the simulator's clock that no lease expires early, and that none outlives its TTL after healing.
 *
 * The history checker (`../checkers/lease.ts`) sees an expiry only when a watcher receives the deletes. This
 * check has the exact time of each.
 */
import type { HistoryRecorder } from '../checkers/recorder.ts';

/** Allows for the grace period after an election, clocks that run two percent slow, and the commit. */
const SLACK_NS = 2e9;

interface Promised {
  /** As granted. */
  readonly ttlNs: number;
  /** The earliest allowed expiry, given the responses to clients. */
  readonly untilNs: number;
  /** The latest possible time of the last renewal. */
  readonly renewedNs: number;
}

export class LeaseTimes {
  readonly #recorder: HistoryRecorder;
  /** When a leader started each lease's timer. A follower may have answered the grant long before. */
  readonly #grantsNs = new Map<bigint, number>();
  /** When each lease's expiry was first applied. */
  readonly #endsNs = new Map<bigint, number>();
  /** When the latest leader took over and restarted the lease timers. */
  #leadsNs = 0;

  constructor(recorder: HistoryRecorder) {
    this.#recorder = recorder;
  }

  leads(): void {
    this.#leadsNs = this.#recorder.nowNs();
  }

  granted(lease: bigint): void {
    this.#grantsNs.set(lease, this.#recorder.nowNs());
  }

  expired(lease: bigint): void {
    if (!this.#endsNs.has(lease)) this.#endsNs.set(lease, this.#recorder.nowNs());
  }

  /** @param wellNs when faults and renewals stopped @returns a description of the violation, or null */
  findViolation(wellNs: number): string | null {
    for (const [lease, { ttlNs, untilNs, renewedNs }] of this.#promises(wellNs)) {
      const endNs = this.#endsNs.get(lease);
      // Revoked.
      if (endNs === undefined) continue;
      if (endNs < untilNs) return `lease ${lease} ended ${ms(untilNs - endNs)} before its time`;
      const startNs = Math.max(renewedNs, this.#leadsNs, this.#grantsNs.get(lease) ?? 0);
      const dueNs = Math.max(wellNs, startNs + ttlNs) + SLACK_NS;
      if (endNs > dueNs) return `lease ${lease} lived ${ms(endNs - dueNs)} past its time`;
    }
    return null;
  }

  #promises(wellNs: number): Map<bigint, Promised> {
    const promises = new Map<bigint, Promised>();
    for (const { call, callNs, outcome, returnNs } of this.#recorder.history().calls) {
      if (call.kind !== 'lease-grant' && call.kind !== 'lease-keepalive') continue;
      const known = promises.get(call.lease) ?? { ttlNs: 0, untilNs: 0, renewedNs: 0 };
      const answer = outcome.kind === 'ok' ? outcome.answer : null;
      const toldSec = answer !== null && 'ttlSec' in answer ? answer.ttlSec : 0;
      promises.set(call.lease, {
        ttlNs: call.kind === 'lease-grant' ? call.ttlSec * 1e9 : known.ttlNs,
        untilNs: Math.max(known.untilNs, toldSec > 0 ? callNs + toldSec * 1e9 : 0),
        // An unanswered renewal may have been in flight until the cluster healed.
        renewedNs: Math.max(known.renewedNs, returnNs ?? wellNs),
      });
    }
    return promises;
  }
}

function ms(ns: number): string {
  return `${Math.ceil(ns / 1e6)} ms`;
}
