/**
 * Real processes elect without their timeout, which is so long here that waiting for it would fail the test.
 */
import { Cluster } from '@quorate/testing';
import { expect, onTestFinished, test } from 'vitest';

const ELECTION_MS = 50_000;
const PATIENCE_MS = 40_000;

test('case-01 members elect when they start, and whenever the leader is killed', async () => {
  const cluster = await Cluster.start({
    kind: 'quorate',
    size: 3,
    electionMs: ELECTION_MS,
    readyTimeoutMs: PATIENCE_MS,
  });
  onTestFinished(() => cluster.stop());
  for (let round = 0; round < 3; round++) {
    const leader = await cluster.waitForLeader();
    const { term } = (await cluster.status(leader, PATIENCE_MS))!;
    await leader.end('SIGKILL');
    const next = await cluster.waitForLeader(PATIENCE_MS, leader);
    expect((await cluster.status(next, PATIENCE_MS))?.term).toBeGreaterThan(term);
    await cluster.healAll();
  }
}, 300_000);
