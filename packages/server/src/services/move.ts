/** The method through which `ctl migrate` feeds and opens a cluster. `../apply/move.ts` has the rules. */
import { Status } from '@quorate/grpc-server';
import { MoveState_Phase, type MoveStep, services } from '@quorate/proto';
import type { ServedMember } from '../member/views.ts';
import { confirmReadFor } from './confirm-read.ts';
import type { ResponseHeader } from './header.ts';
import { fail, proposeFor, type Route, refuse, unaryRoute } from './unary.ts';

const { Move } = services['quoratepb.Quorate'];
const MAX_STEPS = 1_000;

/** Older members would not keep the addresses of a transition, and would refuse one that unseals. */
const needsLevel = ({ transition }: MoveStep): boolean =>
  transition?.phase === MoveState_Phase.CUTTING || (transition?.sourceUrls.length ?? 0) > 0;

export function moveHandlers(member: ServedMember, header: ResponseHeader): Route[] {
  const { store, lessor, auth, move } = member;

  function describe(listLeases: boolean): Uint8Array {
    const ids = listLeases ? lessor.list() : [];
    return Move.response.encode({
      header: header.encode(store.revision),
      state: move.state,
      compactRevision: store.compactRevision,
      authEnabled: auth.isEnabled,
      authRevision: auth.revision,
      leases: Array.from(ids, (id) => ({ id, ttl: lessor.view(id)!.grantedTtlSec })),
    });
  }

  return [
    unaryRoute(member, Move, ({ steps, listLeases }, call, encodedBytes) => {
      const answer = (error: Error | null): void =>
        error === null ? call.reply(describe(listLeases)) : fail(call, error);
      if (steps.length === 0) confirmReadFor(member, call, encodedBytes, answer);
      else if (!move.isFollowing) refuse(call, 'MOVE_OUT_OF_STEP');
      else if (steps.some(needsLevel) && !member.hasFeature('move-members')) refuse(call, 'NOT_CAPABLE');
      else if (steps.length > MAX_STEPS)
        call.fail(Status.INVALID_ARGUMENT, `a request has at most ${MAX_STEPS} steps`);
      else {
        let waiting = steps.length;
        let firstError: Error | null = null;
        const propose = (step: MoveStep): void =>
          proposeFor(
            member,
            call,
            { kind: 'move', step },
            Math.ceil(encodedBytes / steps.length),
            (error) => {
              firstError ??= error;
              if (--waiting === 0) answer(firstError);
            },
          );
        steps.forEach(propose);
      }
    }),
  ];
}
