/**
 * Whether some permissions cover the keys of all leases, as listing the leases requires.
 *
 * A verdict holds for one revision, since a thousand requests can arrive in one turn. Many leases take too
 * long for a turn, so `prepare` scans them in the background, for one set of permissions at a time. A lease
 * that gains a foreign key meanwhile is scanned again.
 */

import type { EventBatch, Store } from '@quorate/mvcc';
import { WorkQueue } from '@quorate/runtime';
import type { Env } from '../env.ts';
import type { Lessor } from '../lease/lessor.ts';
import { read } from '../operation/access.ts';
import type { KeyRanges } from './key-ranges.ts';
import { scanLease } from './lease-scan.ts';

/** They take a few milliseconds. */
const LEASES_PER_SLICE = 256;

interface CheckedMember {
  readonly env: Env;
  readonly store: Store;
  readonly lessor: Lessor;
  readonly ended: boolean;
  onApplied(listener: (batch: EventBatch) => void): void;
}

interface Scan {
  readonly ranges: KeyRanges;
  /** At `revision`, all leases but these are known to be covered. */
  readonly ids: bigint[];
  revision: number;
}

export class AllLeasesCheck {
  readonly #member: CheckedMember;
  readonly #queue: WorkQueue;
  readonly #verdicts = new WeakMap<KeyRanges, { revision: number; isCovered: boolean }>();
  /** Oldest first. `#scan` is that of the first. */
  readonly #waiting = new Map<KeyRanges, (() => void)[]>();
  #scan: Scan | null = null;

  constructor(member: CheckedMember) {
    this.#member = member;
    this.#queue = new WorkQueue(member.env, 'checks');
    member.onApplied((batch) => this.#onApplied(batch));
  }

  /** With many leases, it is false unless `prepare` has called back at this revision. */
  covers(ranges: KeyRanges): boolean {
    if (!this.#isKnown(ranges) && !this.#needsScan(ranges))
      this.#remember(ranges, this.#allIn(ranges, [...this.#member.lessor.list()]));
    return this.#isKnown(ranges) && this.#verdicts.get(ranges)!.isCovered;
  }

  /** Calls `done` when `covers` can tell, possibly at once, or when the member has ended. */
  prepare(ranges: KeyRanges, done: () => void): void {
    const others = this.#waiting.get(ranges);
    if (others !== undefined) others.push(done);
    else if (!this.#needsScan(ranges)) done();
    else if (this.#waiting.set(ranges, [done]).size === 1) this.#schedule();
  }

  #schedule(): void {
    this.#queue.add(() => {
      const [ranges, waiting] = this.#waiting.entries().next().value!;
      const isDone = this.#member.ended || this.#scanSlice(ranges);
      if (isDone) {
        this.#scan = null;
        this.#waiting.delete(ranges);
      }
      if (this.#waiting.size > 0) this.#schedule();
      if (isDone) for (const done of waiting) done();
    });
  }

  /** @returns whether there is a verdict */
  #scanSlice(ranges: KeyRanges): boolean {
    const { lessor, store } = this.#member;
    // A snapshot skips the events of its revisions, so the scan starts again.
    if (this.#scan?.revision !== store.revision)
      this.#scan = { ranges, ids: [...lessor.list()], revision: store.revision };
    const { ids } = this.#scan;
    const isCovered = this.#allIn(ranges, ids.splice(-LEASES_PER_SLICE));
    if (isCovered && ids.length > 0) return false;
    this.#remember(ranges, isCovered);
    return true;
  }

  #onApplied({ events, revision }: EventBatch): void {
    const scan = this.#scan;
    if (scan === null || revision !== scan.revision + 1) return;
    scan.revision = revision;
    for (const { type, record } of events) {
      if (type !== 'delete' && record.lease !== 0n && !scan.ranges.covers(read(record.key)))
        scan.ids.push(record.lease);
    }
  }

  #needsScan(ranges: KeyRanges): boolean {
    return this.#member.lessor.count > LEASES_PER_SLICE && !this.#isKnown(ranges);
  }

  #isKnown(ranges: KeyRanges): boolean {
    return this.#verdicts.get(ranges)?.revision === this.#member.store.revision;
  }

  #allIn(ranges: KeyRanges, ids: readonly bigint[]): boolean {
    return ids.every((id) => scanLease(this.#member.store, ranges, id));
  }

  #remember(ranges: KeyRanges, isCovered: boolean): void {
    this.#verdicts.set(ranges, { revision: this.#member.store.revision, isCovered });
  }
}
