/** Shared sessions, permits, rate limits, schedules and shards: in a test cluster, and on etcd. */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { AlarmRequest_AlarmAction, AlarmType, services } from '@quorate/proto';
import { findEtcd, startEtcd } from '@quorate/testing';
import { startTestCluster } from '@quorate/testing/test-cluster';
import {
  afterAll,
  afterEach,
  beforeAll,
  beforeEach,
  describe,
  expect,
  onTestFinished,
  test,
  vi,
} from 'vitest';
import { type Clock, systemClock } from '../../packages/client/src/base/clock.ts';
import { localError } from '../../packages/client/src/base/errors.ts';
import {
  allKeys,
  type Client,
  type ConnectOptions,
  connect,
  type LockScope,
  lock,
  type MissedTicks,
  type Namespace,
  op,
  openLeaseSession,
  prefix,
  type ScheduleOptions,
  type TickScope,
} from '../../packages/client/src/index.ts';
import { Txn } from '../../packages/client/src/kv/txn.ts';
import {
  listPermits,
  listRateLimiters,
  listSchedules,
  listShards,
  readSchedule,
} from '../../packages/client/src/recipes/index.ts';

const kinds = ['quorate', ...(findEtcd() === null ? [] : ['etcd'])];
if (kinds.length === 1) console.warn('SKIPPED: etcd is not installed: only our server is tested');

const eventually = (assertion: () => unknown) => vi.waitFor(assertion, { timeout: 60_000, interval: 10 });
const times = <T>(count: number, run: (index: number) => T) =>
  Promise.all(Array.from({ length: count }, (_, i) => run(i)));
/** Long enough for a stalled machine. */
const HOLD = { ttlSec: 60 };
const HOUR_MS = 3_600_000;

/** Its time of day stands still until it is set. Timers of over a second fire then, and not by themselves. */
function manualClock(iso: string): Clock & { set(iso: string): void; fire(): void } {
  let wallMs = Date.parse(iso);
  const held = new Set<() => void>();
  const fire = () => {
    for (const callback of [...held]) if (held.delete(callback)) callback();
  };
  return {
    wallMs: () => wallMs,
    monotonicMs: systemClock.monotonicMs,
    setTimer(delayMs, callback, isBackground) {
      if (delayMs <= 1_000) return systemClock.setTimer(delayMs, callback, isBackground);
      held.add(callback);
      return { cancel: () => held.delete(callback) };
    },
    set(next) {
      wallMs = Date.parse(next);
      fire();
    },
    fire,
  };
}

