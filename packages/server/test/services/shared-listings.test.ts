import { ServiceRegistry } from '@quorate/client/recipes';
import { expect, test, vi } from 'vitest';
import { SharedListings } from '../../src/http/recipes/shared-listings.ts';
import { LocalClient } from '../../src/services/local-client.ts';
import { TestUnaryCall } from '../support/calls.ts';
import { handlersOf } from '../support/cluster-clients.ts';
import { SimCluster } from '../support/sim-cluster.ts';

async function start() {
  const cluster = new SimCluster(1, ['a']);
  await cluster.bootstrap();
  const member = await cluster.leader();
  const { env } = member;
  const { metadata } = new TestUnaryCall('', {});
  const client = new LocalClient({ handlers: handlersOf(member), env, metadata, peer: '' });
  const shared = new SharedListings(env);
  const registry = new ServiceRegistry(client, shared.read);
  const register = (id: string, tags: string[] = []) =>
    cluster.until(registry.register({ name: 'web', id, address: '::1', port: 80, ttlSec: 600, tags }));
  await register('a');
  return { cluster, client, shared, registry, register };
}

test('callers share a listing for a short while', async () => {
  const { cluster, shared, registry } = await start();
  const [one, other] = await cluster.until(Promise.all([registry.list('web'), registry.list('web')]));
  expect(other.instances).toBe(one.instances);
  expect(shared.lineOf(one).join('')).toBe(`${JSON.stringify(one)}\n`);
  await cluster.pass(1_000);
  expect((await cluster.until(registry.list('web'))).instances).not.toBe(one.instances);
});

test('after each change and with each filter, it equals a listing of their own', async () => {
  const { cluster, client, registry, register } = await start();
  const remove = (id: string) => cluster.until(registry.deregister('web', id));
  const changes = [
    () => register('b'),
    () => register('b', ['eu']),
    () => register('c'),
    () => remove('c'),
    () => remove('a'),
  ];
  for (const change of changes) {
    await change();
    for (const filter of [{}, { tags: ['eu'] }]) {
      const own = await cluster.until(new ServiceRegistry(client).list('web', filter));
      expect(await cluster.until(registry.list('web', filter))).toEqual(own);
    }
  }
});

test('nobody fails with the shared read, and nobody gets it without a read of their own', async () => {
  const { cluster, client, registry } = await start();
  const range = client.kv.range.bind(client.kv);
  const spy = vi
    .spyOn(client.kv, 'range')
    .mockImplementationOnce(range)
    .mockRejectedValueOnce(new Error('gone'));
  for (let i = 0; i < 2; i++) expect((await cluster.until(registry.list('web'))).instances).toHaveLength(1);
  spy.mockRejectedValueOnce(new Error('denied'));
  await expect(registry.list('web')).rejects.toThrow('denied');
});

test('an instance stays if the answer to its new registration is lost', async () => {
  const { cluster, client, registry, register } = await start();
  vi.spyOn(client.kv, 'put').mockImplementationOnce(async (...args) => {
    await client.kv.put(...args);
    throw new Error('the connection was lost');
  });
  await expect(register('a')).rejects.toThrow('lost');
  expect((await cluster.until(registry.list('web'))).instances).toHaveLength(1);
});
