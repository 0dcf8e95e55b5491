/** A lock's or election's name may be the prefix of more data than fits into memory. */
import { services as rpc } from '@quorate/proto';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { call } from '../support/direct-calls.ts';
import { type RunningMember, runMember } from '../support/running-member.ts';

const KV = rpc['etcdserverpb.KV'];
const KEYS = 50;
const name = Buffer.from('data');
const keyOf = (index: number) => Buffer.from(`data/${index}`.padEnd(1_000));

let running: RunningMember;
beforeAll(async () => {
  running = await runMember({ unsafeNoFsync: true });
  for (let index = KEYS; index > 0; index--)
    await call(running.services.handlers, KV.Put, { key: keyOf(index), value: Buffer.from(`${index}`) });
});
afterAll(() => running.stop());

test('Leader keeps only the oldest record', async () => {
  const { member, services } = running;
  const range = vi.spyOn(member.store, 'range');
  onTestFinished(() => range.mockRestore());
  const { kv } = await call(services.handlers, rpc['v3electionpb.Election'].Leader, { name });
  expect(Buffer.from(kv!.value).toString()).toBe(`${KEYS}`);
  expect(range.mock.calls.map(([{ limit }]) => limit)).toEqual([1]);
});

test('Lock is refused if the keys alone do not fit, and leaves no key', async () => {
  const { member, services } = running;
  const limit = vi.spyOn(member.limits, 'maxCallBytes', 'get').mockReturnValue(20_000);
  onTestFinished(() => limit.mockRestore());
  await expect(call(services.handlers, rpc['v3lockpb.Lock'].Lock, { name })).rejects.toThrow(
    '--memory-limit',
  );
  const all = { key: name, rangeEnd: Buffer.from('datb'), countOnly: true };
  expect((await call(services.handlers, KV.Range, all)).count).toBe(BigInt(KEYS));
});
