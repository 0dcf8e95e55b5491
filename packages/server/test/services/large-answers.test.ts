/** Large answers wait for their clients and for memory, and nothing else waits with them. */
import { Status } from '@quorate/grpc-server';
import { RangeRequest_SortTarget as SortTarget, services } from '@quorate/proto';
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { TestUnaryCall } from '../support/calls.ts';
import { call } from '../support/direct-calls.ts';
import { type RunningMember, runMember } from '../support/running-member.ts';

const { Put, Range, Txn, Compact } = services['etcdserverpb.KV'];
const BYTES = 500_000;
const PATIENCE = { timeout: 60_000, interval: 5 };
const get = { key: Buffer.from('large'), serializable: true };
const list = { key: Buffer.from('list/'), rangeEnd: Buffer.from('list0'), serializable: true };

let running: RunningMember;
/** What the transport holds for other clients. */
let unreadBytes = 0;

class Connection {
  isBackedUp: boolean;
  readonly #peer: string;

  constructor(peer: string, isBackedUp = false) {
    this.#peer = peer;
    this.isBackedUp = isBackedUp;
  }

  send({ path, request }, fields: object): TestUnaryCall {
    const sent = new TestUnaryCall(path, {});
    Object.defineProperties(sent, {
      peer: { value: this.#peer },
      isBackedUp: { get: () => this.isBackedUp },
    });
    const bytes = request.encode(fields);
    running.services.handlers.get(path)!.handle(bytes, sent);
    // As with a real transport, the request is valid only during this turn.
    bytes.fill(0xee);
    return sent;
  }
}

const ended = (calls: TestUnaryCall[]) =>
  vi.waitUntil(() => calls.every(({ response, failure }) => response ?? failure), PATIENCE);
const waiters = () => Object.values(running.member.memory).reduce((sum, each) => sum + each.waiterCount, 0);
const put = (key: string, value: Buffer) =>
  call(running.services.handlers, Put, { key: Buffer.from(key), value });

beforeAll(async () => {
  running = await runMember({ unsafeNoFsync: true, memoryBytes: 128e6 });
  running.member.memory.responses.include(() => unreadBytes);
  await Promise.all(
    Array.from({ length: 50 }, (_, key) => put(`list/${key}`, Buffer.alloc(BYTES / 50, key))),
  );
  await put('large', Buffer.alloc(BYTES, 'l'));
});
afterEach(async () => {
  // Gets of the same turn share a value, and so would not wait.
  await new Promise<void>((resolve) => running.member.env.afterPoll(resolve));
  unreadBytes = 0;
  const { reads, write_results, waiting_calls } = running.member.memory;
  expect([waiters(), reads.heldBytes, write_results.heldBytes, waiting_calls.heldBytes]).toEqual([
    0, 0, 0, 0,
  ]);
});
afterAll(() => running.stop());

describe.each([
  ['gets', Range, get],
  ['lists', Range, list],
  ['filtered lists', Range, { ...list, minModRevision: 1 }],
  ['ranked lists', Range, { ...list, sortTarget: SortTarget.MOD, limit: 50 }],
  ['gets in a txn', Txn, { success: [{ requestRange: get }] }],
  ['lists in a txn', Txn, { success: [{ requestRange: list }] }],
])('large %s', (_, method, request) => {
  const burst = (on: Connection) => Array.from({ length: 10 }, () => on.send(method, request));

  test('wait for their own client to read, while small reads and other clients pass', async () => {
    const stuck = new Connection('stuck:1', true);
    const calls = burst(stuck);
    await vi.waitUntil(() => waiters() === calls.length, PATIENCE);
    const other = new Connection('other:1').send(method, request);
    await ended([other, stuck.send(Range, { ...list, keysOnly: true })]);
    expect(other.response!.length).toBeGreaterThan(BYTES);
    expect(waiters()).toBe(calls.length);
    stuck.isBackedUp = false;
    await ended(calls);
    for (const { response } of calls) expect(Buffer.compare(response!, other.response!)).toBe(0);
  });

  test('go on beside responses that others never read', async () => {
    unreadBytes = 1e9;
    const calls = burst(new Connection('reader:1'));
    await ended(calls);
    for (const { response } of calls) expect(response!.length).toBeGreaterThan(BYTES);
  });

  test('end when their callers go', async () => {
    const calls = burst(new Connection('stuck:1', true));
    await vi.waitUntil(() => waiters() === calls.length, PATIENCE);
    for (const each of calls) each.cancel();
    await ended(calls);
    expect(calls.map(({ failure }) => failure?.status)).toEqual(calls.map(() => Status.CANCELLED));
  });
});

test('a client behind a proxy passes the many lists of one that does not read', async () => {
  const stuck = new Connection('proxy:1', true);
  const calls = Array.from({ length: 30 }, () => stuck.send(Range, list));
  await vi.waitUntil(() => waiters() === calls.length, PATIENCE);
  await ended([new Connection('proxy:1').send(Range, list)]);
  expect(waiters()).toBe(calls.length);
  stuck.isBackedUp = false;
  await ended(calls);
});

test('a waiting list outlasts a compaction, and then reads the present state', async () => {
  const stuck = new Connection('stuck:1', true);
  const waiting = stuck.send(Range, list);
  await vi.waitUntil(() => waiters() === 1, PATIENCE);
  const { header } = await put('list/new', Buffer.alloc(1));
  await call(running.services.handlers, Compact, { revision: header!.revision, physical: true });
  stuck.isBackedUp = false;
  await ended([waiting]);
  expect(Range.response.decode(waiting.response!).kvs).toHaveLength(51);
});

test('a write that returns a large value waits unwritten, and then writes what was sent', async () => {
  const key = Buffer.from('swapped');
  await put('swapped', Buffer.alloc(BYTES, 'o'));
  const stuck = new Connection('stuck:1', true);
  const value = Buffer.alloc(10_000, 'n');
  const swap = { success: [{ requestPut: { key, value, prevKv: true } }] };
  const [kept, cancelled] = [stuck.send(Txn, swap), stuck.send(Put, { key, prevKv: true })];
  expect(waiters()).toBe(2);
  cancelled.cancel();
  await ended([cancelled]);
  stuck.isBackedUp = false;
  await ended([kept]);
  expect(Txn.response.decode(kept.response!).responses[0]!.responsePut!.prevKv!.value).toHaveLength(BYTES);
  const { kvs } = await call(running.services.handlers, Range, { key });
  expect([kvs[0]!.version, value.equals(kvs[0]!.value)]).toEqual([2n, true]);
});
