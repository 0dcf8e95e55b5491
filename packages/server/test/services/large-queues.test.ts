/** A lock's or election's name may be the prefix of more data than fits into memory. */
import { services as rpc } from '@quorate/proto';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { TestStreamCall } from '../support/calls.ts';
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

describe('with room for 100 kB', () => {
  const { Observe } = rpc['v3electionpb.Election'];
  const { Lock } = rpc['v3lockpb.Lock'];
  beforeAll(() => {
    const limit = vi.spyOn(running.member.limits, 'maxCallBytes', 'get').mockReturnValue(200_000);
    return () => limit.mockRestore();
  });

  const put = (key: string) => call(running.services.handlers, KV.Put, { key: Buffer.from(key) });

  function observe(name: string): TestStreamCall {
    const stream = new TestStreamCall(Observe.path, {}).open(running.services.handlers.get(Observe.path)!);
    stream.send(Observe.request.encode({ name: Buffer.from(name) }));
    onTestFinished(() => stream.cancel());
    return stream;
  }

  async function answered(stream: TestStreamCall): Promise<TestStreamCall> {
    await vi.waitUntil(() => stream.messages.length > 0 || stream.ended !== null, 30_000);
    return stream;
  }

  async function fill(prefix: string): Promise<void> {
    for (let index = 0; index < 40; index++) await put(`${prefix}/${index}`.padEnd(1_000));
  }

  test('nested names share it, and a small queue needs none', async () => {
    await fill('a/b/c');
    await put('small/key');
    const [first, second] = [await answered(observe('a')), await answered(observe('a/b'))];
    expect((await answered(observe('a/b/c'))).ended?.message).toContain('--memory-limit');
    expect([first.ended, second.ended, (await answered(observe('small'))).ended]).toEqual([null, null, null]);
    first.cancel();
    expect((await answered(observe('a/b/c'))).ended).toBeNull();
  });

  test('a queue that outgrows it ends its observers', async () => {
    await put('x/y/z/first');
    const streams = await Promise.all(['x', 'x/y', 'x/y/z'].map((name) => answered(observe(name))));
    await fill('x/y/z');
    await vi.waitFor(() => expect(streams.filter(({ ended }) => ended !== null)).toHaveLength(1), 30_000);
  });

  test('long names of waiting calls count, until those end', async () => {
    const long = 'n'.repeat(10_000);
    const first = observe(long);
    expect(observe(long).ended?.message).toContain('too many requests');
    await expect(call(running.services.handlers, Lock, { name: Buffer.from(long) })).rejects.toThrow(
      'too many requests',
    );
    first.cancel();
    await call(running.services.handlers, Lock, { name: Buffer.from(long) });
    expect(observe(long).ended).toBeNull();
  });
});
