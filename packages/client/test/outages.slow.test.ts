/** What waits without limit goes on after an outage that is longer than many calls' time. */
import { setTimeout as sleep } from 'node:timers/promises';
import { stablePorts, startQuorate } from '@quorate/testing';
import { expect, onTestFinished, test, vi } from 'vitest';
import { campaign, connect, lock, mirror, observe, openLeaseSession, toText } from '../src/index.ts';
import { Barrier, Queue, ServiceRegistry } from '../src/recipes/index.ts';

test('waiters outlast a restart, also those that begin while the server is down', async () => {
  const [clientPort] = (await stablePorts(1)) as [number];
  const server = await startQuorate({ clientPort });
  onTestFinished(() => server.stop());
  await using admin = connect({ endpoints: server.endpoint, callTimeoutMs: 60_000 });
  await using client = connect(server.endpoint);
  const [mine, other] = [
    await openLeaseSession(client, { ttlSec: 600 }),
    await openLeaseSession(admin, { ttlSec: 600 }),
  ];
  const held = await lock(other, 'lock');
  await new Barrier(admin, 'gate').hold();
  await admin.kv.put('from/a', '1');
  const steps = mirror(admin, client, { prefix: 'from/', destinationPrefix: 'to/' });
  const listings = new ServiceRegistry(client).watch('web');
  await listings.next();
  const early = new Queue(client, 'early').take();
  await vi.waitFor(async () => expect((await new Queue(admin, 'early').stats()).waiting).toBe(1), 30_000);

  await server.end('SIGKILL');
  // Calls fail quickly during the outage only, so that a loaded machine cannot fail those after it.
  const settings: { callTimeoutMs: number } = client.rpc.settings;
  settings.callTimeoutMs = 20;
  const results = Promise.all([
    early.then((delivery) => toText(delivery!.value)),
    new Queue(client, 'late').take().then((delivery) => toText(delivery!.value)),
    new Barrier(client, 'gate').wait(),
    listings.next().then(({ value }) => value.instances.length),
    lock(mine, 'lock').then(({ revision }) => revision > held.revision),
    observe(client, 'election')
      .next()
      .then(({ value }) => value?.text),
    steps.next().then(({ value }) => value?.keys),
  ]);
  await expect(new Queue(client, 'limited').take({ waitMs: 100 })).rejects.toMatchObject({
    code: expect.stringMatching(/^(CONNECTION_|DEADLINE_)/),
  });
  await Promise.race([results, sleep(300)]);
  settings.callTimeoutMs = 60_000;
  const restarted = await startQuorate({ clientPort, dataDirectory: server.dataDirectory });
  onTestFinished(() => restarted.stop());

  for (const name of ['early', 'late']) await new Queue(admin, name).push(name);
  await new Barrier(admin, 'gate').release();
  await new ServiceRegistry(admin).register({ name: 'web', address: '::1', port: 1, ttlSec: 600 });
  await held.unlock();
  await campaign(other, 'election', 'leader');
  expect(await results).toEqual(['early', 'late', true, 1, true, 'leader', 1]);
});
