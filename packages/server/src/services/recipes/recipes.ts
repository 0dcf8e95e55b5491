/** The Recipes service, which proposes a procedure. `../../apply/procedure.ts` runs it. */

import type { UnaryCall } from '@quorate/grpc-server';
import { decideRate, isValidRateRequest } from '@quorate/procedures';
import { type Admission, type RunRequest, RunResponse, services } from '@quorate/proto';
import { operationOfProcedure } from '../../apply/procedure.ts';
import { procedureOf } from '../../apply/procedure-table.ts';
import type { ServedMember } from '../../member/views.ts';
import { recheck } from '../auth/authorized-call.ts';
import type { ResponseHeader } from '../header.ts';
import { fail, proposeFor, type Route, refuse, unaryMethod } from '../unary.ts';

export function recipeHandlers(member: ServedMember, header: ResponseHeader): Route[] {
  function run(request: RunRequest, call: UnaryCall, encodedBytes: number): void {
    if (request.key.length === 0) refuse(call, 'EMPTY_KEY');
    else if (request.claim ?? request.ack)
      call.reply(
        RunResponse.encode({ header: header.encode(member.store.revision), refusal: 'needs a newer client' }),
      );
    else if (refusalOf(request) === null) propose(request, call, encodedBytes);
    else refuseRate(request, call, encodedBytes);
  }

  /** The answer by this member's state, if the request is for a rate limit that admits none of its calls. */
  function refusalOf({ key, admit, rate = admit }: RunRequest): Admission | null {
    if (rate === undefined || rate.count <= 0n || !isValidRateRequest(rate)) return null;
    const { admission, buckets } = decideRate(member.store.get(key) ?? undefined, rate, member.clock.nowMs());
    return buckets === null ? admission : null;
  }

  /** A refusal is only a read, so a flood of calls beyond their limit never reaches the log. */
  function refuseRate(request: RunRequest, call: UnaryCall, encodedBytes: number): void {
    member.confirmRead(call.deadlineMs, (error) => {
      const denial = error === null ? recheck(call) : null;
      const admission = error === null ? refusalOf(request) : null;
      if (error !== null) fail(call, error);
      else if (denial !== null) refuse(call, denial);
      else if (admission === null) propose(request, call, encodedBytes);
      else call.reply(RunResponse.encode({ header: header.encode(member.store.revision), admission }));
    });
  }

  function propose(request: RunRequest, call: UnaryCall, encodedBytes: number): void {
    raiseTtl(request, member.limits.minLeaseTtlSec);
    const [row, asked] = procedureOf(request);
    const bytes = encodedBytes + (row.repeats?.(asked) ?? 0) * request.key.length;
    proposeFor(member, call, operationOfProcedure(request), bytes, (error, outcome) => {
      if (error !== null) fail(call, error);
      else if (outcome?.kind !== 'procedure') throw new Error('a procedure gave another outcome');
      else call.reply(RunResponse.encode({ header: header.encode(outcome.revision), ...outcome.result }));
    });
  }

  const { path, request } = services['quoratepb.Recipes'].Run;
  // The request outlives the transport's buffer, and a copy from Node's pool costs no allocation of its own.
  return [[path, unaryMethod(member, (bytes) => request.decode(Buffer.from(bytes)), run)]];
}

/** A shorter lease could end during an election (sem-084). */
function raiseTtl(request: RunRequest, minTtlSec: number): void {
  const { put, grant, queue = request.queue3 } = request;
  const granting = put ?? grant ?? (queue?.take?.lease === 0n ? queue.take : undefined);
  if (granting !== undefined && granting.ttlSec < minTtlSec)
    Object.assign(granting, { ttlSec: BigInt(minTtlSec) });
}
