/** When the attempts end. `test/cluster/early-election.slow.test.ts` has whole elections. */
import { NONE, type RawNode } from '@quorate/raft';
import { SimEnv } from '@quorate/testing';
import { expect, test, vi } from 'vitest';
import type { Member } from '../member/member.ts';
import type { Driver } from './driver.ts';
import { EarlyElection } from './early-election.ts';

const HEARTBEAT_MS = 100;

/** One of three connected voters, in the midst of its attempts: nobody answers its pre-votes. */
function unansweredElection() {
  const env = new SimEnv();
  const node = {
    term: 5,
    leader: NONE,
    role: 'follower',
    status: () => ({ conf: { voters: [1n, 2n, 3n] } }),
  };
  const member = {
    env,
    memberId: 1n,
    config: { advanceFirstElection: true, heartbeatMs: HEARTBEAT_MS },
    limits: { electionTimeoutMs: 10 * HEARTBEAT_MS },
    network: { connectedSince: () => 0 },
    onLeaderChange() {},
  };
  const campaign = vi.fn(() => {
    node.role = 'pre-candidate';
  });
  const election = new EarlyElection(
    member as unknown as Member,
    node as unknown as RawNode,
    { campaign } as unknown as Driver,
  );
  election.start();
  /** How often it campaigns during the next heartbeat. */
  const nextAttempts = (): number => {
    campaign.mockClear();
    env.advance(HEARTBEAT_MS);
    return campaign.mock.calls.length;
  };
  expect(nextAttempts()).toBeGreaterThan(0);
  return { election, node, nextAttempts };
}

test('the attempts go on while nothing changes', () => {
  expect(unansweredElection().nextAttempts()).toBeGreaterThan(0);
});

test('they end when it is closed', () => {
  const { election, nextAttempts } = unansweredElection();
  election.close();
  expect(nextAttempts()).toBe(0);
});

test('they end at a new term, whose election another attempt could upset', () => {
  const { node, nextAttempts } = unansweredElection();
  // As after a vote for a rival, when its own election timer has run out since.
  node.term++;
  expect(nextAttempts()).toBe(0);
});

test('a connection starts none in a term that has had no leader yet', () => {
  const { election, node, nextAttempts } = unansweredElection();
  node.term++;
  node.role = 'follower';
  election.onPresence(2n, 'connected');
  expect(node.role).toBe('follower');
  expect(nextAttempts()).toBe(0);
});
