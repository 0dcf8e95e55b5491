/**
 * Costly reads begin through a queue, which spreads their starts over turns of the event loop.
 *
 * A long read yields by itself. But a thousand short ones that are confirmed together, as when clients list
 * again after an election, would hold the heartbeats back and cause the next election.
 */

import type { WorkQueue } from '@quorate/runtime';
import { type Cancellable, DomainError } from '../errors.ts';
import type { ServedMember } from '../member/views.ts';

export interface ReadContext {
  readonly member: Pick<ServedMember, 'store' | 'ended' | 'limits'>;
  readonly scans: WorkQueue;
  readonly call: Cancellable;
}

type Fail = (error: Error, result: null) => void;

/** Runs `read` when it is its turn, `unlessGone` by then. */
export function whenAdmitted(context: ReadContext, fail: Fail, read: () => void): void {
  context.scans.admit(() => unlessGone(context, fail, read), context.call.user);
}

/** Runs `read`, unless the caller has gone or the member has ended. */
export function unlessGone({ member, call }: ReadContext, fail: Fail, read: () => void): void {
  if (call.cancelled) fail(new DomainError('REQUEST_CANCELED'), null);
  else if (member.ended) fail(new DomainError('SERVER_STOPPED'), null);
  else read();
}
