/** What every unary method shares: decoding, the checks in `guard.ts` and error reporting. */

import type { Handler, UnaryCall, UnaryHandler } from '@quorate/grpc-server';
import type { Codec, ErrorCode } from '@quorate/proto';
import { type Reservation, SMALL_BYTES } from '@quorate/runtime';
import type { Operation } from '../apply/operations.ts';
import type { Outcome } from '../apply/results.ts';
import type { ProposalDone } from '../consensus/proposals.ts';
import { DomainError } from '../errors.ts';
import type { ServedMember } from '../member/views.ts';
import { callerOf, ownerOf } from './auth/authorized-call.ts';
import { statusOfCode, statusOfError } from './error-map.ts';
import { checkCall } from './guard.ts';

/** One entry of the handler table. */
export type Route = readonly [path: string, handler: Handler];

/** A service with long-lived calls. */
export interface Service {
  readonly handlers: readonly Route[];
  /** Ends long-lived streams with SERVER_STOPPED and refuses new ones. */
  close(): void;
}

/** Fails the call with the status of `error`. */
export function fail(call: UnaryCall, error: Error): void {
  const { status, message } = statusOfError(error);
  call.fail(status, message);
}

/** Fails the call with a code from the error registry. */
export function refuse(call: UnaryCall, code: ErrorCode): void {
  const { status, message } = statusOfCode(code);
  call.fail(status, message);
}

/** See `UnaryCall.replyParts`, which not every transport has. */
export function replyParts(call: UnaryCall, parts: readonly Uint8Array[], onSent?: () => void): void {
  if (call.replyParts === undefined) call.reply(Buffer.concat(parts));
  else call.replyParts(parts, onSent);
}

/** Ends a cancelled call, which the transport counts as running until then. Returns whether it did. */
export function endIfAbandoned(call: UnaryCall): boolean {
  if (call.cancelled) refuse(call, 'REQUEST_CANCELED');
  return call.cancelled;
}

/**
 * @param decode throws for malformed bytes
 * @param run must end the call exactly once, now or later
 */
export function unaryMethod<Request>(
  member: Pick<ServedMember, 'leader' | 'ended'>,
  decode: (bytes: Uint8Array) => Request,
  run: (request: Request, call: UnaryCall, encodedBytes: number) => void,
): UnaryHandler {
  return {
    kind: 'unary',
    handle(bytes, call) {
      let request: Request;
      try {
        request = decode(bytes);
      } catch (error) {
        fail(call, error as Error);
        return;
      }
      const refusal = checkCall(call, member);
      if (refusal !== null) refuse(call, refusal);
      else run(request, call, bytes.length);
    },
  };
}

/** A route for `unaryMethod` with the generated decoder. The request is copied, so `run` may keep it. */
export function unaryRoute<Request>(
  member: Pick<ServedMember, 'leader' | 'ended'>,
  { path, request }: { readonly path: string; readonly request: Codec<Request> },
  run: (request: Request, call: UnaryCall, encodedBytes: number) => void,
): Route {
  return [path, unaryMethod(member, (bytes) => request.decode(new Uint8Array(bytes)), run)];
}

/** Proposes an operation on behalf of a call, with its deadline and its authenticated user. */
export function proposeFor(
  member: Pick<ServedMember, 'propose' | 'memory' | 'limits'>,
  call: UnaryCall,
  operation: Operation,
  encodedBytes: number,
  done: (error: Error | null, outcome: Outcome | null) => void,
): void {
  // The member refuses a request that is too large with an error of its own.
  const isCounted = encodedBytes >= SMALL_BYTES && encodedBytes <= member.limits.maxRequestBytes;
  const held = isCounted ? member.memory.proposals.tryReserve(ownerOf(call), encodedBytes) : undefined;
  if (held === null) done(new DomainError('TOO_MANY_REQUESTS'), null);
  else {
    const onEnd = held === undefined ? done : releasing(held, done);
    member.propose(operation, encodedBytes, call.deadlineMs, onEnd, callerOf(call), call);
  }
}

function releasing(held: Reservation, done: ProposalDone): ProposalDone {
  return (error, outcome) => {
    held.release();
    done(error, outcome);
  };
}
