/** Members go on answering while they delete many keys, and show all of those or none. */
import { connect, op, prefix } from '@quorate/client';
import { Cluster } from '@quorate/testing';
import { expect, onTestFinished, test } from 'vitest';

const KEYS = 100_000;
const PUTS_PER_TXN = 125;

test.each(['a prefix', 'a lease', 'a txn'] as const)('the keys of %s', { timeout: 120_000 }, async (what) => {
  const cluster = await Cluster.start({ kind: 'quorate', size: 3 });
  onTestFinished(() => cluster.stop());
  const leader = await cluster.waitForLeader();
  const client = connect({ endpoints: [leader.endpoint], callTimeoutMs: 60_000 });
  onTestFinished(() => client.close());
  const { id: lease } = await client.lease.grant(600);
  for (let first = 0; first < KEYS; first += PUTS_PER_TXN) {
    const puts = Array.from({ length: PUTS_PER_TXN }, (_, i) => op.put(`k${first + i}`, '', { lease }));
    await client.kv
      .txn()
      .do(...puts)
      .commit();
  }

  let isDone = false;
  const parts = Array.from({ length: 10 }, (_, digit) => op.delete(prefix(`k${digit}`)));
  const deleting = {
    'a prefix': () => client.kv.delete(prefix('k'), { previous: true }),
    'a lease': () => client.lease.revoke(lease),
    'a txn': () =>
      client.kv
        .txn()
        .do(op.put('first', ''), ...parts)
        .commit(),
  }[what]();
  const done = deleting.finally(() => {
    isDone = true;
  });
  const counts = new Set<number>();
  let answersMeanwhile = 0;
  while (!isDone) {
    const { raftIndex, raftAppliedIndex } = await client.maintenance.status();
    if (raftAppliedIndex < raftIndex) answersMeanwhile++;
    counts.add(await client.kv.count(prefix('k'), { serializable: true }));
  }
  const result = await done;
  if (what === 'a prefix') expect(result).toHaveProperty('previous.length', KEYS);
  expect(answersMeanwhile).toBeGreaterThan(0);
  expect([...counts].filter((count) => count !== 0)).toEqual([KEYS]);
  for (const { endpoint } of cluster.members) {
    const reader = connect({ endpoints: [endpoint], callTimeoutMs: 60_000 });
    onTestFinished(() => reader.close());
    expect(await reader.kv.count(prefix('k'))).toBe(0);
  }
});
