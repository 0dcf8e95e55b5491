import { Status } from '@quorate/grpc-server';
import { expect, test, vi } from 'vitest';
import { WATCH_PATH } from '../../src/services/watch/watch.ts';
import { openStream } from '../support/cluster-clients.ts';
import { SimCluster } from '../support/sim-cluster.ts';

test('a member ends its watches before it closes the store that they read', async () => {
  const cluster = new SimCluster(1, ['a']);
  await cluster.bootstrap();
  const member = await cluster.leader();
  const end = vi.spyOn(openStream(member, WATCH_PATH), 'end');
  const close = vi.spyOn(member.store, 'close');
  await cluster.until(member.stop());
  expect(end).toHaveBeenCalledWith(Status.UNAVAILABLE, expect.any(String));
  expect(end).toHaveBeenCalledBefore(close);
});
