/** The member's callbacks as promises. All of them are bounded by the member's request timeout. */

import type { Operation } from '../apply/operations.ts';
import type { Outcome } from '../apply/results.ts';
import { DomainError } from '../errors.ts';
import type { ServedMember } from '../member/views.ts';
import type { Caller } from '../operation/access.ts';

export const NO_DEADLINE = Number.POSITIVE_INFINITY;

export function promised<T = void>(
  start: (done: (error: Error | null, result?: T | null) => void) => void,
): Promise<T> {
  return new Promise((resolve, reject) =>
    start((error, result) => (error === null ? resolve(result as T) : reject(error))),
  );
}

export function propose(
  member: ServedMember,
  operation: Operation,
  bytes: number,
  caller: Caller | null,
  peer = '',
): Promise<Outcome> {
  return promised((done) => member.propose(operation, bytes, NO_DEADLINE, done, caller, null, peer));
}

export function confirmRead(member: ServedMember): Promise<void> {
  return promised((done) => member.confirmRead(NO_DEADLINE, done));
}

/** The store may have been closed during any `await`. @throws DomainError SERVER_STOPPED */
export function storeOf(member: ServedMember): ServedMember['store'] {
  if (member.ended) throw new DomainError('SERVER_STOPPED');
  return member.store;
}
