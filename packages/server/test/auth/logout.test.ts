import { services } from '@quorate/proto';
import { expect, it } from 'vitest';
import { refusalOf } from '../support/cluster-clients.ts';
import { call } from '../support/direct-calls.ts';
import { KV, keys, READ, SecuredCluster } from './secured-cluster.ts';

it('a logout ends its own token on every member, and no other token of the user', async () => {
  const cluster = await SecuredCluster.start(3);
  await cluster.addUser('ann', { 'k..l': READ });
  const kept = cluster.headersOf('ann');
  await cluster.logIn('ann');
  const ended = cluster.headersOf('ann');
  await cluster.as('ann', services['quoratepb.Quorate'].Logout, {});
  for (const member of cluster.running) {
    const read = (headers) =>
      cluster.until(refusalOf(call(cluster.handlers(member), KV.Range, keys('k'), headers)));
    expect([await read(kept), await read(ended)]).toEqual([
      'no refusal',
      [16, 'etcdserver: invalid auth token'],
    ]);
  }
});
