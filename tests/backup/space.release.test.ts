import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { prefix } from '@quorate/client';
import { Cluster } from '@quorate/testing';
import { expect, onTestFinished, test } from 'vitest';
import { clientOf, eventually } from './support.ts';

const QUOTA_BYTES = 16_000_000;

test('a full cluster recovers once keys are deleted, without defrag or disarm', {
  timeout: 240_000,
}, async () => {
  const flags = [`--quota-backend-bytes=${QUOTA_BYTES}`, '--auto-compaction-retention=1s'];
  const cluster = await Cluster.start({ kind: 'quorate', size: 3, flags });
  onTestFinished(() => cluster.stop());
  const client = clientOf(cluster.members[0]!.directEndpoint);
  const largestStore = () =>
    Math.max(...cluster.members.map(({ dataDirectory }) => storeBytes(dataDirectory)));
  let key = 0;
  const fill = async () => {
    for (; key < 500; key++) await client.kv.put(`big/${key}`, 'x'.repeat(200_000));
  };
  // The quota also counts what is being flushed, so an alarm may come and go before a file is really full.
  await eventually(async () => {
    await expect(fill()).rejects.toThrow('database space exceeded');
    expect(largestStore()).toBeGreaterThanOrEqual(0.9 * QUOTA_BYTES);
  });
  await eventually(() => client.kv.delete(prefix('big/')));
  await eventually(() => client.kv.put('small', 'v'));
  await eventually(() => expect(largestStore()).toBeLessThan(0.9 * QUOTA_BYTES));
});

function storeBytes(dataDirectory: string): number {
  const store = join(dataDirectory, 'store');
  const files = readdirSync(store).filter((name) => name.endsWith('.mdb'));
  return files.reduce((sum, name) => sum + statSync(join(store, name)).size, 0);
}
