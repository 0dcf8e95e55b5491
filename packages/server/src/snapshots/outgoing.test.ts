import { EMPTY_CONF, type Message, MessageType, type ProgressStatus } from '@quorate/raft';
import { SimEnv } from '@quorate/testing';
import { expect, test } from 'vitest';
import { ConfHistory } from '../cluster/conf-history.ts';
import type { Network } from '../transport/network.ts';
import { OutgoingSnapshots } from './outgoing.ts';

const FOLLOWER = 2n;
const NOTHING = Number.POSITIVE_INFINITY;

/** Delivers a snapshot at index 100. Returns a tick, which gives the index after which the log is held. */
function delivered(): (nowSec: number, match: number, keptIndex: number) => number {
  const source = { info: { appliedIndex: 100, appliedTerm: 1 }, close() {} };
  const env = new SimEnv();
  const snapshots = new OutgoingSnapshots(
    { openSnapshotSource: (done) => done(null, source as never) },
    env,
    new ConfHistory(0, EMPTY_CONF),
  );
  expect(() => snapshots.take(0)).toThrow('being opened');
  const numbers = { term: 1, index: 0, logTerm: 0, commit: 0, rejectHint: 0, context: 0n };
  const message = {
    ...numbers,
    type: MessageType.snapshot,
    from: 1n,
    to: FOLLOWER,
    entries: [],
    reject: false,
  };
  snapshots.send(
    { ...message, snapshot: snapshots.take(0) } as Message,
    { sendSnapshot() {} } as unknown as Network,
  );
  snapshots.reported(FOLLOWER, 'delivered');
  return (nowSec, match, keptIndex) => {
    snapshots.tick(
      env.monotonicMs() + nowSec * 1_000,
      [{ id: FOLLOWER, match } as ProgressStatus],
      keptIndex,
    );
    return snapshots.heldIndex;
  };
}

test('the log is held until the follower has caught up with the writes during the transfer', () => {
  const tick = delivered();
  expect(tick(1, 0, 300_000)).toBe(100);
  expect(tick(2, 100, 300_000)).toBe(100);
  expect(tick(25, 200_000, 400_000)).toBe(200_000);
  expect(tick(50, 450_000, 500_000)).toBe(450_000);
  expect(tick(60, 540_000, 540_000)).toBe(NOTHING);
});

test('it is not held for a follower that installs nothing, or that is slower than the writes', () => {
  expect(delivered()(31, 0, 300_000)).toBe(NOTHING);
  const tick = delivered();
  expect(tick(2, 100, 300_000)).toBe(100);
  expect(tick(25, 50_000, 400_000)).toBe(50_000);
  expect(tick(33, 60_000, 450_000)).toBe(NOTHING);
});
