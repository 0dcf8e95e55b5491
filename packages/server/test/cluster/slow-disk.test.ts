/** What writes and reads wait for when the disk is slow, in virtual time. */
import { expect, test, vi } from 'vitest';
import type { Member } from '../../src/member/member.ts';
import { SimCluster } from '../support/sim-cluster.ts';
import { put } from '../support/sim-member.ts';

const SYNC_MS = 20;

async function start(names: readonly string[]) {
  const cluster = new SimCluster(1, names);
  for (const host of cluster.hosts.values()) host.diskDelayMs = SYNC_MS;
  await cluster.bootstrap();
  const leader = await cluster.leader();
  // Longer than any back-off that the members' own first writes have caused.
  await meanLatencyMs(cluster, leader, 2, 250);
  return { cluster, leader };
}

/** The clients start one after another. Each sends its next put a millisecond after an answer. */
async function meanLatencyMs(cluster: SimCluster, member: Member, clients: number, puts: number) {
  const { env } = cluster;
  const latenciesMs: number[] = [];
  const send = (left: number): void => {
    const sentMs = env.monotonicMs();
    member.propose(put('key', 'value'), 0, Number.POSITIVE_INFINITY, (error) => {
      expect(error).toBeNull();
      latenciesMs.push(env.monotonicMs() - sentMs);
      if (left > 1) env.setTimer(1, () => send(left - 1));
    });
  };
  for (let client = 0; client < clients; client++) env.setTimer(3 * client, () => send(puts));
  await cluster.eventually(() => latenciesMs.length === clients * puts);
  await cluster.pass(2 * SYNC_MS);
  return latenciesMs.reduce((sum, each) => sum + each) / latenciesMs.length;
}

test('a lone client waits for nobody', async () => {
  const { cluster, leader } = await start(['a']);
  expect(await meanLatencyMs(cluster, leader, 1, 20)).toBe(SYNC_MS);
});

test('clients that write again at once share a sync, at the leader and at a follower', async () => {
  const { cluster, leader } = await start(['a', 'b', 'c']);
  for (const member of [leader, cluster.others(leader)[0]!])
    expect(await meanLatencyMs(cluster, member, 5, 50)).toBeLessThan(1.3 * SYNC_MS);
});

test('a write is not held for long if the others do not return', async () => {
  const { cluster, leader } = await start(['a']);
  expect(await meanLatencyMs(cluster, leader, 2, 1)).toBeLessThan(2 * SYNC_MS);
});

test('after a power cut, a sole voter serves only once it has applied its last write again', async () => {
  const { cluster, leader } = await start(['a']);
  await cluster.put(leader, 'last', 'value');
  expect(leader.store.durableIndex).toBeLessThan(leader.appliedIndex);
  cluster.crash('a');
  const again = await cluster.start('a');
  expect(again.store.get(Buffer.from('last'))).not.toBeNull();
});

test('a slow sync may block the main thread only while no other client reads', async () => {
  const { cluster, leader } = await start(['a']);
  const append = vi.spyOn(cluster.host('a').wal!, 'append');
  const mayPutBlock = async () => {
    await cluster.put(leader, 'key', 'value');
    return append.mock.lastCall![0].mayBlock;
  };
  await cluster.get(leader, 'key');
  expect(await mayPutBlock()).toBe(true);
  cluster.env.setTimer(SYNC_MS / 2, () => leader.confirmRead(Number.POSITIVE_INFINITY, () => {}));
  await mayPutBlock();
  expect(await mayPutBlock()).toBe(false);
  await cluster.pass(200);
  expect(await mayPutBlock()).toBe(true);
});
