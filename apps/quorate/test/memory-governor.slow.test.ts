import { expect, test, vi } from 'vitest';
import { MemoryGovernor } from '../src/memory/governor.ts';

const MIB = 1024 * 1024;
const LIVE_MIB = 16;

/** A heap that, like V8's, fixes its next limit at each collection. */
function simulate(maxHeadroomBytes = Number.POSITIVE_INFINITY) {
  const state = {
    nowMs: 0,
    percent: 0,
    headroomMib: 12,
    footprintMib: 40,
    youngBuffersMib: 0,
    putMib: 0,
    pauseMs: 16 / 3,
  };
  const calls = { compact: vi.fn(), dropCaches: vi.fn(), trim: vi.fn(), retain: vi.fn() };
  const governor = new MemoryGovernor({
    heap: {
      usedBytes: () => LIVE_MIB * MIB,
      footprintBytes: () => state.footprintMib * MIB,
      setGrowth(percent) {
        state.percent = percent;
      },
      setYoungBuffers(bytes) {
        state.youngBuffersMib = bytes / MIB;
      },
      compact: calls.compact,
    },
    allocator: calls,
    maxHeadroomBytes,
    dropCaches: calls.dropCaches,
    putBytes: () => state.putMib * MIB,
  });
  function makeGarbage(mibPerSec: number): number {
    for (let i = 0; i < 4; i++) {
      state.nowMs += (1000 * state.headroomMib) / mibPerSec;
      state.headroomMib = (LIVE_MIB * state.percent) / 100;
      governor.collected(state.nowMs, state.nowMs, state.pauseMs);
    }
    return state.headroomMib;
  }
  function tick(...utilizations: number[]): void {
    for (const utilization of utilizations) {
      state.nowMs += 1000;
      governor.tick(state.nowMs, utilization);
    }
  }
  return { governor, state, calls, makeGarbage, tick };
}

test('the headroom follows the rate of garbage up and down, within its bounds', () => {
  expect([1, 50, 1000, 50, 1].map(simulate().makeGarbage)).toEqual([12, 40, 96, 40, 12]);
  expect(simulate(24 * MIB).makeGarbage(1000)).toBe(24);
});

test('a machine that is five times slower at everything gets the same headroom', () => {
  const { state, makeGarbage } = simulate();
  state.pauseMs *= 5;
  expect(makeGarbage(50 / 5)).toBe(40);
});

test('buffers are scavenged before they use up the headroom', () => {
  const { state, makeGarbage } = simulate();
  expect(state.youngBuffersMib).toBe(8);
  const limits = [50, 1000, 1].map((mibPerSec) => {
    makeGarbage(mibPerSec);
    return state.youngBuffersMib;
  });
  expect(limits).toEqual([20, 32, 8]);
});

test('the buffers of large puts get as long to die as the budget allows', () => {
  const { state, tick } = simulate(48 * MIB);
  state.putMib += 100;
  tick(1);
  expect(state.youngBuffersMib).toBe(24);
  tick(1);
  expect(state.youngBuffersMib).toBe(8);
});

test("without a memory limit, the buffers of large puts get V8's own 64 MiB", () => {
  const { state, tick } = simulate();
  state.putMib += 100;
  tick(1);
  expect(state.youngBuffersMib).toBe(64);
});

test('collections of an idle process are no sign of garbage', () => {
  const { governor, state } = simulate();
  const before = state.percent;
  for (let i = 1; i < 5; i++) governor.collected(8_000 * i, 50 * i, 5);
  expect(state.percent).toBe(before);
});

test('freed memory is kept while it is reused quickly, and returned afterwards', () => {
  const { calls, makeGarbage, tick } = simulate();
  makeGarbage(1000);
  tick(1, 1);
  expect(calls.trim).not.toHaveBeenCalled();
  expect(calls.retain).toHaveBeenLastCalledWith(32 * MIB);
  tick(0, 0);
  expect(calls.trim).toHaveBeenCalled();
  expect(calls.retain).toHaveBeenLastCalledWith(MIB);
});

test('a member shrinks after its start, when it has become idle, and again only after it has grown', () => {
  const { state, calls, tick } = simulate();
  expect(calls.compact).toHaveBeenCalledTimes(1);
  calls.compact.mockClear();
  state.footprintMib += 20;
  tick(1, 0, 0, 0.05, 0, 0);
  expect(calls.compact).not.toHaveBeenCalled();
  tick(0, 0, 1, 0, 0, 0, 0);
  expect(calls.compact).toHaveBeenCalledTimes(1);
  state.footprintMib += 20;
  tick(1, 0, 0, 0, 0);
  expect(calls.compact).toHaveBeenCalledTimes(2);
  expect(calls.dropCaches).toHaveBeenCalledTimes(2);
  calls.trim.mockClear();
  tick(0, 0, 0);
  expect(calls.trim).not.toHaveBeenCalled();
});

test('a member whose connection threads do all the work is not idle', () => {
  const { governor, state, calls, tick } = simulate();
  state.footprintMib += 20;
  for (let second = 1; second < 6; second++) governor.tick(1000 * second, 0, 0.5);
  expect(calls.dropCaches).not.toHaveBeenCalled();
  expect(calls.retain).toHaveBeenLastCalledWith(4 * MIB);
  state.nowMs = 5000;
  tick(0, 0, 0);
  expect(calls.dropCaches).toHaveBeenCalledTimes(1);
  expect(calls.retain).toHaveBeenLastCalledWith(MIB);
});

test('what other threads free late is returned too', () => {
  const { governor, calls, tick } = simulate();
  tick(0, 0, 0, 0);
  calls.trim.mockClear();
  governor.freed();
  tick(0, 0);
  expect(calls.trim).toHaveBeenCalledTimes(1);
});

test('a compaction that keeps a slow machine busy does not cause the next one', () => {
  const { calls, tick } = simulate();
  tick(0.5, 0, 0, 0, 0.5, 0, 0, 0);
  expect(calls.compact).toHaveBeenCalledTimes(1);
});

test('many bytes of puts count as churn, although full collections are rare', () => {
  const { calls, state, makeGarbage, tick } = simulate();
  function put(mibPerSec: number): void {
    for (let second = 0; second < 5; second++) {
      state.putMib += mibPerSec;
      tick(1);
    }
  }
  put(100);
  expect(calls.trim).not.toHaveBeenCalled();
  expect(calls.retain).toHaveBeenLastCalledWith(32 * MIB);
  expect(makeGarbage(1)).toBe(96);
  put(10);
  expect(calls.retain).toHaveBeenLastCalledWith(1 * MIB);
  expect(makeGarbage(1)).toBe(12);
});

test('under a small memory limit, freed memory is returned even while it is reused quickly', () => {
  const { calls, makeGarbage, tick } = simulate(56 * MIB);
  makeGarbage(1000);
  tick(1);
  expect(calls.retain).toHaveBeenLastCalledWith(32 * MIB);
  expect(calls.trim).toHaveBeenCalled();
});
