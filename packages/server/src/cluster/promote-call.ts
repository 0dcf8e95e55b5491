/** The call that forwards a promotion to the leader. Request: the id. Response: empty, or an error code. */
import { type ErrorCode, errorFacts } from '@quorate/proto';
import type { Done } from '../errors.ts';
import { DomainError } from '../errors.ts';
import { decodeId, encodeId } from '../membership/ids.ts';
import type { Network } from '../transport/network.ts';

const METHOD = 'member-promote';

/** Registers the leader's side of the call. */
export function onPromote(network: Network, promote: (id: bigint, done: Done) => void): void {
  network.onCall(METHOD, (_from, request, done) => {
    if (request.length !== 8) {
      done(new Error('a promotion names one member'), null);
      return;
    }
    promote(decodeId(request), (error) => {
      const code = error instanceof DomainError ? error.code : '';
      if (error !== null && code === '') done(error, null);
      else done(null, Buffer.from(code, 'utf8'));
    });
  });
}

/** @param done also gets `unanswered` if the callee is no longer the leader */
export function callPromote(
  network: Network,
  leader: bigint,
  id: bigint,
  timeoutMs: number,
  done: (answer: DomainError | null | 'unanswered') => void,
): void {
  network.call(leader, METHOD, encodeId(id), timeoutMs, (error, response) => {
    const code = response === null ? '' : Buffer.from(response).toString('utf8');
    if (error !== null || code === 'NOT_LEADER' || code === 'SERVER_STOPPED') done('unanswered');
    else done(isErrorCode(code) ? new DomainError(code) : null);
  });
}

function isErrorCode(text: string): text is ErrorCode {
  return Object.hasOwn(errorFacts, text);
}
