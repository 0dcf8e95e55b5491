import { expect, onTestFinished, test, vi } from 'vitest';
import type { Member } from '../member/member.ts';
import { nodeEnv } from '../node/env.ts';
import { LogShipper } from './log-shipper.ts';
import type { BackupStorage } from './storage.ts';
import { Tasks } from './tasks.ts';

const UPLOAD_MS = 400;

test.each([1, 30, 700])('with a write every %d ms, each is in the backup within a second', async (gapMs) => {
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
    onProgress: (listener: () => void) => (reportProgress = listener),
    onStoreReplaced() {},
    retainLogFrom() {},
    logEntries: (low: number, high: number) =>
      Array.from({ length: high - low }, (_, at) => ({
        index: low + at,
        term: 1,
        type: 0,
        data: Buffer.of(1),
      })),
  };
  const member = state as unknown as Member;
  const put = () => new Promise((resolve) => setTimeout(resolve, UPLOAD_MS));
  const shipper = new LogShipper(
    member,
    { put } as unknown as BackupStorage,
    new Tasks(member, aborter.signal),
  );
  shipper.run('stream', null, { onShipped() {}, onGap() {} }).catch(() => {});

  const appliedMs = new Map<number, number>();
  let largestLagMs = 0;
  for (let nowMs = 0; nowMs < 3_000; nowMs++) {
    if (nowMs % gapMs === 0) {
      appliedMs.set(++state.appliedIndex, nowMs);
      reportProgress();
    }
    largestLagMs = Math.max(largestLagMs, nowMs - (appliedMs.get(shipper.shippedIndex + 1) ?? nowMs));
    await vi.advanceTimersByTimeAsync(1);
  }
  expect(largestLagMs).toBeGreaterThan(UPLOAD_MS);
  expect(largestLagMs).toBeLessThanOrEqual(1_000);
});
