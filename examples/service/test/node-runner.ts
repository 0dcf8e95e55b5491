/** The service under `node:test`, with a store in the test's own process. */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '@quorate/client';
import { startQuorate } from 'quorate';
import { createService } from '../src/service.ts';

await test('the shop closes without a restart', async (t) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'shop-'));
  await using server = await startQuorate({ dataDir: folder.path });
  await using client = connect(server.addresses);
  await using app = await createService(client, async () => {});
  const order = async () => (await app.inject({ method: 'PUT', url: '/orders/7/tea' })).statusCode;

  assert.equal(await order(), 200);
  await client.kv.put('shop/config/closed', 'true');
  await t.waitFor(async () => assert.equal(await order(), 503), { timeout: 60_000 });
});
