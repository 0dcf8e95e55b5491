/**
 * One entry blocks every member for seconds, as a huge transaction can. A failpoint stands in for the keys.
 */
import { connect, op } from '@quorate/client';
import { services } from '@quorate/proto';
import { Cluster } from '@quorate/testing';
import { expect, onTestFinished, test } from 'vitest';

const ELECTION_MS = 2_000;
const TTL_SEC = 3;
const STALL_MS = 3 * ELECTION_MS;
/** Longer by more than the longest election timeout. */
const LONG_STALL_MS = STALL_MS + 2.2 * ELECTION_MS;
const PATIENT = { timeout: 40_000, interval: 200 };

test.each([
  ['a single member', [STALL_MS]],
  ['a slow leader', [LONG_STALL_MS, STALL_MS, STALL_MS]],
  ['slow followers', [STALL_MS, LONG_STALL_MS, LONG_STALL_MS]],
])('with %s, term and leases outlast it', { timeout: 120_000 }, async (_name, stallsMs) => {
  const names: string[] = [];
  const cluster = await Cluster.start({
    kind: 'quorate',
    size: stallsMs.length,
    electionMs: ELECTION_MS,
    envOf: (name) => ({ NODE_ENV: 'test', FP: `beforeApplyStep:sleep=${stallsMs[names.push(name) - 1]}` }),
  });
  onTestFinished(() => cluster.stop());
  const leader = cluster.member(names[0]!);
  const client = connect({ endpoints: [leader.endpoint], callTimeoutMs: 60_000, keepaliveTimeoutMs: 60_000 });
  onTestFinished(() => client.close());
  const { memberId } = (await client.maintenance.status()).header;
  const { MoveLeader } = services['etcdserverpb.Maintenance'];
  await cluster.observer(await cluster.waitForLeader()).call(MoveLeader, { targetID: memberId }, 10_000);
  await expect.poll(() => cluster.leader().then((member) => member?.name), PATIENT).toBe(leader.name);
  const { term } = (await cluster.status(leader, 10_000))!;
  const { id } = await client.lease.grant(TTL_SEC);

  await client.kv.txn().do(op.put('key', 'value')).commit();
  await cluster.waitUntilServing(cluster.members);
  expect(await client.lease.keepAliveOnce(id)).toMatchObject({ ttlSec: TTL_SEC });
  await expect.poll(() => client.lease.list(), PATIENT).toEqual([]);
  expect(await cluster.status(leader, 10_000)).toMatchObject({ term });
});
