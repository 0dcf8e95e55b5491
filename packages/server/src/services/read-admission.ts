/**
 * Bounds the memory of large requests that wait for `confirmRead`.
 *
 * Each keeps its request until it is confirmed or times out, even if its caller has gone. Without a quorum,
 * clients that give up early and try again would otherwise pile up all they send in seven seconds.
 */

import { DomainError, type Done } from '../errors.ts';
import type { ServedMember } from '../member/views.ts';

/** For smaller ones, the transport's limit on the number of calls is enough. */
const MIN_COUNTED_BYTES = 1_024;
const MAX_WAITING_BYTES = 256 * 1024 * 1024;

export class ReadAdmission {
  readonly #member: Pick<ServedMember, 'confirmRead'>;
  readonly #maxBytes: number;
  #waitingBytes = 0;

  constructor(member: Pick<ServedMember, 'confirmRead' | 'limits'>) {
    this.#member = member;
    // The same share of the memory as for proposals.
    this.#maxBytes = Math.min(MAX_WAITING_BYTES, member.limits.maxCallBytes / 4);
  }

  /** Like `Member.confirmRead`, but fails with TOO_MANY_REQUESTS while too many bytes wait. */
  confirm(deadlineMs: number, requestBytes: number, done: Done): void {
    if (requestBytes < MIN_COUNTED_BYTES) this.#member.confirmRead(deadlineMs, done);
    else if (this.#waitingBytes >= this.#maxBytes) done(new DomainError('TOO_MANY_REQUESTS'));
    else this.#confirmCounted(deadlineMs, requestBytes, done);
  }

  #confirmCounted(deadlineMs: number, requestBytes: number, done: Done): void {
    this.#waitingBytes += requestBytes;
    this.#member.confirmRead(deadlineMs, (error) => {
      this.#waitingBytes -= requestBytes;
      done(error);
    });
  }
}
