/**
 * Bounds what all locks and elections hold together while they wait: their requests, and the indexes of their
 * keys. Names can be long, and nested ones (`a`, `a/b`) each index the same keys.
 */
import { COPIES_OF_RECORDS } from '../../apply/range.ts';
import type { Member } from '../../member/member.ts';

/** A call or an index that holds no more is never refused, so ordinary locks work beside huge ones. */
const SMALL_BYTES = 8 * 1024;
/** A name is also part of a prefix and a key, and each of those is kept as text too. */
const COPIES_OF_NAME = 6;

export class QueueMemory {
  heldBytes = 0;
  readonly #member: Pick<Member, 'limits'>;

  constructor(member: Pick<Member, 'limits'>) {
    this.#member = member;
  }

  get maxBytes(): number {
    return this.#member.limits.maxCallBytes / COPIES_OF_RECORDS;
  }

  /** Whether a holder of `ownBytes`, which `heldBytes` includes, has to give them up. */
  isExceededBy(ownBytes: number): boolean {
    return ownBytes > SMALL_BYTES && this.heldBytes > this.maxBytes;
  }

  /** Counts a waiting call. @returns a function to call once at its end, or null if there is no room */
  admitCall(nameBytes: number, valueBytes: number): (() => void) | null {
    const bytes = COPIES_OF_NAME * nameBytes + valueBytes;
    const release = (): void => {
      this.heldBytes -= bytes;
    };
    this.heldBytes += bytes;
    if (!this.isExceededBy(bytes)) return release;
    release();
    return null;
  }
}
