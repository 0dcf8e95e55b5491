/** Bursts of lists on one connection, and those of others beside them. */
import { Status } from '@quorate/grpc-server';
import { type RangeRequest, services } from '@quorate/proto';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { createServices, type Services } from '../../src/services/services.ts';
import { TestUnaryCall } from '../support/calls.ts';
import { type RunningMember, runMember } from '../support/running-member.ts';

const { Put, Range, Compact } = services['etcdserverpb.KV'];
/** That of the lines, whose timers the tests fire by hand. */
const POLL_MS = 10;
const KEYS = 40;
const VALUE_BYTES = 100_000;
const list = { key: Buffer.from('list/'), rangeEnd: Buffer.from('list0'), serializable: true };

let running: RunningMember;
let served: Services;
let timers: (() => void)[];
/** In the order of their answers. */
let answered: TestUnaryCall[];

/** Is backed up while it has `maxUnread` unread responses. */
class Connection {
  unread = 0;
  readonly #peer: string;
  readonly #maxUnread: number;

  constructor(peer: string, maxUnread = Number.POSITIVE_INFINITY) {
    this.#peer = peer;
    this.#maxUnread = maxUnread;
  }

  send({ path }: { path: string }, request: Uint8Array): TestUnaryCall {
    const handler = served.handlers.get(path)!;
    if (handler.kind !== 'unary') throw new Error('a unary handler is wanted');
    const call = new TestUnaryCall(path, {});
    const reply = (response: Uint8Array): void => {
      call.response = response;
      answered.push(call);
      this.unread++;
    };
    Object.defineProperties(call, {
      peer: { value: this.#peer },
      isBackedUp: { get: () => this.unread >= this.#maxUnread },
      reply: { value: reply },
    });
    handler.handle(request, call);
    return call;
  }

  list(changes: Partial<RangeRequest> = {}): TestUnaryCall {
    return this.send(Range, Range.request.encode({ ...list, ...changes }));
  }

  burst(count: number, changes: Partial<RangeRequest> = {}): TestUnaryCall[] {
    return Array.from({ length: count }, () => this.list(changes));
  }
}

const isOpen = ({ response, failure }: TestUnaryCall) => response === null && failure === null;

/** Lets everything run that does not wait for a client. */
async function settle(): Promise<void> {
  for (let turn = 0; turn < 2_000; turn++) await new Promise(setImmediate);
}

async function poll(): Promise<void> {
  for (const fire of timers.splice(0)) fire();
  await settle();
}

beforeEach(async () => {
  // The store's thread would take longer to start than a test takes.
  const inThread = { backend: null, schedule: setImmediate };
  running = await runMember({ storeLimits: { rangeCacheBytes: 0 } }, (world) => ({
    ...world,
    inThread,
    // The scheduler goes by the real clock.
    env: { ...world.env, scheduler: undefined },
  }));
  served = createServices(running.member, {});
  answered = [];
  const writer = new Connection('writer:1');
  const value = Buffer.alloc(VALUE_BYTES);
  for (let key = 0; key < KEYS; key++)
    writer.send(Put, Put.request.encode({ key: Buffer.from(`list/${key}`), value }));
  await vi.waitUntil(() => answered.length === KEYS, { timeout: 20_000 });
  answered = [];
  timers = [];
  const { env } = running.member;
  const { setTimer } = env;
  vi.spyOn(env, 'setTimer').mockImplementation((delayMs, fire) => {
    if (delayMs !== POLL_MS) return setTimer(delayMs, fire);
    timers.push(fire);
    return { cancel() {} };
  });
  // So that the machine's speed does not decide where a slice ends.
  let nowMs = env.monotonicMs();
  vi.spyOn(env, 'monotonicMs').mockImplementation(() => (nowMs += 0.5));
});

afterEach(async () => {
  vi.restoreAllMocks();
  served.close();
  await running.stop();
});

test.each([{}, { minModRevision: 1n }])('a burst waits for its own client to read: %o', async (changes) => {
  const stuck = new Connection('stuck:1', 2);
  const burst = stuck.burst(20, changes);
  await settle();
  // Those that fitted the window were under way.
  expect(answered.length).toBeLessThanOrEqual(6);
  const other = new Connection('other:1').list(changes);
  await settle();
  expect(other.response!.length).toBeGreaterThan(KEYS * VALUE_BYTES);
  for (let round = 0; round < 20 && burst.some(isOpen); round++) {
    stuck.unread = 0;
    await poll();
  }
  for (const { response } of burst) expect(Buffer.compare(response!, other.response!)).toBe(0);
  expect(timers).toEqual([]);
});

test("a burst that is read is passed by its connection's shorter lists, and by those of others", async () => {
  const busy = new Connection('busy:1', 100);
  // So that all of the burst has begun once, and waits in its line.
  busy.unread = 100;
  const burst = busy.burst(40);
  await settle();
  busy.unread = 0;
  for (const fire of timers.splice(0)) fire();
  for (let turn = 0; turn < 2_000 && answered.length === 0; turn++) await new Promise(setImmediate);
  const passing = [busy.list({ limit: 5n }), new Connection('other:1').list()];
  await settle();
  expect(answered.length).toBe(burst.length + passing.length);
  for (const call of passing) expect(answered.indexOf(call)).toBeLessThan(20);
});

/** Its lists are answered in the turn in which they start, as cached ones are. */
function quickConnection(): Connection {
  vi.mocked(running.member.env.monotonicMs).mockReturnValue(running.member.env.monotonicMs());
  const connection = new Connection('slow:1', 1);
  connection.unread = 1;
  return connection;
}

test('lists of different sizes take turns at a client that reads slowly', async () => {
  const slow = quickConnection();
  const burst = slow.burst(10, { limit: 2n });
  const long = slow.list();
  await settle();
  for (let round = 0; round < 2; round++) {
    slow.unread = 0;
    await poll();
  }
  expect([isOpen(long), burst.some(isOpen)]).toEqual([false, true]);
});

test('new lists do not take all the room that a waiting one needs', async () => {
  const slow = quickConnection();
  const long = slow.list();
  await settle();
  // The transport starts a call that it has held back as soon as there is room.
  slow.unread = 0;
  const next = slow.list({ limit: 2n });
  await poll();
  expect(isOpen(long)).toBe(false);
  slow.unread = 0;
  await poll();
  expect(isOpen(next)).toBe(false);
  expect(timers).toEqual([]);
});

test('small lists, those of one record and those over a Unix socket never wait', async () => {
  const stuck = new Connection('stuck:1', 0);
  stuck.list({ keysOnly: true });
  stuck.list({ limit: 1n });
  new Connection('local', 0).list();
  await settle();
  expect(answered).toHaveLength(3);
});

test('the newest list need not wait for a whole burst that a client behind a proxy leaves unread', async () => {
  const proxy = new Connection('proxy:1', 1);
  const burst = proxy.burst(20);
  const newest = proxy.list();
  await settle();
  const oldest = burst.find(isOpen)!;
  proxy.unread = 0;
  await poll();
  expect([isOpen(newest), isOpen(oldest), burst.some(isOpen)]).toEqual([false, false, true]);
});

test('a waiting list outlasts a compaction, and then reads the present state', async () => {
  const stuck = new Connection('stuck:1', 1);
  stuck.unread = 1;
  const call = stuck.list();
  const writer = new Connection('writer:1');
  const put = writer.send(Put, Put.request.encode({ key: Buffer.from('list/new') }));
  await vi.waitUntil(() => put.response, { timeout: 20_000 });
  const { revision } = running.member.store;
  const compact = writer.send(Compact, Compact.request.encode({ revision, physical: true }));
  await vi.waitUntil(() => compact.response, { timeout: 20_000 });
  stuck.unread = 0;
  await poll();
  expect(Range.response.decode(call.response!).kvs).toHaveLength(KEYS + 1);
});

test('waiting lists end when their callers go', async () => {
  const burst = new Connection('stuck:1', 0).burst(10);
  await settle();
  for (const call of burst) call.cancel();
  await poll();
  expect(burst.map(({ failure }) => failure?.status)).toEqual(burst.map(() => Status.CANCELLED));
  expect(timers).toEqual([]);
});
