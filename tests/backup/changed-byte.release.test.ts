/** case-23: one byte of a value changes in a stopped member's store. Nothing passes it on. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ours } from '../../packages/ctl/test/harness.ts';
import { serve, temporaryFolder } from './support.ts';

const DAMAGED = "the store's file is damaged";

/** The value is large, so that a start does not read it. */
async function damagedFolder(): Promise<string> {
  const dataDirectory = temporaryFolder();
  const { server, client } = await serve({ dataDirectory });
  await client.kv.put('account', 'balance=100'.padEnd(5_000));
  await server.end('SIGTERM');
  const path = join(dataDirectory, 'store/store-000001.mdb');
  writeFileSync(path, readFileSync(path, 'latin1').replaceAll('balance=100', 'balance=900'), 'latin1');
  return dataDirectory;
}

async function expectStopped({ server }: Awaited<ReturnType<typeof serve>>): Promise<void> {
  expect(await server.ended).toBe(1);
  expect(server.output()).toMatch(/"level":"fatal".*revision 2 does not match its checksum.*keep the folder/);
}

test('a read fails, and the member stops', async () => {
  const member = await serve({ dataDirectory: await damagedFolder() });
  await expect(member.client.kv.get('account', { timeoutMs: 2_000 })).rejects.toThrow();
  await expectStopped(member);
});

test('no snapshot is saved', async () => {
  const member = await serve({ dataDirectory: await damagedFolder() });
  const path = join(temporaryFolder(), 'snapshot.db');
  const { code } = await ours({ args: [`--endpoints=${member.server.endpoint}`, 'snapshot', 'save', path] });
  expect(code).not.toBe(0);
  expect(existsSync(path)).toBe(false);
  await expectStopped(member);
});

test('a continuous backup gets no snapshot, and is not verified as intact', async () => {
  const location = temporaryFolder();
  const options = { dataDirectory: await damagedFolder(), flags: [`--backup-to=${location}`] };
  // The member may stop before it has served anybody.
  await serve(options).then(expectStopped, (error) => expect(error.message).toContain(DAMAGED));
  expect((await ours({ args: ['backup', 'verify', location] })).code).not.toBe(0);
});

test('the offline tools neither hash, restore nor copy it', async () => {
  const folder = await damagedFolder();
  const target = join(temporaryFolder(), 'target');
  for (const input of [
    { args: ['hashkv', folder] },
    { args: ['snapshot', 'restore', folder, '--skip-hash-check', `--data-dir=${target}`] },
    { args: ['backup', `--data-dir=${folder}`, `--backup-dir=${target}`], env: { ETCDCTL_API: '2' } },
  ]) {
    const { code, stderr } = await ours(input);
    expect([code > 0, stderr]).toEqual([true, expect.stringContaining(DAMAGED)]);
    expect(existsSync(join(target, 'store'))).toBe(false);
  }
});
