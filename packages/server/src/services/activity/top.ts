/**
 * The method Top. Each member counts only while a call asks it to, and the one that was called adds up their
 * results. Between members, the peer call `top` carries the same request and response.
 */
import type { UnaryCall } from '@quorate/grpc-server';
import type { Callback } from '@quorate/mvcc';
import { services, TopRequest, TopResponse } from '@quorate/proto';
import { type Owner, WorkQueue } from '@quorate/runtime';
import { DomainError } from '../../errors.ts';
import type { ServedMember } from '../../member/views.ts';
import { formatId } from '../../membership/ids.ts';
import { ownerOf } from '../auth/authorized-call.ts';
import type { ResponseHeader } from '../header.ts';
import { bounded, checkSeparator, separatorOf } from '../inspect/bounds.ts';
import { fail, refuse, type Service, unaryRoute } from '../unary.ts';
import type { WatchService } from '../watch/watch.ts';
import type { ObservedCalls } from './observed-calls.ts';
import { Recording } from './recording.ts';

const PEER_METHOD = 'top';
const MAX_DURATION_MS = 60_000;
/** How much longer than the measurement another member may take. */
const PEER_GRACE_MS = 2_000;
/** A row may be busy in the whole cluster without being among the busiest of any member. */
const MIN_PEER_LIMIT = 200;
/** What the rows of a recording take at most. */
const RECORDING_BYTES = 4 << 20;

const durationOf = ({ durationMs }: TopRequest): number => bounded(durationMs, 1_000, MAX_DURATION_MS);
const limitOf = ({ limit }: TopRequest): number => bounded(limit, 20);

export function createTopService(
  member: ServedMember,
  header: ResponseHeader,
  calls: ObservedCalls,
  watch: Pick<WatchService, 'openWatches'>,
): Service {
  const scans = new WorkQueue(member.env, 'scans');
  /** Each ends a running measurement early. */
  const running = new Set<(error: Error) => void>();

  /** @returns what ends it early */
  function record(request: TopRequest, owner: Owner, done: Callback<Recording>): (error: Error) => void {
    const held = member.memory.inspections.tryReserve(owner, RECORDING_BYTES);
    if (held === null) {
      done(new DomainError('TOO_MANY_REQUESTS'), null);
      return () => {};
    }
    const recording = new Recording(bounded(request.depth, 1), separatorOf(request));
    const stopObserving = calls.add(recording);
    const end = (error: Error | null): void => {
      if (!running.delete(end)) return;
      timer.cancel();
      stopObserving();
      const finish = (failure: Error | null): void => {
        held.release();
        done(failure, failure === null ? recording : null);
      };
      if (error !== null) finish(error);
      else scans.run(recording.finish(watch.openWatches()), finish);
    };
    const timer = member.env.setTimer(durationOf(request), () => end(null));
    running.add(end);
    return end;
  }

  function top(request: TopRequest, call: UnaryCall): void {
    const refusal = checkSeparator(request);
    if (refusal !== null) {
      refuse(call, refusal);
      return;
    }
    const others = member.members().filter(({ id }) => id !== member.memberId);
    const answers: TopResponse[] = [];
    const missingMembers: string[] = [];
    let own: Recording | null = null;
    let hasFailed = false;
    const maybeReply = (): void => {
      if (own === null || answers.length + missingMembers.length < others.length) return;
      for (const answer of answers) own.merge(answer);
      const facts = { header: header.encode(member.store.revision), durationMs: durationOf(request) };
      call.reply(
        TopResponse.encode({
          ...facts,
          ...own.report(limitOf(request)),
          missingMembers: missingMembers.sort(),
        }),
      );
    };
    const end = record(request, ownerOf(call), (error, recording) => {
      own = recording;
      hasFailed = error !== null;
      if (error !== null) fail(call, error);
      else maybeReply();
    });
    call.onCancel(() => end(new DomainError('REQUEST_CANCELED')));
    if (hasFailed) return;
    const question = TopRequest.encode({ ...request, limit: Math.max(MIN_PEER_LIMIT, limitOf(request)) });
    for (const { id, name } of others) {
      member.network.call(id, PEER_METHOD, question, durationOf(request) + PEER_GRACE_MS, (_error, bytes) => {
        const answer = bytes && decoded(TopResponse, bytes);
        if (answer === null) missingMembers.push(name || formatId(id));
        else answers.push(answer);
        maybeReply();
      });
    }
  }

  member.network.onCall(PEER_METHOD, (from, bytes, done) => {
    const request = decoded(TopRequest, bytes);
    if (request === null || checkSeparator(request) !== null || member.ended)
      return done(new Error('the calls cannot be counted'), null);
    record(request, formatId(from), (error, recording) =>
      done(error, recording && TopResponse.encode(recording.report(limitOf(request)))),
    );
  });

  return {
    handlers: [unaryRoute(member, services['quoratepb.Quorate'].Top, top)],
    close() {
      for (const end of running) end(new DomainError('SERVER_STOPPED'));
    },
  };
}

function decoded<Message>(codec: { decode(bytes: Uint8Array): Message }, bytes: Uint8Array): Message | null {
  try {
    return codec.decode(new Uint8Array(bytes));
  } catch {
    return null;
  }
}
