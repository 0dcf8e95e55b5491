/**
 * Whether some permissions cover the keys of all leases, as listing the leases requires.
 *
 * A verdict holds for one revision, since a thousand requests can arrive in one turn. Many leases take too
 * long for a turn, so `prepare` scans them in the background, and checks the keys that join a lease
 * meanwhile.
 */
import { type EventBatch, inBackground } from '@quorate/mvcc';
import type { Member } from '../member/member.ts';
import { read } from './access.ts';
import type { KeyRanges } from './key-ranges.ts';
import { scanLease } from './lease-scan.ts';

/** They take a few milliseconds. */
const LEASES_PER_SLICE = 256;

type CheckedMember = Pick<Member, 'store' | 'lessor' | 'env' | 'ended' | 'onApplied' | 'onStoreReplaced'>;

interface Scan {
  /** Those that are left; null before the first slice. */
  ids: bigint[] | null;
  isCovered: boolean;
  readonly waiting: (() => void)[];
}

export class AllLeasesCheck {
  readonly #member: CheckedMember;
  readonly #verdicts = new WeakMap<KeyRanges, { revision: number; isCovered: boolean }>();
  readonly #scans = new Map<KeyRanges, Scan>();

  constructor(member: CheckedMember) {
    this.#member = member;
    member.onApplied((batch) => this.#onApplied(batch));
    member.onStoreReplaced(() => {
      for (const scan of this.#scans.values()) scan.ids = null;
    });
  }

  /** With many leases, it is false unless `prepare` has called back at this revision. */
  covers(ranges: KeyRanges): boolean {
    if (!this.#isKnown(ranges) && !this.#needsScan(ranges))
      this.#remember(ranges, this.#allIn(ranges, this.#member.lessor.list()));
    return this.#isKnown(ranges) && this.#verdicts.get(ranges)!.isCovered;
  }

  /** Calls `done` when `covers` can tell, possibly at once, or when the member has ended. */
  prepare(ranges: KeyRanges, done: () => void): void {
    const running = this.#scans.get(ranges);
    if (running !== undefined) running.waiting.push(done);
    else if (!this.#needsScan(ranges)) done();
    else {
      const scan = { ids: null, isCovered: true, waiting: [done] };
      this.#scans.set(ranges, scan);
      this.#continue(ranges, scan);
    }
  }

  #continue(ranges: KeyRanges, scan: Scan): void {
    inBackground(this.#member.env, () => {
      const { ended, lessor } = this.#member;
      if (!ended) {
        scan.ids ??= [...lessor.list()];
        scan.isCovered &&= this.#allIn(ranges, scan.ids.splice(-LEASES_PER_SLICE));
        if (scan.isCovered && scan.ids.length > 0) return this.#continue(ranges, scan);
        this.#remember(ranges, scan.isCovered);
      }
      this.#scans.delete(ranges);
      for (const done of scan.waiting) done();
    });
  }

  #onApplied({ events }: EventBatch): void {
    if (this.#scans.size === 0) return;
    for (const [ranges, scan] of this.#scans) {
      scan.isCovered &&= events.every(
        ({ type, record }) => type === 'delete' || record.lease === 0n || ranges.covers(read(record.key)),
      );
    }
  }

  #needsScan(ranges: KeyRanges): boolean {
    return this.#member.lessor.count > LEASES_PER_SLICE && !this.#isKnown(ranges);
  }

  #isKnown(ranges: KeyRanges): boolean {
    return this.#verdicts.get(ranges)?.revision === this.#member.store.revision;
  }

  #allIn(ranges: KeyRanges, ids: readonly bigint[]): boolean {
    return ids.every((id) => scanLease(this.#member.store, ranges, id) !== null);
  }

  #remember(ranges: KeyRanges, isCovered: boolean): void {
    this.#verdicts.set(ranges, { revision: this.#member.store.revision, isCovered });
  }
}
