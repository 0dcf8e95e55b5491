/**
 * The Cluster service. The member list is local unless a linearizable one is requested (sem-170). A change
 * responds with the list after it has been applied here. Headers carry no revision (sem-003).
 */

import { ValueError } from '@quorate/go-compat/flags';
import type { UnaryCall } from '@quorate/grpc-server';
import {
  type Member,
  type MemberAddRequest,
  MemberAddResponse,
  type MemberListRequest,
  MemberListResponse,
  services,
} from '@quorate/proto';
import { parseUrl } from '../../config/urls.ts';
import type { ServedMember } from '../../member/views.ts';
import type { MemberInfo } from '../../membership/members.ts';
import type { ResponseHeader } from '../header.ts';
import { fail, type Route, refuse, unaryRoute } from '../unary.ts';

const NO_REVISION = 0;

export function clusterHandlers(member: ServedMember, header: ResponseHeader): Route[] {
  const Cluster = services['etcdserverpb.Cluster'];
  const answer = () => ({
    header: header.encode(NO_REVISION),
    members: member.members().toSorted(byId).map(toMessage),
  });
  /** Replies with the member list once the change has been applied. */
  const replyWithList =
    (call: UnaryCall, response: Pick<typeof MemberListResponse, 'encode'>) => (error: Error | null) =>
      error === null ? call.reply(response.encode(answer())) : fail(call, error);

  function list({ linearizable }: MemberListRequest, call: UnaryCall): void {
    const reply = replyWithList(call, MemberListResponse);
    if (linearizable) member.confirmRead(call.deadlineMs, reply);
    else reply(null);
  }

  function add({ peerURLs, isLearner }: MemberAddRequest, call: UnaryCall): void {
    const urls = peerUrlsOf(peerURLs);
    if (urls === null) {
      refuse(call, 'MEMBER_BAD_URLS');
      return;
    }
    member.cluster.add(urls, isLearner, call.deadlineMs, (error, id) => {
      if (error !== null) {
        fail(call, error);
        return;
      }
      const added = { id, name: '', peerUrls: urls, clientUrls: [], isLearner };
      call.reply(MemberAddResponse.encode({ ...answer(), member: toMessage(added) }));
    });
  }

  return [
    unaryRoute(member, Cluster.MemberList, list),
    unaryRoute(member, Cluster.MemberAdd, add),
    unaryRoute(member, Cluster.MemberRemove, ({ ID }, call) =>
      member.cluster.remove(ID, call.deadlineMs, replyWithList(call, Cluster.MemberRemove.response)),
    ),
    // Like etcd, this does not validate the URLs (sem-171).
    unaryRoute(member, Cluster.MemberUpdate, ({ ID, peerURLs }, call) =>
      member.cluster.update(
        ID,
        [...peerURLs],
        call.deadlineMs,
        replyWithList(call, Cluster.MemberUpdate.response),
      ),
    ),
    unaryRoute(member, Cluster.MemberPromote, ({ ID }, call) =>
      member.cluster.promote(ID, call.deadlineMs, replyWithList(call, Cluster.MemberPromote.response)),
    ),
  ];
}

/** Sorts the URLs as etcd does. Returns null if there are none or one is invalid (sem-161). */
function peerUrlsOf(urls: readonly string[]): readonly string[] | null {
  if (urls.length === 0) return null;
  try {
    return urls.map((url) => parseUrl(url).text).toSorted();
  } catch (error) {
    if (error instanceof ValueError) return null;
    throw error;
  }
}

export function toMessage(info: MemberInfo): Member {
  return {
    ID: info.id,
    name: info.name,
    peerURLs: [...info.peerUrls],
    clientURLs: [...info.clientUrls],
    isLearner: info.isLearner,
  };
}

function byId(a: MemberInfo, b: MemberInfo): number {
  return a.id < b.id ? -1 : a.id > b.id ? 1 : 0;
}
