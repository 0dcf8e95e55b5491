import type { Callback } from '@quorate/mvcc';
import {
  EMPTY_CONF,
  MessageType,
  makeMessage,
  type ProgressStatus,
  StorageUnavailableError,
} from '@quorate/raft';
import { SimEnv } from '@quorate/testing';
import { expect, test, vi } from 'vitest';
import { ConfHistory } from '../membership/conf-history.ts';
import type { Network } from '../transport/network.ts';
import { OutgoingSnapshots } from './outgoing.ts';

const FOLLOWER = 2n;
const NOTHING = Number.POSITIVE_INFINITY;

/** A leader whose store is at index 100. */
function leader() {
  const source = {
    info: { appliedIndex: 100, appliedTerm: 1 },
    next: (done: Callback<Uint8Array>) => done(null, null),
    close: vi.fn(),
  };
  const env = new SimEnv();
  const openSnapshotSource = vi.fn((done: Callback<never>) => done(null, source as never));
  const snapshots = new OutgoingSnapshots({ openSnapshotSource }, env, new ConfHistory(0, EMPTY_CONF));
  const network: Pick<Network, 'sendSnapshot'> = {
    sendSnapshot: (_to, _message, content) => content.next(() => {}),
  };
  /** Asks every second, as raft would, and sends the snapshot. @returns how many seconds it had to wait */
  const transfer = (outcome: 'delivered' | 'failed' | 'unanswered', to = FOLLOWER): number => {
    let isReady = false;
    snapshots.onReady(() => {
      isReady = true;
    });
    let waitedSec = 0;
    for (; ; waitedSec++) {
      expect(() => snapshots.take(to, 0)).toThrow(StorageUnavailableError);
      if (isReady) break;
      expect(waitedSec).toBeLessThan(100);
      env.advance(1_000);
    }
    const snapshot = snapshots.take(to, 0);
    const message = makeMessage({ type: MessageType.snapshot, from: 1n, to, term: 1, snapshot });
    snapshots.send(message, network as Network);
    if (outcome !== 'unanswered') snapshots.reported(to, outcome);
    return waitedSec;
  };
  return { env, source, openSnapshotSource, snapshots, transfer };
}

/** Delivers a snapshot at index 100. Returns a tick, which gives the index after which the log is held. */
function delivered(): (nowSec: number, match: number, keptIndex: number) => number {
  const { env, snapshots, transfer } = leader();
  transfer('delivered');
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

test('transfers that keep failing are tried less and less often, until one succeeds', () => {
  const { transfer } = leader();
  expect(Array.from({ length: 9 }, () => transfer('failed'))).toEqual([0, 0, 0, 0, 1, 2, 4, 8, 15]);
  expect(transfer('delivered')).toBe(15);
  expect([transfer('failed'), transfer('failed')]).toEqual([0, 0]);
});

test('a follower whose transfers fail neither delays another nor takes its snapshot', () => {
  const { snapshots, transfer } = leader();
  for (let count = 0; count < 9; count++) transfer('failed');
  expect(transfer('delivered', 3n)).toBe(0);
  expect(() => snapshots.take(4n, 0)).toThrow('being opened');
  expect(() => snapshots.take(FOLLOWER, 0)).toThrow('have failed');
  expect(snapshots.take(4n, 0).meta.index).toBe(100);
});

test('failures of long ago do not delay a retry', () => {
  const { env, snapshots, transfer } = leader();
  for (let count = 0; count < 9; count++) transfer('failed');
  env.advance(3_600_000);
  snapshots.tick(env.monotonicMs(), [], 0);
  expect([transfer('failed'), transfer('failed')]).toEqual([0, 0]);
});

test('a snapshot that cannot be opened is tried again each second, however often that fails', () => {
  const { openSnapshotSource, transfer } = leader();
  for (let count = 0; count < 3; count++)
    openSnapshotSource.mockImplementationOnce((done) => done(new Error('busy'), null));
  expect(transfer('delivered')).toBe(3);
});

test('one that was opened for a follower that has gone does not hold up compaction', () => {
  const { env, source, snapshots } = leader();
  expect(() => snapshots.take(FOLLOWER, 0)).toThrow('being opened');
  snapshots.tick(env.monotonicMs() + 10_000, [], 0);
  expect(source.close).toHaveBeenCalledOnce();
});

test('a follower that installs for ever holds up neither compaction nor, in the end, the log', () => {
  const { env, source, snapshots, transfer } = leader();
  transfer('unanswered');
  expect(source.close).toHaveBeenCalledOnce();
  const heldAfter = (minutes: number): number => {
    snapshots.tick(env.monotonicMs() + minutes * 60_000, [{ id: FOLLOWER, match: 0 } as ProgressStatus], 900);
    return snapshots.heldIndex;
  };
  expect([heldAfter(4), heldAfter(6)]).toEqual([100, NOTHING]);
});
