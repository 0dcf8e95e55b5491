/** Reads while the transport holds too many unread responses. */
import { RangeRequest_SortTarget as SortTarget, services } from '@quorate/proto';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { createServices, type Services } from '../../src/services/services.ts';
import { TestUnaryCall } from '../support/calls.ts';
import { type RunningMember, runMember } from '../support/running-member.ts';

const { Put, Range, Txn } = services['etcdserverpb.KV'];
/** The throttle's, whose timer the tests fire by hand. */
const PERIOD_MS = 10;
const BYTES = 1_000_000;
const get = { key: Buffer.from('large'), serializable: true };
const list = { key: Buffer.from('list/'), rangeEnd: Buffer.from('list0'), serializable: true };

let running: RunningMember;
let throttled: Services;
let excessBytes: number;
/** How fast the excess grows in a period. */
let growthBytes: number;
let timers: (() => void)[];

function send({ path }: { path: string }, request: Uint8Array): TestUnaryCall {
  const handler = throttled.handlers.get(path)!;
  if (handler.kind !== 'unary') throw new Error('a unary handler is wanted');
  const call = new TestUnaryCall(path, {});
  handler.handle(request, call);
  return call;
}

/** Lets everything run that does not wait for the throttle. */
async function settle(): Promise<void> {
  for (let turn = 0; turn < 200; turn++) await new Promise(setImmediate);
}

async function passPeriods(count: number): Promise<void> {
  await settle();
  for (let period = 0; period < count; period++) {
    excessBytes += growthBytes;
    for (const fire of timers.splice(0)) fire();
    await settle();
  }
}

/** Lets the backlog be tolerated, and then grow beyond that. */
async function useUpTolerance(): Promise<void> {
  for (let count = 0; count < 10; count++) send(Range, Range.request.encode(get));
  await passPeriods(11);
}

async function start(rangeCacheBytes: number, memoryBytes = 4_000 * BYTES): Promise<void> {
  // The store's thread would take longer to start than a test takes.
  const inThread = { backend: null, schedule: setImmediate };
  running = await runMember({ memoryBytes, storeLimits: { rangeCacheBytes } }, (world) => ({
    ...world,
    inThread,
  }));
  excessBytes = growthBytes = 100 * BYTES;
  throttled = createServices(running.member, { excessResponseBytes: () => excessBytes });
  const put = (key: string, bytes: number) =>
    send(Put, Put.request.encode({ key: Buffer.from(key), value: Buffer.alloc(bytes, key) }));
  for (let key = 0; key < 100; key++) put(`list/${key}`, BYTES / 100);
  const last = put('large', BYTES);
  await vi.waitUntil(() => last.response, { timeout: 20_000 });
  timers = [];
  const { env } = running.member;
  const { setTimer } = env;
  vi.spyOn(env, 'setTimer').mockImplementation((delayMs, fire) => {
    if (delayMs !== PERIOD_MS) return setTimer(delayMs, fire);
    timers.push(fire);
    return { cancel() {} };
  });
}

afterEach(async () => {
  vi.restoreAllMocks();
  throttled.close();
  await running.stop();
});

describe.each([
  ['gets', Range, Range.request.encode(get)],
  ['lists', Range, Range.request.encode(list)],
  ['filtered lists', Range, Range.request.encode({ ...list, minModRevision: 1 })],
  ['ranked lists', Range, Range.request.encode({ ...list, sortTarget: SortTarget.MOD, limit: 100 })],
  ['gets in a txn', Txn, Txn.request.encode({ success: [{ requestRange: get }] })],
  ['lists in a txn', Txn, Txn.request.encode({ success: [{ requestRange: list }] })],
])('large %s', (_, method, request) => {
  beforeEach(() => start(0));
  const crowd = () => Array.from({ length: 10 }, () => send(method, request));
  const answered = (calls: TestUnaryCall[]) => calls.filter(({ response }) => response !== null);

  test('wait until the responses are read, while small reads pass', async () => {
    const calls = crowd();
    const small = [
      { ...get, key: Buffer.from('list/1') },
      { ...list, limit: 3 },
      { ...list, keysOnly: true },
    ].map((range) => send(Range, Range.request.encode(range)));
    await settle();
    expect([answered(calls).length, answered(small).length]).toEqual([0, 3]);
    excessBytes = growthBytes = 0;
    const unhindered = send(method, request);
    await passPeriods(1);
    expect(unhindered.response!.length).toBeGreaterThan(BYTES);
    for (const { response } of calls) expect(Buffer.compare(response!, unhindered.response!)).toBe(0);
  });

  test('go on slowly if they never are', async () => {
    await useUpTolerance();
    const calls = crowd();
    await passPeriods(10);
    expect(answered(calls).length).toBeLessThanOrEqual(4);
    await passPeriods(50);
    expect(answered(calls)).toHaveLength(calls.length);
  });

  test('run at full speed beside a backlog that stays as it is', async () => {
    growthBytes = 0;
    const calls = crowd();
    await passPeriods(10);
    expect(answered(calls)).toHaveLength(calls.length);
  });

  test('take turns with a stream of large gets', async () => {
    await useUpTolerance();
    // A list whose time slice ends leaves the rest of its turn to the gets, so real time must not decide
    // that.
    const { env } = running.member;
    let nowMs = env.monotonicMs();
    vi.spyOn(env, 'monotonicMs').mockImplementation(() => (nowMs += 0.5));
    const sendGet = () => send(Range, Range.request.encode(get));
    let rivals = [sendGet(), sendGet()];
    const call = send(method, request);
    for (let period = 0; period < 160 && call.response === null; period++) {
      await passPeriods(1);
      rivals = rivals.map((rival) => (rival.response === null ? rival : sendGet()));
    }
    expect(answered([call])).toHaveLength(1);
  });

  test('end when their callers go', async () => {
    const calls = crowd();
    await settle();
    for (const call of calls) call.cancel();
    await passPeriods(1);
    expect(calls.map(({ failure }) => failure?.status)).toEqual(calls.map(() => 1));
    expect(timers).toEqual([]);
  });
});

test('a cached list takes no memory, and does not wait', async () => {
  await start(10 * BYTES);
  for (excessBytes of [0, 0, 0, 0, BYTES]) {
    const call = send(Range, Range.request.encode(list));
    await settle();
    expect(call.response?.length).toBeGreaterThan(BYTES);
  }
});

test.each([
  { memoryMb: 4_000, excessMb: 200, passes: true },
  { memoryMb: 4_000, excessMb: 300, passes: false },
  { memoryMb: 512, excessMb: 50, passes: false },
])(
  'a backlog that has grown is tolerated if there is memory for it: %o',
  async ({ memoryMb, excessMb, passes }) => {
    await start(0, memoryMb * BYTES);
    excessBytes = BYTES;
    growthBytes = 0;
    await useUpTolerance();
    excessBytes = excessMb * BYTES;
    const { env } = running.member;
    const { monotonicMs } = env;
    vi.spyOn(env, 'monotonicMs').mockImplementation(() => monotonicMs() + 20_000);
    const call = send(Range, Range.request.encode(list));
    await passPeriods(1);
    expect(call.response !== null).toBe(passes);
  },
);
