/** The queue of a lock or election may be larger than what fits into memory. */
import { services as rpc } from '@quorate/proto';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { TestStreamCall } from '../support/calls.ts';
import { call } from '../support/direct-calls.ts';
import { type RunningMember, runMember } from '../support/running-member.ts';

const KV = rpc['etcdserverpb.KV'];
const KEYS = 50;
/** A long name makes a few keys large. */
const longName = (start: string) => start.padEnd(1_000);
const name = Buffer.from(longName('data'));

let running: RunningMember;
let lastLease = 0n;

async function enqueue(queue: string, value = ''): Promise<void> {
  const lease = ++lastLease;
  await call(running.services.handlers, rpc['etcdserverpb.Lease'].LeaseGrant, { ID: lease, TTL: 600n });
  const key = Buffer.from(`${queue}/${lease.toString(16)}`);
  await call(running.services.handlers, KV.Put, { key, value: Buffer.from(value), lease });
}

beforeAll(async () => {
  running = await runMember({ unsafeNoFsync: true });
  for (let index = KEYS; index > 0; index--) await enqueue(longName('data'), `${index}`);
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
  const limit = vi.spyOn(member.memory.lock_keys, 'maxBytes', 'get').mockReturnValue(10_000);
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
    const { lock_keys, lock_calls } = running.member.memory;
    // One owner gets three quarters of an account.
    const limits = [lock_keys, lock_calls].map((each) =>
      vi.spyOn(each, 'maxBytes', 'get').mockReturnValue(130_000),
    );
    return () => {
      for (const limit of limits) limit.mockRestore();
    };
  });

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

  async function fill(queue: string): Promise<void> {
    for (let index = 0; index < 35; index++) await enqueue(queue);
  }

  test('queues share it, and a small queue still fits', async () => {
    const [a, b, c] = [longName('a'), longName('b'), longName('c')];
    for (const queue of [a, b, c]) await fill(queue);
    await enqueue('small');
    const [first, second] = [await answered(observe(a)), await answered(observe(b))];
    expect((await answered(observe(c))).ended?.message).toContain('--memory-limit');
    expect([first.ended, second.ended, (await answered(observe('small'))).ended]).toEqual([null, null, null]);
    first.cancel();
    expect((await answered(observe(c))).ended).toBeNull();
  });

  test('a queue that outgrows it ends its observers', async () => {
    const queues = ['x', 'y', 'z'].map(longName);
    for (const queue of queues) await enqueue(queue);
    const streams = await Promise.all(queues.map((queue) => answered(observe(queue))));
    for (const queue of queues) await fill(queue);
    await vi.waitFor(() => expect(streams.filter(({ ended }) => ended !== null)).toHaveLength(1), 30_000);
  });

  test('data under the name takes none', async () => {
    for (let index = 0; index < 200; index++)
      await call(running.services.handlers, KV.Put, { key: Buffer.from(longName(`orders/${index}`)) });
    const { key } = await call(running.services.handlers, Lock, { name: Buffer.from('orders') });
    expect(Buffer.from(key).toString()).toMatch(/^orders\/[0-9a-f]+$/);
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
