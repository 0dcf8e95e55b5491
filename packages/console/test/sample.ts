/** Fills a cluster with something for every page to show. */
import { type Client, op, prefix } from '@quorate/client';
import { Queue, ServiceRegistry } from '@quorate/client/recipes';

/** Longer than any run, so that nothing has to be renewed. */
const TTL_SEC = 7200;

const field = (number: number, ...parts: (string | Buffer)[]): Buffer => {
  const body = Buffer.concat(parts.map((part) => Buffer.from(part)));
  return Buffer.concat([Buffer.of((number << 3) | 2, body.length), body]);
};

/** As Kubernetes stores it, with only the type and the name. */
export const POD: Buffer = Buffer.concat([
  Buffer.from('k8s\0'),
  field(1, field(1, 'v1'), field(2, 'Pod')),
  field(2, field(1, field(1, 'web-0'), field(2, 'web-'), field(3, 'shop'))),
]);

const checkout = (maxConnections: number, retries: number): string =>
  JSON.stringify({
    database: { url: 'postgres://db.internal:5432/checkout', maxConnections, readReplicas: ['db-2', 'db-3'] },
    payments: { timeoutMs: 2500, retries },
    features: { savedCards: true, giftWrapping: false },
  });

export async function addSample(client: Client): Promise<void> {
  const putAll = (entries: [string, string | Buffer][]) =>
    client.kv
      .txn()
      .do(...entries.map(([key, value]) => op.put(key, value)))
      .commit();
  for (const from of [1000, 1125])
    await putAll(Array.from({ length: 125 }, (_, at) => [`/users/${from + at}`, '{"plan":"free"}']));
  await putAll([
    ['/config/checkout/production', checkout(20, 2)],
    ['/config/checkout/staging', checkout(5, 2)],
    ['/config/gateway/routes.yaml', 'routes:\n  - path: /cart\n    service: checkout\n    timeout: 5s\n'],
    ['/config/log-level', 'info'],
    ['/flags/dark-mode', 'true'],
    ['/flags/new-search', '25%'],
    ['/registry/pods/shop/web-0', POD],
  ]);
  await client.kv.put('/config/checkout/production', checkout(40, 2));
  await client.kv.put('/config/checkout/production', checkout(64, 3));
  await client.kv.put('/sessions/a41f', 'cart=3', { ttlSec: TTL_SEC });

  const lines = {
    '/locks/nightly-report': ['', '', ''],
    '/elections/scheduler': ['scheduler-1', 'scheduler-2'],
  };
  for (const [name, values] of Object.entries(lines))
    for (const value of values) {
      const { id } = await client.lease.grant(TTL_SEC);
      await client.kv.put(`${name}/${id.toString(16)}`, value, { lease: id });
    }

  const emails = new Queue(client, 'emails');
  for (const order of [1, 2, 3]) await emails.push(JSON.stringify({ template: 'receipt', order }));
  await emails.bury((await emails.take())!.receipt, { reason: 'mailbox is full' });
  await new Queue(client, 'thumbnails').push('image-17');

  const registry = new ServiceRegistry(client);
  for (const address of ['10.0.1.11', '10.0.1.12'])
    await registry.register({ name: 'checkout', address, port: 8443, tags: ['v2', 'eu'], ttlSec: TTL_SEC });

  await client.auth.addRole('checkout');
  await client.auth.grantPermission('checkout', 'readwrite', prefix('/config/checkout/'));
  await client.auth.grantPermission('checkout', 'read', prefix('/flags/'));
  await client.auth.addRole('auditor');
  await client.auth.grantPermission('auditor', 'read', prefix('/config/'));
  for (const [user, role] of [
    ['root', 'root'],
    ['checkout', 'checkout'],
    ['audit', 'auditor'],
  ] as const) {
    await client.auth.addUser(user, `${user}-password`);
    await client.auth.grantRole(user, role);
  }
  await client.quotas.set('/users/', { maxKeys: 300, maxBytes: 1e6 });
  await client.limits.set('audit', { callsPerSec: 500, maxWatches: 100 });
}
