/** Renewals, checkpoints and revocations that overlap or fail. */
import { beforeEach, expect, it } from 'vitest';
import { DomainError } from '../../src/errors.ts';
import { RETRY_LATER } from '../../src/lease/lessor.ts';
import { LeaseWorld } from '../support/lease-world.ts';

let world: LeaseWorld;

beforeEach(() => {
  world = new LeaseWorld();
  world.promote(0);
});

it('a lease whose revocation is under way is not revived by a waiting renewal', () => {
  world.grant(1n, 5);
  world.commitMs = 100;
  world.env.advance(5_050);
  world.lessor.postponeExpiry(1n);
  expect(world.renew(1n).answer).toBe(RETRY_LATER);
});

it('the first checkpoint of a term leaves the other leases alone', () => {
  world.grant(1n, 1_000);
  world.grant(2n, 30);
  world.env.advance(15_000);
  world.renew(2n);
  world.env.advance(10_000);
  expect(world.proposed).toHaveLength(1);
  expect(world.lessor.view(2n)!.remainingMs).toBe(20_000);
});

it('a renewal overtakes no checkpoint, also after the first of a term', () => {
  world.commitMs = 50;
  world.grant(1n, 1_000);
  world.env.advance(21_000);
  world.grant(2n, 200);
  world.env.advance(9_060);
  expect([world.inFlight, world.lessor.view(2n)!.remainingMs]).toEqual([1, 190_940]);
  const renewal = world.renew(2n);
  world.env.advance(200);
  expect(renewal.answer).toBe(200);
  world.restart();
  world.promote(0);
  expect(world.lessor.view(2n)!.remainingMs).toBe(200_000);
});

it('a checkpoint that follows the revocation of one lease counts for the others', () => {
  world.grant(1n, 1_000);
  world.grant(2n, 1_000);
  world.commitMs = 100;
  world.env.advance(20_050);
  world.apply({ kind: 'lease-revoke', id: 1n });
  world.env.advance(100);
  world.restart();
  world.promote(0);
  expect(world.lessor.view(2n)!.remainingMs).toBe(980_000);
});

it('a renewal fails if its remainder cannot be cleared', () => {
  world.grant(1n, 1_000);
  world.failure = new DomainError('REQUEST_TIMED_OUT');
  // The checkpoint has timed out, but may still be committed.
  world.env.advance(20_000);
  expect(world.renew(1n).answer).toBe('REQUEST_TIMED_OUT');
});

it('a renewal clears a stored remainder even once remainders are no longer stored', () => {
  world.grant(1n, 1_000);
  world.env.advance(300_100);
  world.lessor.close();
  world = new LeaseWorld({ checkpoints: 'memory' }, world.env, world.store);
  world.promote(0);
  const renewal = world.renew(1n);
  world.env.advance(10);
  expect(renewal.answer).toBe(1_000);
  world.restart();
  world.promote(0);
  expect(world.lessor.view(1n)!.remainingMs).toBe(1_000_000);
});

it('a new leader keeps trying to learn that the remainders count', () => {
  world.grant(1n, 1_000);
  world.env.advance(900_000);
  world.restart();
  world.failure = new DomainError('REQUEST_TIMED_OUT');
  world.promote(0);
  world.env.advance(100);
  world.failure = null;
  world.env.advance(161_000);
  expect(world.lessor.exists(1n)).toBe(false);
});

it('a remainder counts even if the new leader replays it after its election', () => {
  world.grant(1n, 1_000);
  world.restart();
  world.term = 2;
  world.promote(0);
  world.term = 1;
  const checkpoints = [{ id: 1n, grantIndex: 0, remainingTtlSec: 500 }];
  world.apply({ kind: 'lease-checkpoint', term: 1, checkpoints });
  world.term = 2;
  world.env.advance(501_000);
  expect(world.lessor.exists(1n)).toBe(false);
});

it('a snapshot replaces the leases that a follower knew', () => {
  world.grant(1n, 10);
  const follower = new LeaseWorld({}, world.env, world.store).lessor;
  world.apply({ kind: 'lease-revoke', id: 1n });
  world.grant(2n, 10);
  follower.reload();
  expect([...follower.list()]).toEqual([2n]);
});
