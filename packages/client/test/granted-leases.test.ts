/** The renewal of the leases of workers and waiters, on a transport of the test's own. */
import { errorFacts, GrpcStatus, services } from '@quorate/proto';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { connectWith, fromStatus, type Transport } from '../src/core.ts';

const { response } = services['etcdserverpb.Lease'].LeaseKeepAlive;
const DAY_MS = 86_400_000;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function keep(ttlSec: number) {
  const server = { hasLeader: true, streams: 0 };
  const noLeader = fromStatus(GrpcStatus.UNAVAILABLE, errorFacts.NO_LEADER.message);
  const transport: Transport = () => ({
    state: 'connected',
    failure: '',
    connect() {},
    close() {},
    unary: () => expect.unreachable(),
    stream(_method, _head, listener) {
      server.streams++;
      const answer = () =>
        server.hasLeader
          ? listener.onMessage(response.encode({ ID: 1, TTL: ttlSec }))
          : listener.onEnd(noLeader);
      return {
        send: () => void Promise.resolve().then(answer),
        end() {},
        pause() {},
        resume() {},
        cancel() {},
      };
    },
  });
  const client = connectWith(transport, { endpoints: 'a', requireLeader: true });
  const listener = { onRenewed: vi.fn(), onLost: vi.fn() };
  const renewal = client.lease.keepGranted(1n, ttlSec, performance.now(), listener);
  const counts = () => [listener.onRenewed.mock.calls.length, listener.onLost.mock.calls.length];
  return { server, renewal, counts };
}

test('a lease needs no stream before a third of its TTL, and no timer once it is cancelled', async () => {
  const { server, renewal, counts } = keep(30);
  await vi.advanceTimersByTimeAsync(9_900);
  expect(server.streams).toBe(0);
  await vi.advanceTimersByTimeAsync(11_000);
  expect([server.streams, ...counts()]).toEqual([1, 2, 0]);
  renewal.cancel();
  expect(vi.getTimerCount()).toBe(0);
});

test('a lease outlasts a time without a leader, and is lost only at its deadline', async () => {
  const { server, counts } = keep(30);
  server.hasLeader = false;
  await vi.advanceTimersByTimeAsync(28_000);
  server.hasLeader = true;
  await vi.advanceTimersByTimeAsync(1_000);
  expect(counts()).toEqual([1, 0]);
  server.hasLeader = false;
  await vi.advanceTimersByTimeAsync(28_000);
  expect(counts()).toEqual([1, 0]);
  await vi.advanceTimersByTimeAsync(3_000);
  expect(counts()).toEqual([1, 1]);
});

test("a TTL of a year does not overflow Node's timers", async () => {
  const { counts } = keep((365 * DAY_MS) / 1000);
  await vi.advanceTimersByTimeAsync(24 * DAY_MS);
  expect(counts()).toEqual([0, 0]);
  await vi.advanceTimersByTimeAsync(2 ** 31 + 60_000 - 24 * DAY_MS);
  expect(counts()).toEqual([1, 0]);
});
