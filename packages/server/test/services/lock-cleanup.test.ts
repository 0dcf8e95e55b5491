/** The cleanup after a cancelled Lock call, and other calls of the same lease. Time is simulated. */
import { services as rpc } from '@quorate/proto';
import { beforeEach, describe, expect, test, vi } from 'vitest';
import { DomainError } from '../../src/errors.ts';
import { Member } from '../../src/member/member.ts';
import { TestUnaryCall } from '../support/calls.ts';
import { handlersOf } from '../support/cluster-clients.ts';
import { call } from '../support/direct-calls.ts';
import { SimWorld } from '../support/sim-member.ts';

const { Lock, Unlock } = rpc['v3lockpb.Lock'];
const { Campaign } = rpc['v3electionpb.Election'];
const name = Buffer.from('m');

let world: SimWorld;
let member: Member;
beforeEach(async () => {
  world = new SimWorld(1);
  member = await world.start();
  for (const id of [1n, 2n]) await world.propose(member, { kind: 'lease-grant', id, ttlSec: 100 });
});

const settle = () => world.env.advance(10_000);
const keyOf = (lease: bigint) => Buffer.from(`m/${lease}`);
const isQueued = (lease: bigint) => member.store.get(keyOf(lease)) !== null;
const unlock = (lease: bigint) => world.until(call(handlersOf(member), Unlock, { key: keyOf(lease) }));

function lock(lease: bigint): TestUnaryCall {
  const handler = handlersOf(member).get(Lock.path);
  if (handler?.kind !== 'unary') throw new Error('not unary');
  const unary = new TestUnaryCall(Lock.path, {});
  handler.handle(Lock.request.encode({ name, lease }), unary);
  return unary;
}

/** A call of lease 1 that waits behind the holder, lease 2. */
function waiter(): TestUnaryCall {
  lock(2n);
  const waiting = lock(1n);
  settle();
  return waiting;
}

/** Holds back the next proposal. @returns a function that lets it go */
function delayProposal(): () => void {
  const propose = vi.spyOn(member, 'propose').mockImplementationOnce(() => {});
  const at = propose.mock.calls.length;
  return () => member.propose(...propose.mock.calls[at]!);
}

describe('calls of one lease', () => {
  test('a retry keeps the lock though the first call was cancelled while it joined', () => {
    lock(1n).cancel();
    const retry = lock(1n);
    settle();
    const other = lock(2n);
    settle();
    expect(retry.response).not.toBeNull();
    expect(other.response).toBeNull();
  });

  test('a retry that comes while the key is being deleted joins afterwards, with its own value', async () => {
    const { revision } = member.store;
    const first = lock(1n);
    first.cancel();
    const deleteKey = delayProposal();
    settle();
    const retry = call(handlersOf(member), Campaign, { name, lease: 1n, value: Buffer.from('v') });
    settle();
    deleteKey();
    settle();
    expect((await retry).leader?.rev).toBe(BigInt(revision + 3));
    expect(Buffer.from(member.store.get(keyOf(1n))!.value).toString()).toBe('v');
  });

  test('an open call is not given a key that is being deleted', async () => {
    const first = waiter();
    const second = lock(1n);
    settle();
    const deleteKey = delayProposal();
    first.cancel();
    await unlock(2n);
    settle();
    deleteKey();
    settle();
    expect(second.failure).toMatchObject({ message: 'mutex: session is expired' });
  });

  test('a call that is cancelled after another was answered leaves the key', async () => {
    const first = waiter();
    vi.spyOn(member, 'confirmRead').mockImplementationOnce(() => {});
    await unlock(2n);
    const retry = lock(1n);
    settle();
    expect(retry.response).not.toBeNull();
    first.cancel();
    settle();
    expect(isQueued(1n)).toBe(true);
  });

  test('calls that are all cancelled leave nothing', () => {
    lock(1n).cancel();
    lock(1n).cancel();
    settle();
    expect(isQueued(1n)).toBe(false);
  });
});

describe('a deletion that fails', () => {
  const failWith =
    (code: DomainError['code']): Member['propose'] =>
    (_operation, _bytes, _deadlineMs, done) =>
      done(new DomainError(code), null);

  test.each(['TOO_MANY_REQUESTS', 'TIMEOUT_DUE_TO_LEADER_FAIL'] as const)('with %s is retried', (code) => {
    const waiting = waiter();
    vi.spyOn(member, 'propose').mockImplementationOnce(failWith(code)).mockImplementationOnce(failWith(code));
    waiting.cancel();
    settle();
    expect(isQueued(1n)).toBe(false);
  });

  test('for a whole queue at once takes one retry each', async () => {
    const waiting = [waiter()];
    for (let id = 3n; id < 10n; id++) {
      await world.propose(member, { kind: 'lease-grant', id, ttlSec: 100 });
      waiting.push(lock(id));
    }
    settle();
    const propose = vi.spyOn(member, 'propose');
    for (const one of waiting) {
      propose.mockImplementationOnce(failWith('TOO_MANY_REQUESTS'));
      one.cancel();
    }
    propose.mockClear().mockImplementation(() => {});
    settle();
    // The first retries go into one batch, and any later ones are lost.
    for (const retry of propose.mock.calls) Member.prototype.propose.apply(member, retry);
    settle();
    expect([1n, 2n, 3n, 4n, 5n, 6n, 7n, 8n, 9n].filter(isQueued)).toEqual([2n]);
  });

  test('keeps its retries while the deletions of other waiters overload the member', () => {
    const refused = waiter();
    const others = Array.from({ length: 1_000 }, (_, at) => {
      const id = BigInt(3 + at);
      member.propose({ kind: 'lease-grant', id, ttlSec: 100 }, 0, Number.POSITIVE_INFINITY, () => {});
      return lock(id);
    });
    settle();
    const propose = vi.spyOn(member, 'propose').mockImplementation(() => {});
    for (const other of others) other.cancel();
    const backlog = [...propose.mock.calls];
    propose.mockImplementation(failWith('TOO_MANY_REQUESTS'));
    refused.cancel();
    settle();
    propose.mockRestore();
    for (const deletion of backlog) member.propose(...deletion);
    settle();
    expect(isQueued(1n)).toBe(false);
  });

  test('is not retried for ever', () => {
    const waiting = waiter();
    vi.spyOn(member, 'propose').mockImplementation(failWith('TOO_MANY_REQUESTS'));
    waiting.cancel();
    settle();
    expect(waiting.failure).not.toBeNull();
  });

  test('spares a key that has reached the head, which may be held through another member', async () => {
    const waiting = waiter();
    vi.spyOn(member, 'propose').mockImplementationOnce(failWith('TOO_MANY_REQUESTS'));
    waiting.cancel();
    const deleteAgain = delayProposal();
    settle();
    await unlock(2n);
    deleteAgain();
    settle();
    expect(isQueued(1n)).toBe(true);
  });
});
