/** The service under Vitest, with a cluster in the test's own process. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { startTestCluster } from 'quorate/testing';
import { expect, test, vi } from 'vitest';
import { createService } from '../src/service.ts';

test('two copies ship an order once, and one reports after the other has gone', async () => {
  await using cluster = await startTestCluster({ members: 3 });
  const { client } = cluster;
  const shipping = Promise.withResolvers<void>();
  const ship = vi.fn(() => shipping.promise);
  await using first = await createService(client, ship);
  await using second = await createService(client, ship);
  const report = async () => (await second.inject('/report')).json();

  for (const copy of [first, second]) await copy.inject({ method: 'PUT', url: '/orders/7/tea' });
  await expect.poll(report).toEqual({ open: 1 });
  shipping.resolve();
  await first.close();
  await expect.poll(report).toEqual({ open: 0 });
  expect(ship.mock.calls).toEqual([['7']]);
});

test('the test for node:test passes', () => {
  const file = join(import.meta.dirname, 'node-runner.ts');
  const { status, stdout } = spawnSync(process.execPath, ['--conditions=@quorate/source', file], {
    encoding: 'utf8',
  });
  expect({ status, stdout }).toMatchObject({ status: 0, stdout: expect.stringContaining('pass 1') });
});
