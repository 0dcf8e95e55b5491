/** The Recipes service, which proposes a procedure. `../../apply/procedure.ts` runs it. */

import { MAX_QUEUE_BATCH } from '@quorate/client/internal';
import type { UnaryCall } from '@quorate/grpc-server';
import { type RunRequest, RunResponse, services } from '@quorate/proto';
import type { ServedMember } from '../../member/views.ts';
import type { ResponseHeader } from '../header.ts';
import { fail, proposeFor, type Route, refuse, unaryRoute } from '../unary.ts';

export function recipeHandlers(member: ServedMember, header: ResponseHeader): Route[] {
  function run(request: RunRequest, call: UnaryCall, encodedBytes: number): void {
    if (request.key.length === 0) {
      refuse(call, 'EMPTY_KEY');
      return;
    }
    // The prefix is in several keys of each item, so the call counts as a transaction of that size.
    const items = Math.min(request.claim?.limit ?? request.ack?.deliveries.length ?? 0, MAX_QUEUE_BATCH);
    const bytes = encodedBytes + 3 * items * request.key.length;
    proposeFor(member, call, { kind: 'procedure', request }, bytes, (error, outcome) => {
      if (error !== null) fail(call, error);
      else if (outcome?.kind !== 'procedure') throw new Error('a procedure gave another outcome');
      else call.reply(RunResponse.encode({ header: header.encode(outcome.revision), ...outcome.result }));
    });
  }

  return [unaryRoute(member, services['quoratepb.Recipes'].Run, run)];
}