describe.each(kinds)('on %s', (kind) => {
  let endpoint = '';
  let stop: () => Promise<unknown>;
  let root = '';
  let count = 0;
  let app: Namespace;
  const open = (options: Partial<ConnectOptions> = {}): Client => {
    const client = connect({ endpoints: endpoint, callTimeoutMs: 60_000, ...options });
    onTestFinished(() => client.close());
    return client;
  };
  /** Another program. */
  const replica = (options: Partial<ConnectOptions> = {}) => open(options).namespace(root);
  beforeAll(async () => {
    const server = kind === 'etcd' ? await startEtcd() : await startTestCluster();
    endpoint = 'endpoint' in server ? server.endpoint : server.endpoints[0]!;
    stop = () => server.stop();
  });
  afterAll(() => stop?.());
  beforeEach(() => {
    root = `app-${++count}/`;
    app = replica();
  });
  afterEach(() => vi.restoreAllMocks());
  const keys = (length: number) => eventually(async () => expect(await app.kv.count(allKeys())).toBe(length));
  const writes = async ({ guard }: LockScope) =>
    (await replica().kv.txn().if(guard).do(op.get('x')).commit()).succeeded;

  describe('withLock', () => {
    test('costs two writes once its client has a session', async () => {
      const clock = { ...systemClock, setTimer: () => ({ cancel() {} }) };
      const calls: string[] = [];
      const client = replica({ clock, onCall: ({ method }) => void calls.push(method) });
      await times(10, (i) => client.withLock(`l${i}`, () => {}, HOLD));
      await client.namespace('inner/').withLock('l0', () => {}, HOLD);
      expect(calls).toEqual(['LeaseGrant', ...Array(22).fill('Txn')]);
    });

    test('serves the callers of several clients in the order of their arrival', async () => {
      await using session = await openLeaseSession(app, HOLD);
      const held = await lock(session, 'l');
      const clients = [app, app, replica(), app, app, replica(), app];
      const order: number[] = [];
      const calls = [];
      for (const [at, client] of clients.entries()) {
        calls.push(client.withLock('l', () => order.push(at), HOLD));
        await keys(at + 2);
      }
      await held.unlock();
      await Promise.all(calls);
      expect(order).toEqual([0, 1, 2, 3, 4, 5, 6]);
    });

    test('a release that fails is repeated, although another holder keeps the session', async () => {
      const done = Promise.withResolvers<void>();
      const long = app.withLock('long', () => done.promise, HOLD);
      await keys(1);
      const refuseRelease = () =>
        vi.spyOn(Txn.prototype, 'commit').mockRejectedValueOnce(localError('STATUS', 'refused'));
      await app.withLock('short', refuseRelease, HOLD);
      expect(await replica().withLock('short', () => 'free', HOLD)).toBe('free');
      done.resolve();
      await long;
    });

    test('a session is renewed for a holder that outlasts it, revoked after it, and replaced if it is gone', async () => {
      const clock = manualClock('2030-01-01');
      const calls: string[] = [];
      const client = replica({ clock, onCall: ({ method }) => void calls.push(method) });
      const leaseOfHolder = async () => (await app.kv.range(prefix('l/'))).kvs[0]!.lease;
      await app.lease.revoke(await client.withLock('l', leaseOfHolder, HOLD));
      const outlast = () => {
        clock.fire();
        return eventually(() => expect(calls.join()).toContain('LeaseKeepAlive')).then(leaseOfHolder);
      };
      const lease = await client.withLock('l', outlast, HOLD);
      await eventually(async () => expect(await app.lease.list()).not.toContain(lease));
    });

    test('waitMs bounds the wait, and not the work', async () => {
      const slow = ({ signal }: LockScope) =>
        times(2, (i) =>
          expect(
            (i === 0 ? app : replica()).withLock('l', () => 'ran', { ...HOLD, waitMs: 30 }),
          ).rejects.toMatchObject({ code: 'WAIT_TIMED_OUT' }),
        ).then(() => signal.aborted);
      const clock = {
        ...systemClock,
        setTimer: (ms: number, run: () => void) => systemClock.setTimer(ms * 50, run),
      };
      expect(await replica({ clock }).withLock('l', slow, { ...HOLD, waitMs: 0 })).toBe(false);
      await keys(0);
    });

    test('waitMs also bounds an outage', async () => {
      const client = replica();
      vi.spyOn(client.lease, 'grant').mockReturnValue(new Promise(() => {}));
      await expect(client.withLock('l', () => {}, { waitMs: 0 })).rejects.toMatchObject({
        code: 'WAIT_TIMED_OUT',
      });
    });

    test.skipIf(kind !== 'etcd')('a program that has used it ends by itself', () => {
      const program = `const { connect } = await import(${JSON.stringify(import.meta.resolve('../../packages/client/src/index.ts'))});
        console.log(await connect('${endpoint}').withLock('ends', () => 'done', { ttlSec: 3_000 }));`;
      const flags = ['--conditions=@quorate/source', '--input-type=module', '-e', program];
      expect(spawnSync(process.execPath, flags, { encoding: 'utf8', timeout: 100_000 })).toMatchObject({
        status: 0,
        stdout: 'done\n',
      });
    });
  });

  describe('withPermit', () => {
    test('admits as many as it has permits, in order, and lists them', async () => {
      const clients = [app, replica(), app, app, replica(), app, app];
      const started: number[] = [];
      const gates = clients.map(() => Promise.withResolvers<void>());
      const calls = [];
      for (const [at, client] of clients.entries()) {
        const work = async (scope: LockScope) => {
          started.push(at);
          await gates[at]!.promise;
          return writes(scope);
        };
        calls.push(client.withPermit('p', 3, work, HOLD));
        await keys(at + 1);
      }
      expect(await listPermits(app)).toMatchObject([
        { name: 'p', limit: 3, holders: [{}, {}, {}], waiting: 4 },
      ]);
      // The holders end in another order than they began.
      for (const [step, ending] of [1, 3, 0, 2].entries()) {
        await eventually(() => expect(started).toEqual([0, 1, 2, 3, 4, 5, 6].slice(0, 3 + step)));
        gates[ending]!.resolve();
      }
      for (const gate of gates) gate.resolve();
      expect(await Promise.all(calls)).toEqual(Array(7).fill(true));
      await keys(0);
    });

    test('never has more holders than permits', async () => {
      const clients = [app, replica(), replica()];
      let [holders, most] = [0, 0];
      const work = async () => {
        most = Math.max(most, ++holders);
        await app.kv.get('x');
        holders--;
      };
      await times(60, (i) => clients[i % 3]!.withPermit('p', 4, work, HOLD));
      expect(most).toBeLessThanOrEqual(4);
    });

    test('tells a caller that disagrees on the number, until the others have left', async () => {
      const disagree = () =>
        times(3, (i) =>
          expect(replica().withPermit('p', [4, 50, 6][i]!, () => {})).rejects.toThrow(
            '"p" is in use with 5 permits',
          ),
        );
      await app.withPermit('p', 5, disagree, HOLD);
      expect(await app.withPermit('p', 6, () => 'ran', HOLD)).toBe('ran');
      await expect(app.withPermit('p', 0, () => {})).rejects.toThrow('a whole number from 1');
      await expect(app.withPermit('a/b', 1, () => {})).rejects.toThrow('a name has');
    });
  });

  describe('rateLimiter', () => {
    const RATE = { limit: 10, perMs: HOUR_MS };

    test('admits a call with all of its cost or not at all', async () => {
      const limiter = app.rateLimiter('api', RATE);
      const decisions = await times(3, () => limiter.take('k', { cost: 4 }));
      expect(decisions.map(({ allowed, remaining }) => `${allowed} ${remaining}`)).toEqual([
        'true 6',
        'true 2',
        'false 2',
      ]);
      void limiter.refund('k', { cost: 4 });
      expect(await limiter.take('k', { cost: 6 })).toMatchObject({ allowed: true, remaining: 0 });
      for (const options of [{ cost: 0 }, { cost: 11 }, { cost: 1.5 }, { weight: 2 }, 2])
        await expect(limiter.take('k', options)).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
    });

    test('admits exactly the limit for each key, whatever the clocks of the callers say', async () => {
      const clients = [
        app,
        replica({ clock: manualClock('2001-01-01') }),
        replica({ clock: manualClock('2099-01-01') }),
      ];
      const decisions = await times(30, (i) => clients[i % 3]!.rateLimiter('api', RATE).take('ann'));
      const { true: allowed, false: refused } = Object.groupBy(decisions, (each) => `${each.allowed}`);
      expect(allowed!.map(({ remaining }) => remaining).sort()).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
      for (const { retryAfterMs } of refused!) expect(retryAfterMs / HOUR_MS).toBeCloseTo(1, 1);
      expect(await app.rateLimiter('api', RATE).take('a/ü')).toMatchObject({
        allowed: true,
        remaining: 9,
        retryAfterMs: 0,
      });
      expect(await listRateLimiters(app)).toEqual([{ name: 'api', keys: 2 }]);
    });

    test('the calls of a turn share a write, and a refusal makes none', async () => {
      const limiter = app.rateLimiter('api', RATE);
      await times(10, () => limiter.take());
      expect((await app.kv.range(allKeys())).kvs.map(({ version }) => version)).toEqual([1]);
      const { header } = await app.kv.range('x');
      expect((await limiter.take()).allowed).toBe(false);
      expect((await app.kv.range('x')).header.revision).toBe(header.revision);
    });

    test('a limiter of the same name with a shorter window neither cuts nor fills the longer one', async () => {
      const hourly = app.rateLimiter('api', { limit: 2, perMs: HOUR_MS });
      await hourly.take('k');
      expect((await app.rateLimiter('api', { limit: 5, perMs: 100 }).take('k')).remaining).toBe(4);
      expect((await hourly.take('k')).allowed).toBe(true);
      expect((await hourly.take('k')).retryAfterMs / HOUR_MS).toBeCloseTo(1, 1);
    });

    test('takes an admission back, and forgets a key', async () => {
      const limiter = app.rateLimiter('api', RATE);
      await limiter.refund('k');
      await times(10, () => limiter.take('k'));
      await limiter.refund('k');
      expect((await times(2, () => limiter.take('k'))).map(({ allowed }) => allowed)).toEqual([true, false]);
      await limiter.reset('k');
      expect((await limiter.take('k')).remaining).toBe(9);
    });

    test('has room again after its window, and an idle key vanishes', async () => {
      const limiter = app.rateLimiter('api', { limit: 1, perMs: 300 });
      const beganMs = performance.now();
      await limiter.take();
      await eventually(async () => expect((await limiter.take()).allowed).toBe(true));
      expect(performance.now() - beganMs).toBeGreaterThanOrEqual(300);
      await keys(0);
    });

    test('refuses what it cannot count', async () => {
      for (const rate of [{ limit: 0, perMs: 1 }, { limit: 1.5, perMs: 1 }, { limit: 1 }])
        expect(() => app.rateLimiter('api', rate as typeof RATE)).toThrow('whole numbers');
      await expect(app.rateLimiter('api', RATE).take(7 as never)).rejects.toThrow('must be a string');
    });
  });

  describe('schedule', () => {
    function start(
      clock: Clock,
      cron: string,
      work: (scope: TickScope) => unknown,
      options: ScheduleOptions = {},
    ) {
      const stopping = new AbortController();
      // On Quorate, the given clock stands for the cluster's, and the replica's own is years off.
      const client = replica({ clock: kind === 'etcd' ? clock : { ...clock, wallMs: () => 2e12 } });
      if (kind !== 'etcd') vi.spyOn(client, 'now').mockImplementation(async () => clock.wallMs());
      const done = client.schedule('job', cron, work, {
        ...HOLD,
        ...options,
        signal: stopping.signal,
      });
      return () => {
        stopping.abort();
        return done;
      };
    }
    const hourOf = ({ tick }: Pick<TickScope, 'tick'>) => tick.toISOString().slice(11, 16);
    /** Sets the clock until the schedule has noticed, since it may have been about to sleep. */
    const reach = (clock: ReturnType<typeof manualClock>, now: string, next: string) =>
      eventually(async () => {
        clock.set(now);
        expect(await readSchedule(app, 'job')).toMatchObject({ next: new Date(next), running: null });
      });

    test('runs each tick in one replica, catches up, and tells the last and the next run', async () => {
      const clock = manualClock('2030-01-01T00:30Z');
      const runs: string[] = [];
      const stops = [1, 2, 3].map(() => start(clock, '0 * * * *', (scope) => runs.push(hourOf(scope))));
      await keys(4);
      await reach(clock, '2030-01-01T01:00Z', '2030-01-01T02:00Z');
      await reach(clock, '2030-01-01T04:10Z', '2030-01-01T05:00Z');
      expect(await listSchedules(app)).toMatchObject([
        {
          name: 'job',
          replicas: 3,
          timeZone: 'UTC',
          last: { tick: new Date('2030-01-01T04:00Z'), error: null },
        },
      ]);
      await Promise.all(stops.map((each) => each()));
      expect(runs).toEqual(['01:00', '02:00', '03:00', '04:00']);
    });

    test('waits for room in a full store and repeats no tick, and shards wait too', async () => {
      const warn = vi.spyOn(console, 'error').mockImplementation(() => {});
      const warned = (count: number) => eventually(() => expect(warn).toHaveBeenCalledTimes(count));
      const { maintenance, rpc } = open();
      onTestFinished(() => maintenance.disarm());
      const alarm = {
        action: AlarmRequest_AlarmAction.ACTIVATE,
        memberID: (await app.kv.range('x')).header.memberId,
        alarm: AlarmType.NOSPACE,
      };
      const clock = manualClock('2030-01-01T00:30Z');
      const runs: string[] = [];
      const work = async (scope: TickScope) => {
        if (runs.push(hourOf(scope)) === 1)
          await rpc.unary(services['etcdserverpb.Maintenance'].Alarm, alarm, 'write');
      };
      const stop = start(clock, '0 * * * *', work);
      await keys(2);
      await eventually(() => {
        clock.set('2030-01-01T02:10Z');
        expect(warn.mock.calls).toEqual([[expect.stringContaining('"job" has to wait for room')]]);
      });
      const stopEarly = start(clock, '0 * * * *', work);
      await warned(2);
      await stopEarly();
      const [stopping, owned] = [new AbortController(), Promise.withResolvers<unknown>()];
      const owning = app.shards('one', 1, owned.resolve, { ...HOLD, signal: stopping.signal });
      await warned(3);
      await maintenance.disarm();
      await owned.promise;
      await reach(clock, '2030-01-01T02:10Z', '2030-01-01T03:00Z');
      stopping.abort();
      await Promise.all([owning, stop()]);
      expect(runs).toEqual(['01:00', '02:00']);
    });

    test('reports the ticks that passed without a replica, and runs the latest', async () => {
      const clock = manualClock('2030-01-01T00:30Z');
      const first = start(clock, '0 * * * *', () => {});
      await keys(2);
      await first();
      const seen: unknown[] = [];
      clock.set('2031-01-01T04:10Z');
      const second = start(clock, '0 * * * *', ({ tick }) => seen.push(tick), {
        onMissed: (missed: MissedTicks) => seen.push(missed),
      });
      await reach(clock, '2031-01-01T04:10Z', '2031-01-01T05:00Z');
      await second();
      expect(seen).toEqual([
        { first: new Date('2030-01-01T01:00Z'), last: new Date('2031-01-01T03:00Z') },
        new Date('2031-01-01T04:00Z'),
      ]);
    });

    test('runs a tick again under a new token when its runner has lost its lease', async () => {
      const clock = manualClock('2030-01-01T00:30Z');
      const runs: TickScope[] = [];
      const work = async (scope: TickScope) => {
        if (runs.push(scope) > 1) return;
        const { kvs } = await app.kv.range(prefix('/quorate/schedules/job/replicas/'));
        await Promise.all([once(scope.signal, 'abort'), app.lease.revoke(kvs[0]!.lease)]);
      };
      const end = start(clock, '0 * * * *', work);
      await keys(2);
      await reach(clock, '2030-01-01T01:00Z', '2030-01-01T02:00Z');
      expect(runs.map((run) => [hourOf(run), run.attempt])).toEqual([
        ['01:00', 1],
        ['01:00', 2],
      ]);
      expect(runs[1]!.revision).toBeGreaterThan(runs[0]!.revision);
      expect([await writes(runs[0]!), await writes(runs[1]!)]).toEqual([false, true]);
      await end();
    });

    test('reports and records an error, and goes on', async () => {
      const clock = manualClock('2030-01-01T00:30Z');
      const failed: string[] = [];
      const end = start(clock, '0 * * * *', () => Promise.reject(new Error('no paper')), {
        onError: (_, tick) => failed.push(hourOf({ tick })),
      });
      await keys(2);
      await reach(clock, '2030-01-01T02:00Z', '2030-01-01T03:00Z');
      await end();
      expect([failed, (await readSchedule(app, 'job'))!.last!.error]).toEqual([
        ['01:00', '02:00'],
        'no paper',
      ]);
    });

    test.each([
      [localError('DEADLINE_EXCEEDED', 'the other cluster is slow'), 'the other cluster is slow'],
      [{ status: 503 }, '{"status":503}'],
    ])('an error of the job is its own, whatever it looks like: %s', async (thrown, error) => {
      const clock = manualClock('2030-01-01T00:30Z');
      const onError = vi.fn();
      const end = start(clock, '0 * * * *', () => Promise.reject(thrown), { onError });
      await keys(2);
      await reach(clock, '2030-01-01T02:00Z', '2030-01-01T03:00Z');
      await end();
      expect(onError.mock.calls.map(([each]) => each)).toEqual([thrown, thrown]);
      expect((await readSchedule(app, 'job'))!.last).toMatchObject({ error });
    });

    test('an error of onError ends the replica, and does not repeat the tick', async () => {
      const clock = manualClock('2030-01-01T00:30Z');
      const thrown = localError('DEADLINE_EXCEEDED', 'the pager is slow');
      const client = replica({ clock });
      vi.spyOn(client, 'now').mockResolvedValue(null);
      const fail = () => Promise.reject(thrown);
      const ended = client
        .schedule('job', '0 * * * *', fail, { ...HOLD, onError: fail })
        .catch((error) => error);
      await keys(2);
      await reach(clock, '2030-01-01T01:00Z', '2030-01-01T02:00Z');
      expect(await ended).toBe(thrown);
    });

    test('no finished tick runs again after its prefix is deleted', async () => {
      const clock = manualClock('2030-01-01T00:30Z');
      const runs: string[] = [];
      const stops = [1, 2].map(() => start(clock, '0 * * * *', (scope) => runs.push(hourOf(scope))));
      await keys(3);
      await reach(clock, '2030-01-01T02:10Z', '2030-01-01T03:00Z');
      await app.kv.delete(prefix('/quorate/schedules/job/'));
      await reach(clock, '2030-01-01T02:10Z', '2030-01-01T03:00Z');
      await reach(clock, '2030-01-01T03:00Z', '2030-01-01T04:00Z');
      await Promise.all(stops.map((each) => each()));
      expect(runs).toEqual(['01:00', '02:00', '03:00']);
    });

    test.runIf(kind === 'etcd').each([
      ['ahead', '2030-01-01T09:30Z', '2030-01-01T10:00Z'],
      ['behind', '2029-12-31T17:30Z', '2029-12-31T18:00Z'],
    ])('the harm of a clock that is %s ends with its replica', async (_, wrongTime, wrongNext) => {
      const warn = vi.spyOn(console, 'error').mockImplementation(() => {});
      const [right, wrong] = [manualClock('2030-01-01T00:30Z'), manualClock(wrongTime)];
      const runs: string[] = [];
      const first = start(right, '0 * * * *', (scope) => runs.push(hourOf(scope)));
      await keys(2);
      await reach(right, '2030-01-01T01:10Z', '2030-01-01T02:00Z');
      await first();
      const second = start(wrong, '0 * * * *', () => {});
      await reach(wrong, wrongTime, wrongNext);
      await second();
      const third = start(right, '0 * * * *', (scope) => runs.push(hourOf(scope)));
      await reach(right, '2030-01-01T01:10Z', '2030-01-01T02:00Z');
      await reach(right, '2030-01-01T02:00Z', '2030-01-01T03:00Z');
      await third();
      expect(runs).toEqual(['01:00', '02:00']);
      expect(warn.mock.calls).toEqual([
        [expect.stringContaining('the clock of one of its replicas is wrong')],
      ]);
    });

    test('a new expression holds from its start, after the ticks of the old one', async () => {
      const clock = manualClock('2030-01-01T00:30Z');
      const first = start(clock, '0 * * * *', () => {});
      await keys(2);
      await first();
      clock.set('2030-01-01T02:05Z');
      const runs: string[] = [];
      const second = start(clock, '*/10 * * * *', (scope) => runs.push(hourOf(scope)));
      await reach(clock, '2030-01-01T02:05Z', '2030-01-01T02:10Z');
      await second();
      expect(runs).toEqual(['01:00', '02:00']);
    });

    test.each([
      ['61 * * * *', 'UTC', 'cannot schedule'],
      ['2030-01-01T00:00:00', 'UTC', 'not a cron expression'],
      ['* * * * *', 'Mars/Olympus', 'cannot schedule'],
      ['0 3 * * *', 'BST', 'name a place'],
      ['0 0 30 2 *', 'UTC', 'no tick'],
    ])('refuses %s in %s', async (cron, timeZone, message) => {
      await expect(app.schedule('job', cron, () => {}, { timeZone })).rejects.toThrow(message);
    });
  });

  describe('shards', () => {
    test('spreads evenly, moves as few as it must, and never has two owners', async () => {
      const owners = new Map<number, number>();
      const faults: string[] = [];
      let moves = 0;
      const start = (id: number) => {
        const stopping = new AbortController();
        const own = async ({ shard, signal }: { shard: number; signal: AbortSignal }) => {
          if (owners.has(shard)) faults.push(`${shard} has two owners`);
          owners.set(shard, id);
          moves++;
          await once(signal, 'abort');
          await app.kv.get('winding down');
          owners.delete(shard);
        };
        const done = replica().shards('boxes', 14, own, { ...HOLD, signal: stopping.signal });
        return () => {
          stopping.abort();
          return done;
        };
      };
      /** @returns how many shards have moved */
      const settled = async (...shares: number[]) => {
        await eventually(() =>
          expect(shares.map((_, id) => [...owners.values()].filter((owner) => owner === id).length)).toEqual(
            shares,
          ),
        );
        const moved = moves;
        moves = 0;
        return moved;
      };
      const stops = [start(0)];
      expect(await settled(14)).toBe(14);
      stops.push(start(1));
      expect(await settled(7, 7)).toBe(7);
      stops.push(start(2));
      expect(await settled(5, 5, 4)).toBe(4);
      const [{ replicas, unowned }] = (await listShards(app)) as [Awaited<ReturnType<typeof listShards>>[0]];
      expect([replicas.map(({ shards }) => shards.length), unowned]).toEqual([[5, 5, 4], 0]);
      await expect(app.shards('boxes', 15, () => {})).rejects.toThrow('"boxes" is in use with 14 shards');
      await stops[0]!();
      expect(await settled(0, 7, 7)).toBe(5);
      await Promise.all(stops.map((each) => each()));
      expect([faults, owners.size]).toEqual([[], 0]);
      await keys(0);
    });

    test('runs a function again after its error, and under a new token after a loss', async () => {
      const runs: LockScope[] = [];
      const errors: unknown[] = [];
      const stopping = new AbortController();
      const work = (scope: LockScope) =>
        runs.push(scope) === 1 ? Promise.reject(new Error('once')) : undefined;
      const done = app.shards('one', 1, work, {
        ...HOLD,
        signal: stopping.signal,
        onError: (...report) => errors.push(report),
      });
      await eventually(() => expect(runs).toHaveLength(2));
      await app.lease.revoke((await listShards(app))[0]!.replicas[0]!.lease);
      await eventually(() => expect(runs).toHaveLength(3));
      expect([runs[1]!.signal.aborted, await writes(runs[1]!), await writes(runs[2]!)]).toEqual([
        true,
        false,
        true,
      ]);
      stopping.abort();
      await done;
      expect(errors).toEqual([[new Error('once'), 0]]);
    });
  });
});
