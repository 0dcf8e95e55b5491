import type { CallContext } from '@quorate/grpc-server';
import { CALL_BYTES } from '../config/memory.ts';
import { DomainError, type Done } from '../errors.ts';
import type { ServedMember } from '../member/views.ts';
import { ownerOf } from './auth/authorized-call.ts';

/**
 * Like `Member.confirmRead`, but counts a large request until it is confirmed or times out, even if its
 * caller has gone. Without a quorum, clients that try again early would otherwise pile up all that they send.
 */
export function confirmReadFor(
  member: Pick<ServedMember, 'confirmRead' | 'memory'>,
  call: Pick<CallContext, 'deadlineMs' | 'peer'>,
  requestBytes: number,
  done: Done,
): void {
  if (requestBytes < CALL_BYTES) member.confirmRead(call.deadlineMs, done);
  else confirmLarge(member, call, requestBytes, done);
}

function confirmLarge(...[member, call, requestBytes, done]: Parameters<typeof confirmReadFor>): void {
  const held = member.memory.waiting_calls.tryReserve(ownerOf(call), requestBytes);
  if (held === null) done(new DomainError('TOO_MANY_REQUESTS'));
  else {
    member.confirmRead(call.deadlineMs, (error) => {
      held.release();
      done(error);
    });
  }
}
