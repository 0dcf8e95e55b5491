/** The Recipes service, which proposes a procedure. `../../apply/procedure.ts` runs it. */
import type { UnaryCall } from '@quorate/grpc-server';
import { MAX_CLAIMED_ITEMS, type RunRequest, RunResponse, services } from '@quorate/proto';
import type { ServedMember } from '../../member/views.ts';
import type { ResponseHeader } from '../header.ts';
import { fail, proposeFor, type Route, refuse, unaryRoute } from '../unary.ts';

export function recipeHandlers(member: ServedMember, header: ResponseHeader): Route[] {
  function run(request: RunRequest, call: UnaryCall, encodedBytes: number): void {
    if (request.key.length === 0) {
      refuse(call, 'EMPTY_KEY');
      return;
    }
    // A claim writes the prefix twice for each item, so it counts as the transaction that would do the same.
    const copies = 1 + 2 * Math.min(request.claim?.limit ?? 0, MAX_CLAIMED_ITEMS);
    proposeFor(member, call, { kind: 'procedure', request }, copies * encodedBytes, (error, outcome) => {
      if (error !== null) fail(call, error);
      else if (outcome?.kind !== 'procedure') throw new Error('a procedure gave another outcome');
      else call.reply(RunResponse.encode({ header: header.encode(outcome.revision), ...outcome.result }));
    });
  }

  return [unaryRoute(member, services['quoratepb.Recipes'].Run, run)];
}
