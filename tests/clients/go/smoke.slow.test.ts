/** etcd's own Go client in short: many watches on one connection, locks and transactions, nothing cut off. */
import { expect, test } from 'vitest';
import { buildClients, runLoad } from './load.ts';

const clients = await buildClients();
if (clients === null) console.warn('SKIPPED: there is no Go here, so its etcd client was not tried');

test.skipIf(clients === null)('watches, locks and transactions on one connection each', async () => {
  const programs = ['watches-1', 'locks', 'bank', 'large'];
  expect(await runLoad(clients!, { members: 1, programs, scale: 0.2, rounds: 1, trouble: false })).toEqual(
    [],
  );
});
