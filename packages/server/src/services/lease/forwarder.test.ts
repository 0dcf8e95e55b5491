import { SimEnv } from '@quorate/testing';
import { expect, test } from 'vitest';
import { RETRY_LATER } from '../../lease/lessor.ts';
import { PeerError } from '../../transport/errors.ts';
import { type ForwarderMember, LeaseForwarder } from './forwarder.ts';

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

function renewAtFollower(call: ForwarderMember['network']['call'], exists = () => true): number[] {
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
  const answers: number[] = [];
  new LeaseForwarder(follower).renew(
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

test('a leader of an older release is asked again without the term', () => {
  const calls: string[] = [];
  const answers = renewAtFollower((_to, method, request, _timeoutMs, done) => {
    calls.push(`${method} ${Buffer.from(request).toString('hex')}`);
    if (method === 'lease-renew') done(null, Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 60));
    else done(new PeerError('PEER_METHOD', 'no such method'), null);
  });
  expect(answers).toEqual([60]);
  expect(calls).toEqual([
    'lease-renew-in-term 00000000000000030000000000000007',
    'lease-renew 0000000000000007',
  ]);
});
