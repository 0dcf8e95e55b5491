import { expect, onTestFinished, test, vi } from 'vitest';
import { callBytesOf } from '../config/memory.ts';
import type { Member } from '../member/member.ts';
import { nodeEnv } from '../node/env.ts';
import { LogShipper } from './log-shipper.ts';
import type { BackupStorage } from './storage.ts';
import { Tasks } from './tasks.ts';

const MIB = 1024 * 1024;

interface Load {
  readonly gapMs: number;
  readonly entryBytes: number;
  readonly lengthMs: number;
  readonly memoryBytes?: number;
  /** The time without writes that follows. */
  readonly restMs?: number;
  uploadMs(bytes: number): number;
}

/** Applies an entry every `gapMs`, on a fake clock. */
async function ship({ gapMs, entryBytes, lengthMs, uploadMs, memoryBytes = 8e9, restMs = 0 }: Load) {
  const data = new Uint8Array(entryBytes);
  vi.useFakeTimers();
  const aborter = new AbortController();
  onTestFinished(() => {
    aborter.abort();
    vi.useRealTimers();
  });
  const env = { ...nodeEnv({ log() {} }), monotonicMs: () => Date.now() };
  let reportProgress = (): void => {};
  const state = {
    env,
    appliedIndex: 1,
    store: { revision: 1 },
    stateHash: 0n,
    limits: { maxCallBytes: callBytesOf(memoryBytes, MIB) },
    onProgress: (listener: () => void) => (reportProgress = listener),
    onStoreReplaced() {},
    onLeaderChange() {},
    retainLogFrom() {},
    whenLogged: (done: () => void) => done(),
    logEntries: (low: number, high: number, maxBytes: number) =>
      Array.from({ length: Math.min(high - low, Math.ceil(maxBytes / entryBytes)) }, (_, at) => ({
        index: low + at,
        term: 1,
        type: 0,
        data,
      })),
  };
  const member = state as unknown as Member;
  let largestFileMib = 0;
  let lastBufferMib = 0;
  const put = (_path: string, { length, buffer }: Uint8Array) => {
    lastBufferMib = buffer.byteLength / MIB;
    largestFileMib = Math.max(largestFileMib, length / MIB);
    return new Promise((resolve) => setTimeout(resolve, uploadMs(length)));
  };
  const shipper = new LogShipper(
    member,
    { put } as unknown as BackupStorage,
    new Tasks(member, aborter.signal),
  );
  shipper.run('stream', null, { onShipped() {}, onGap() {} }).catch(() => {});

  const appliedMs = new Map<number, number>();
  let largestLagMs = 0;
  for (let nowMs = 0; nowMs < lengthMs; nowMs++) {
    if (nowMs % gapMs === 0) {
      appliedMs.set(++state.appliedIndex, nowMs);
      reportProgress();
    }
    largestLagMs = Math.max(largestLagMs, nowMs - (appliedMs.get(shipper.shippedIndex + 1) ?? nowMs));
    await vi.advanceTimersByTimeAsync(1);
  }
  await vi.advanceTimersByTimeAsync(restMs);
  state.appliedIndex++;
  reportProgress();
  await vi.advanceTimersByTimeAsync(1_000);
  return { largestLagMs, largestFileMib, lastBufferMib };
}

test.each([1, 30, 700])('with a write every %d ms, each is in the backup within a second', async (gapMs) => {
  const { largestLagMs } = await ship({ gapMs, entryBytes: 1, lengthMs: 3_000, uploadMs: () => 400 });
  expect(largestLagMs).toBeGreaterThan(400);
  expect(largestLagMs).toBeLessThanOrEqual(1_000);
});

const BULK = { gapMs: 20, entryBytes: MIB, lengthMs: 10_000 };

test('it keeps pace with 50 MiB a second although each upload takes 400 ms', async () => {
  expect((await ship({ ...BULK, uploadMs: () => 400 })).largestLagMs).toBeLessThan(2_500);
});

test.each([
  ['keeps pace', () => 50],
  ['is slow for each byte', (bytes: number) => (500 * bytes) / MIB],
])('files stay small if the storage %s', async (_, uploadMs) => {
  expect((await ship({ ...BULK, uploadMs })).largestFileMib).toBeLessThan(11);
});

test('files stay small under a memory limit', async () => {
  expect((await ship({ ...BULK, uploadMs: () => 400, memoryBytes: 192e6 })).largestFileMib).toBeLessThan(11);
});

test('the memory of large files is given up at rest', async () => {
  const { largestFileMib, lastBufferMib } = await ship({ ...BULK, uploadMs: () => 800, restMs: 10_000 });
  expect(largestFileMib).toBeGreaterThan(30);
  expect(lastBufferMib).toBeLessThan(3);
});
