/**
 * Programs that use etcd's own Go client in every way it has, on one member and on three, which are killed
 * and paused meanwhile: no GOAWAY, no connection or stream lost without a reason, no write or event lost,
 * repeated or out of order.
 *
 * `QUORATE_TEST_SCALE=20` is everything at full size: 10,000 leases, a snapshot of 1 GB.
 * `QUORATE_CLIENTS_AGAINST=etcd` asks whether the real etcd passes as well.
 */
import { describe, expect, test } from 'vitest';
import { buildClients, kind, runLoad } from './load.ts';

const clients = await buildClients();
if (clients === null) console.warn('SKIPPED: there is no Go here, so its etcd client was not tried');

const scale = Number(process.env.QUORATE_TEST_SCALE ?? 1) / 2;
const groups = {
  watches: ['watches-1', 'watches-50', 'namespace', 'mirror'],
  leases: ['leases', 'locks', 'elections', 'bank', 'leasing', 'naming'],
  sizes: ['snapshot', 'large', 'stream', 'impatient', 'maintenance'],
  // Compaction runs only alongside programs that read no old revisions.
  compaction: ['compaction', 'balance', 'ordering'],
};

describe.skipIf(clients === null).each([1, 3])('with members: %d', (members) => {
  test.each(Object.entries(groups))('%s', async (name, programs) => {
    const noLeader = members > 1 && name === 'watches';
    const load = { members, programs, scale, rounds: 1, trouble: true, noLeader };
    expect(await runLoad(clients!, load)).toEqual([]);
  });
});

test.skipIf(clients === null || kind === 'etcd')('with connection threads', async () => {
  const programs = ['watches-50', 'locks', 'bank', 'large', 'impatient'];
  const flags = ['--transport-threads=2'];
  const load = { members: 1, programs, scale: 0.4 * scale, rounds: 1, trouble: false, flags };
  expect(await runLoad(clients!, load)).toEqual([]);
});
