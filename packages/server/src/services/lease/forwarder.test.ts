import { SimEnv } from '@quorate/testing';
import { expect, test } from 'vitest';
import { type LeaseView, RETRY_LATER } from '../../lease/lessor.ts';
import { PeerError } from '../../transport/errors.ts';
import type { CallHandler } from '../../transport/network.ts';
import { type ForwarderMember, LeaseForwarder } from './forwarder.ts';
import { type CalledMember, serveLeaderCalls } from './leader-calls.ts';

/** A follower that applies a lease's revocation while the leader's answer to a renewal is on its way. */
function renewAcrossRevocation(leaderAnswers: bigint[]): number[] {
  let exists = true;
  const call: ForwarderMember['network']['call'] = (_to, _method, _request, _timeoutMs, done) => {
    const response = Buffer.alloc(8);
    response.writeBigInt64BE(leaderAnswers.shift()!);
    exists = false;
    done(null, response);
  };
  return renewAtFollower(call, () => exists);
}

function atFollower(call: ForwarderMember['network']['call'], exists = () => true) {
  const env = new SimEnv(1, 0);
  const follower = {
    env,
    memberId: 1n,
    leader: 2n,
    term: 3,
    ended: false,
    limits: { requestTimeoutMs: 7_000 },
    lessor: { primary: false, exists },
    network: { onCall() {}, call },
    onLeaderChange() {},
  } as unknown as ForwarderMember;
  return { env, forwarder: new LeaseForwarder(follower) };
}

function renewAtFollower(call: ForwarderMember['network']['call'], exists = () => true): number[] {
  const { env, forwarder } = atFollower(call, exists);
  const answers: number[] = [];
  forwarder.renew(
    7n,
    () => false,
    (error, ttlSec) => {
      expect(error).toBeNull();
      answers.push(ttlSec);
    },
  );
  env.advance(1_000);
  return answers;
}

test('a renewal at the leader times out while its expired lease cannot be revoked', () => {
  const env = new SimEnv(1, 0);
  const leader = {
    env,
    leader: 1n,
    limits: { requestTimeoutMs: 7_000 },
    lessor: {
      primary: true,
      postponeExpiry() {},
      renew: (_id: bigint, done: (error: null, ttlSec: number) => void) => done(null, RETRY_LATER),
    },
    confirmRead: (_deadlineMs: number, done: (error: null) => void) => done(null),
    network: { onCall() {} },
    onLeaderChange() {},
  } as unknown as ForwarderMember;
  const errors: unknown[] = [];
  new LeaseForwarder(leader).renew(
    7n,
    () => false,
    (error) => errors.push(error),
  );
  env.advance(7_000);
  expect(errors).toMatchObject([{ code: 'REQUEST_TIMED_OUT' }]);
});

test('case-54 a renewal that a revocation has overtaken answers 0', () => {
  expect(renewAcrossRevocation([60n, 0n])).toEqual([0]);
});

test('a lease that was granted again is renewed, though the follower has applied only the revocation', () => {
  expect(renewAcrossRevocation([60n, 60n])).toEqual([60]);
});

test('a leader that does not serve yet is asked again', () => {
  const calls: string[] = [];
  const answers = renewAtFollower((_to, method, request, _timeoutMs, done) => {
    calls.push(`${method} ${Buffer.from(request).toString('hex')}`);
    if (calls.length > 1) done(null, Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 60));
    else done(new PeerError('PEER_METHOD', 'no such method'), null);
  });
  expect(answers).toEqual([60]);
  expect(calls).toEqual(Array(2).fill('lease-renew-in-term 00000000000000030000000000000007'));
});

test.each([
  { refusal: null, later: [] },
  { refusal: new Error('the leader lags'), later: Array(3).fill('lease-times-to-live-in-term') },
])('the queries of one turn travel together, and alone after a refusal: $refusal', ({ refusal, later }) => {
  const viewOf = (id: bigint) => (id === 2n ? null : { id, grantedTtlSec: Number(id), remainingMs: 500 });
  const handlers = new Map<string, CallHandler>();
  serveLeaderCalls({
    appliedIndex: 5,
    committedIndex: 5,
    members: () => [{}],
    readIndexFor: () => 5,
    lessor: { primary: true, view: viewOf },
    network: { onCall: (method: string, handler: CallHandler) => handlers.set(method, handler) },
  } as unknown as CalledMember);
  const calls: string[] = [];
  const { env, forwarder } = atFollower((_to, method, request, _timeoutMs, done) => {
    if (calls.push(method) === 1 && refusal !== null) done(refusal, null);
    else handlers.get(method)!(1n, request, done);
  });
  const ids = [1n, 2n, 3n];
  const answers: (Error | LeaseView | null)[] = [];
  for (const id of ids)
    forwarder.view(
      id,
      Number.POSITIVE_INFINITY,
      () => false,
      (error, view) => answers.push(error ?? view),
    );
  env.advance(1_000);
  expect(answers).toEqual(ids.map(viewOf));
  expect(calls).toEqual(['lease-times-to-live-in-term', ...later]);
});
