/** The steps of start-up, over a real log on a simulated disk. Of the store, only its position counts. */
import type { Store } from '@quorate/mvcc';
import { EMPTY_CONF, EntryType, NONE } from '@quorate/raft';
import { Random, SimDisk, SimEnv } from '@quorate/testing';
import { openWalInline, type WalBatch } from '@quorate/wal';
import { describe, expect, test } from 'vitest';
import { smallMember } from '../../test/support/small-member.ts';
import type { PlannedCluster } from '../cluster/plan.ts';
import type { DataFolder } from '../data-folder/data-folder.ts';
import type { Members } from '../membership/members.ts';
import { writeIntent } from '../snapshots/install-intent.ts';
import { bootstrap, checkLogMatchesStore, finishInstall } from './recovery.ts';
import type { World } from './world.ts';

const conf = { ...EMPTY_CONF, voters: [1n, 2n, 3n] };
const VOTED = { term: 3, vote: 2n, commit: 0 };
const ENTRIES_6_AND_7 = {
  snapshotMarker: { index: 5, term: 1, conf },
  entries: [6, 7].map((index) => ({ index, term: 1, type: EntryType.normal, data: new Uint8Array(0) })),
};

const storeAt = (appliedIndex: number, appliedTerm: number) => ({ appliedIndex, appliedTerm }) as Store;

function restart(disk: SimDisk) {
  disk.crash();
  return openWalInline({ directory: '/data/wal', metadata: new Uint8Array(0), disk, segmentBytes: 4096 });
}

function diskWith(batch: Partial<WalBatch>): SimDisk {
  const disk = new SimDisk(new Random(1));
  const { wal } = restart(disk);
  wal.append({ entries: [], hardState: VOTED, mustSync: true, ...batch }, () => {});
  wal.pump();
  return disk;
}

describe('case-05 an interrupted installation', () => {
  test.each([
    ['an earlier term keeps term and vote', 2, VOTED],
    ['the same term keeps the vote', 3, VOTED],
    ['a later term drops the vote', 4, { term: 4, vote: NONE }],
  ])('of %s, and replaces the conflicting log', async (_, term, expected) => {
    const disk = diskWith(ENTRIES_6_AND_7);
    writeIntent(disk, '/data', { index: 6, term });
    const { wal, recovered } = restart(disk);
    const world = { disk, env: new SimEnv(1) } as unknown as World;
    await finishInstall(smallMember('/data'), world, wal, recovered, storeAt(6, term), {
      conf,
    } as unknown as Members);
    const again = restart(disk);
    expect(again.recovered.hardState).toEqual({ ...expected, commit: 6 });
    expect([again.wal.lastIndex(), again.wal.term(6)]).toEqual([6, term]);
  });
});

test('case-25 a store is refused if it misses its log by one entry, or by the term', () => {
  const { wal, recovered } = restart(diskWith(ENTRIES_6_AND_7));
  const check = (index: number, term: number) => () =>
    checkLogMatchesStore(wal, recovered, storeAt(index, term), {} as DataFolder);
  expect(check(4, 1)).toThrow('the log begins at 6');
  expect(check(5, 1)).not.toThrow();
  expect(check(7, 1)).not.toThrow();
  expect(check(8, 1)).toThrow('the log ends at 7');
  expect(check(7, 2)).toThrow('has term 1 in the log');
});

test('a joining member remembers a vote that it gave before its first entry', async () => {
  const { wal, recovered } = restart(diskWith({}));
  const joined = { peers: [] } as unknown as PlannedCluster;
  expect(await bootstrap(wal, recovered.hardState, storeAt(0, 0), joined)).toEqual(VOTED);
});
