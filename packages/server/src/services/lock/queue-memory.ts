/**
 * Bounds what all locks and elections hold together while they wait: their requests, and the indexes of their
 * keys. Names can be long, and nested ones (`a`, `a/b`) each index the same keys.
 */

import { COPIES_OF_RECORDS } from '../../apply/range.ts';
import type { ServedMember } from '../../member/views.ts';

/** A call or an index that holds no more is never refused, so ordinary locks work beside huge ones. */
const SMALL_BYTES = 8 * 1024;
/** A name is also part of a prefix and a key, and each of those is kept as text too. */
const COPIES_OF_NAME = 6;

export class QueueMemory {
  indexBytes = 0;
  /** Apart from the indexes, or long names could push the waiters of other locks out. */
  #callBytes = 0;
  readonly #member: Pick<ServedMember, 'limits'>;

  constructor(member: Pick<ServedMember, 'limits'>) {
    this.#member = member;
  }

  /** For the indexes. The calls have half as much again. */
  get maxBytes(): number {
    return this.#member.limits.maxCallBytes / COPIES_OF_RECORDS;
  }

  /** Whether an index of `ownBytes`, which `indexBytes` includes, has to give them up. */
  isExceededBy(ownBytes: number): boolean {
    return ownBytes > SMALL_BYTES && this.indexBytes > this.maxBytes;
  }

  /** Counts a waiting call. @returns a function to call once at its end, or null if there is no room */
  admitCall(nameBytes: number, valueBytes: number): (() => void) | null {
    const bytes = COPIES_OF_NAME * nameBytes + valueBytes;
    if (bytes > SMALL_BYTES && this.#callBytes >= this.maxBytes / 2) return null;
    this.#callBytes += bytes;
    return () => {
      this.#callBytes -= bytes;
    };
  }
}
