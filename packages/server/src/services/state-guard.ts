/**
 * Refuses the calls that a member cannot serve in its present state.
 *
 * A learner serves only Status, Snapshot and serializable ranges (sem-168, sem-169). It may be far behind, so
 * every other call is refused, which makes load-balancing clients move on.
 *
 * A joining member serves only Status: its store may not even know yet that authentication is on. A stale one
 * serves no watches, which would begin in the past. The KV service refuses its serializable reads. A stranded
 * one refuses all that needs the cluster.
 *
 * A cluster that follows an etcd refuses all that a client could ask of etcd instead. The member list is
 * among that, because some clients replace their endpoints with it.
 */

import { type ErrorCode, MemberListRequest, MoveLogin, services } from '@quorate/proto';
import type { ServedMember } from '../member/views.ts';
import { decodeRangeRequest } from './kv/requests.ts';
import { failStream, IGNORE } from './streams.ts';
import { type Route, refuse } from './unary.ts';

const STATUS = services['etcdserverpb.Maintenance'].Status.path;
const SNAPSHOT = services['etcdserverpb.Maintenance'].Snapshot.path;
const WATCH = services['etcdserverpb.Watch'].Watch.path;
const RANGE = services['etcdserverpb.KV'].Range.path;
const MEMBER_LIST = services['etcdserverpb.Cluster'].MemberList.path;
/** What an operator asks of this very member. A login is not among them, since it needs a quorum. */
const LOCAL_PATH = /^\/grpc\.|\/(Snapshot|Hash|HashKV|Defragment)$/;
const AUTHENTICATE = services['etcdserverpb.Auth'].Authenticate.path;
const FOLLOWING_PATH = /^\/grpc\.|Maintenance\/|Quorate\/Move$/;

/** Wraps a route with these checks, made on each call because a member catches up and can be promoted. */
export function stateGuard(
  member: Pick<
    ServedMember,
    'isLearner' | 'isJoining' | 'isStale' | 'isStranded' | 'ended' | 'memberId' | 'isRemoved' | 'move'
  >,
  [path, handler]: Route,
): Route {
  if (path === STATUS) return [path, handler];
  const refusalOf = (request: Uint8Array | null): ErrorCode | null => {
    // A stopped member reports SERVER_STOPPED instead.
    if (member.ended) return null;
    // Only after this error does Go's client repeat writes as well as streams.
    if (member.move.isFollowing && !isForMove(path, request)) return 'MEMBER_JOINING';
    if (member.isStale && path === WATCH) return 'MEMBER_JOINING';
    if (member.isStranded && !isLocal(path, request)) return 'MEMBER_JOINING';
    if (!member.isLearner) return null;
    if (member.isJoining) return 'MEMBER_JOINING';
    const isServed = path === SNAPSHOT || (path === RANGE && request !== null && isSerializable(request));
    if (isServed) return null;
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

function isForMove(path: string, request: Uint8Array | null): boolean {
  if (path !== AUTHENTICATE || request === null) return FOLLOWING_PATH.test(path);
  try {
    return MoveLogin.decode(request).forMove;
  } catch {
    return false;
  }
}

function isLocal(path: string, request: Uint8Array | null): boolean {
  if (path !== MEMBER_LIST || request === null) return LOCAL_PATH.test(path);
  try {
    return !MemberListRequest.decode(request).linearizable;
  } catch {
    // Let the handler report the malformed request.
    return true;
  }
}

function isSerializable(bytes: Uint8Array): boolean {
  try {
    return decodeRangeRequest(bytes).serializable;
  } catch {
    // Let the handler report the malformed request.
    return true;
  }
}
