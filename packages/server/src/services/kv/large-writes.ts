/**
 * The log has one order, so a small call waits for all writes that were proposed before it. While several
 * users share the member, large writes therefore take turns in a small account before they are proposed.
 */
import type { UnaryCall } from '@quorate/grpc-server';
import { SMALL_BYTES } from '@quorate/runtime';
import type { Operation } from '../../apply/operations.ts';
import type { ProposalDone } from '../../consensus/proposals.ts';
import { DomainError } from '../../errors.ts';
import type { ServedMember } from '../../member/views.ts';
import { ownerOf } from '../auth/authorized-call.ts';
import { proposeFor } from '../unary.ts';
import { withOwnBytes } from './result-size.ts';

type Proposal = [
  member: ServedMember,
  call: UnaryCall,
  operation: Operation,
  encodedBytes: number,
  done: ProposalDone,
];

/** Works like `proposeFor`. */
export function proposeFairly(
  member: ServedMember,
  call: UnaryCall,
  operation: Operation,
  encodedBytes: number,
  done: ProposalDone,
): void {
  const isLarge = encodedBytes >= SMALL_BYTES && encodedBytes <= member.limits.maxRequestBytes;
  if (isLarge && member.env.scheduler?.isShared) proposeInTurn(member, call, operation, encodedBytes, done);
  else proposeFor(member, call, operation, encodedBytes, done);
}

function proposeInTurn(...[member, call, borrowed, encodedBytes, done]: Proposal): void {
  const { memory, env, limits } = member;
  const owner = ownerOf(call);
  const turn = memory.large_writes.open(owner);
  const waiting = memory.waiting_calls.open(owner);
  const untilMs = env.monotonicMs() + limits.requestTimeoutMs;
  let operation = borrowed;
  const end: ProposalDone = (error, outcome) => {
    turn.release();
    done(error, outcome);
  };
  const granted = (): void => {
    waiting.release();
    if (call.cancelled) end(new DomainError('REQUEST_CANCELED'), null);
    // Without a quorum, each write would otherwise wait for the timeouts of all before it.
    else if (env.monotonicMs() >= untilMs) end(new DomainError('REQUEST_TIMED_OUT'), null);
    else proposeFor(member, call, operation, encodedBytes, end);
  };
  // With the owner as its peer, a user gains nothing by more connections.
  if (turn.resizeOrWait(encodedBytes, { peer: owner, granted })) granted();
  else if (waiting.tryResize(encodedBytes)) operation = withOwnBytes(borrowed);
  else end(new DomainError('TOO_MANY_REQUESTS'), null);
}
