import { expect, it } from 'vitest';
import { authorize } from '../../src/auth/authorize.ts';
import { REGISTRY_CALLER, REGISTRY_CREDENTIALS } from '../../src/auth/registry-caller.ts';
import { read, write } from '../../src/operation/access.ts';
import { LocalClient } from '../../src/services/local-client.ts';
import { Auth, KV, keys, SecuredCluster } from './secured-cluster.ts';

it("the registry's watches outlive a change of roles, and its requests may be large", async () => {
  const cluster = await SecuredCluster.start();
  const { env, store } = cluster.entry;
  const client = new LocalClient({
    handlers: cluster.handlers(),
    env,
    metadata: REGISTRY_CREDENTIALS,
    peer: '',
  });
  const key = `/skydns/${'a'.repeat(20_000)}`;
  const changed = client.waitForChange(key, store.revision, 60_000).then(() => 'changed', String);
  await cluster.root(Auth.RoleAdd, { name: 'new' });
  await cluster.root(KV.Put, keys(key));
  expect(await cluster.until(changed)).toBe('changed');
  expect(await cluster.until(client.kv.delete(key))).toMatchObject({ deleted: 1 });
});

it('the registry reads only its own keys, and writes only single derived records', async () => {
  const { entry } = await SecuredCluster.start();
  const may = (kind: typeof write, range: string) =>
    authorize(entry, REGISTRY_CALLER, [kind(keys(range).key, keys(range).rangeEnd)]) === null;
  expect(may(read, '/quorate/services/../quorate/services0')).toBe(true);
  expect(may(read, '/skydns/..')).toBe(false);
  expect(may(write, '/quorate/services/web/health/1')).toBe(true);
  expect(may(write, '/quorate/services/web/instances/1')).toBe(false);
  expect(may(write, '/skydns/a..')).toBe(false);
  expect(authorize(entry, REGISTRY_CALLER, [{ kind: 'write-lease', id: 1n }])).toBe('PERMISSION_DENIED');
});
