/**
 * The methods Members and Maintain, through which a caller who can reach one member reaches them all. Peer
 * calls carry the same messages.
 */
import { Status, type UnaryCall } from '@quorate/grpc-server';
import {
  type Init,
  MaintainRequest,
  MaintainResponse,
  MemberReport,
  MembersRequest,
  MembersResponse,
  services,
  MaintainRequest_Task as Task,
} from '@quorate/proto';
import { DomainError, type Done } from '../../errors.ts';
import type { ServedMember } from '../../member/views.ts';
import type { MemberInfo } from '../../membership/members.ts';
import { PeerError } from '../../transport/errors.ts';
import { toMessage } from '../cluster/cluster.ts';
import type { ResponseHeader } from '../header.ts';
import { fail, type Route, unaryRoute } from '../unary.ts';

const REPORT_CALL = 'member-report';
const MAINTAIN_CALL = 'member-maintain';
const REPORT_TIMEOUT_MS = 3_000;
/** A busy member reports without its metrics, so that it is not taken for one that is down. */
const METRICS_TIMEOUT_MS = 1_000;
/** The defragmentation of a large database takes minutes. */
const MAINTAIN_TIMEOUT_MS = 3_600_000;
const MAX_METRICS = 32;

/** What this member does when it is the one that is asked for. */
export interface OwnPart {
  status(): Pick<Init<MemberReport>, 'status' | 'build'>;
  /** All metrics, in Prometheus's text format. */
  metrics(): Promise<string>;
  defragment(done: Done): void;
}

export function otherMemberHandlers(member: ServedMember, header: ResponseHeader, own: OwnPart): Route[] {
  const { network } = member;

  async function ownMetrics(): Promise<string> {
    const { promise, resolve } = Promise.withResolvers<string>();
    const timer = member.env.setTimer(METRICS_TIMEOUT_MS, () => resolve(''));
    own.metrics().then(resolve, () => resolve(''));
    return promise.finally(() => timer.cancel());
  }

  async function ownReport({ metrics: names }: MembersRequest): Promise<Init<MemberReport>> {
    const lines = names.length === 0 ? [] : (await ownMetrics()).split('\n');
    if (member.ended) throw new DomainError('SERVER_STOPPED');
    const wanted = new Set(names);
    const metrics = lines.filter((line) => wanted.has(/^\w*/.exec(line)![0])).join('\n');
    return { isUp: true, ...own.status(), metrics, standsBack: member.standsBack };
  }

  async function reportOf({ id }: MemberInfo, request: MembersRequest): Promise<Init<MemberReport>> {
    if (id === member.memberId) return ownReport(request);
    try {
      return MemberReport.decode(
        await ask(id, REPORT_CALL, MembersRequest.encode(request), REPORT_TIMEOUT_MS),
      );
    } catch {
      return { isUp: false };
    }
  }

  async function members(request: MembersRequest): Promise<Uint8Array> {
    const reports = await Promise.all(
      member.members().map(async (info) => ({ ...(await reportOf(info, request)), member: toMessage(info) })),
    );
    return MembersResponse.encode({ header: header.encode(0), members: reports });
  }

  function maintainHere({ task, memberId }: MaintainRequest): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      const done: Done = (error) => (error === null ? resolve(new Uint8Array()) : reject(error));
      if (member.ended) done(new DomainError('SERVER_STOPPED'));
      else if (task === Task.DEFRAGMENT) own.defragment(done);
      else if (task === Task.LEAD) member.cluster.moveLeader(memberId, Number.POSITIVE_INFINITY, done);
      else done(new DomainError('UNKNOWN_METHOD'));
    });
  }

  async function maintain(request: MaintainRequest): Promise<Uint8Array> {
    if (!member.members().some(({ id }) => id === request.memberId))
      throw new DomainError('MEMBER_NOT_FOUND');
    // Only the leader can hand over the lead.
    const actor = request.task === Task.LEAD ? member.leader : request.memberId;
    if (actor === 0n) throw new DomainError('NO_LEADER');
    if (actor === member.memberId) await maintainHere(request);
    else
      await ask(actor, MAINTAIN_CALL, MaintainRequest.encode(request), MAINTAIN_TIMEOUT_MS).catch(
        throwForClient,
      );
    return MaintainResponse.encode({ header: header.encode(0) });
  }

  function ask(id: bigint, method: string, request: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    return new Promise((resolve, reject) =>
      network.call(id, method, request, timeoutMs, (error, response) =>
        response === null ? reject(error) : resolve(new Uint8Array(response)),
      ),
    );
  }

  function onAsked(method: string, answer: (request: Uint8Array) => Promise<Uint8Array>): void {
    network.onCall(method, (_from, request, done) => {
      Promise.try(answer, new Uint8Array(request)).then(
        (response) => done(null, response),
        (error: Error) => done(error, null),
      );
    });
  }

  onAsked(REPORT_CALL, async (bytes) => MemberReport.encode(await ownReport(MembersRequest.decode(bytes))));
  onAsked(MAINTAIN_CALL, (bytes) => maintainHere(MaintainRequest.decode(bytes)));

  const { Members, Maintain } = services['quoratepb.Quorate'];
  return [
    unaryRoute(member, Members, (request, call) => {
      if (request.metrics.length > MAX_METRICS || request.metrics.some(({ length }) => length > 200))
        call.fail(Status.INVALID_ARGUMENT, `name at most ${MAX_METRICS} metrics of at most 200 characters`);
      else replyWith(call, members(request));
    }),
    unaryRoute(member, Maintain, (request, call) => replyWith(call, maintain(request))),
  ];
}

/** A client knows the codes of the registry, and not those between members. */
function throwForClient(error: Error): never {
  const code = error instanceof PeerError ? error.code : null;
  // A member that is still starting does not know the method yet.
  if (code === 'PEER_UNREACHABLE' || code === 'PEER_TIMEOUT' || code === 'PEER_METHOD')
    throw new DomainError('TIMEOUT_DUE_TO_CONNECTION_LOST');
  throw error;
}

function replyWith(call: UnaryCall, response: Promise<Uint8Array>): void {
  response.then(
    (bytes) => call.reply(bytes),
    (error: Error) => fail(call, error),
  );
}
