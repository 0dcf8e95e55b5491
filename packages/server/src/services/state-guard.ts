/**
 * Refuses the calls that a member cannot serve in its present state. `auth/policy.ts` says for each method in
 * which states it is served.
 *
 * A learner serves only Status, Members, Snapshot and serializable ranges (sem-168, sem-169). It may be far
 * behind, so every other call is refused, which makes load-balancing clients move on.
 *
 * A joining member serves only Status: its store may not even know yet that authentication is on. A stale one
 * serves no watches, which would begin in the past. The KV service refuses its serializable reads. One that
 * is also cut off refuses all that needs the cluster.
 *
 * A cluster that follows an etcd refuses all that a client could ask of etcd instead, as far as
 * `../etcd-proxy/` has not passed it on. The member list is among that, because some clients replace their
 * endpoints with it.
 */

import type { ErrorCode } from '@quorate/proto';
import type { ServedMember } from '../member/views.ts';
import { holds, type MethodPolicy } from './auth/policy.ts';
import { failStream, IGNORE } from './streams.ts';
import { type Route, refuse } from './unary.ts';

/** Wraps a route with these checks, made on each call because a member catches up and can be promoted. */
export function stateGuard(
  member: Pick<
    ServedMember,
    'isLearner' | 'isJoining' | 'isStale' | 'isCutOff' | 'ended' | 'memberId' | 'isRemoved' | 'move'
  >,
  [path, handler]: Route,
  { servedWhile }: MethodPolicy,
): Route {
  const refusalOf = (request: Uint8Array | null): ErrorCode | null => {
    // A stopped member reports SERVER_STOPPED instead.
    if (member.ended) return null;
    // Only after this error does Go's client repeat writes as well as streams.
    if (member.move.isFollowing && !holds(servedWhile.following, request)) return 'MEMBER_JOINING';
    if (member.isStale && servedWhile.stale === false) return 'MEMBER_JOINING';
    if (member.isCutOff && !holds(servedWhile.cutOff, request)) return 'MEMBER_JOINING';
    if (!member.isLearner) return null;
    if (member.isJoining && !holds(servedWhile.joining, request)) return 'MEMBER_JOINING';
    if (holds(servedWhile.learner, request)) return null;
    // After a learner's error, Go's client repeats a unary call elsewhere, but ends a stream for good.
    return member.isRemoved(member.memberId) ? 'MEMBER_JOINING' : 'NOT_SUPPORTED_FOR_LEARNER';
  };
  if (handler.kind === 'unary') {
    const handle: typeof handler.handle = (bytes, call) => {
      const refusal = refusalOf(bytes);
      if (refusal === null) handler.handle(bytes, call);
      else refuse(call, refusal);
    };
    return [path, { kind: 'unary', handle }];
  }
  const open: typeof handler.open = (call) => {
    const refusal = refusalOf(null);
    if (refusal === null) return handler.open(call);
    failStream(call, refusal);
    return IGNORE;
  };
  return [path, { kind: 'stream', open }];
}
