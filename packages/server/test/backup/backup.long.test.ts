import { cpSync, existsSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { memoryBackend } from '@quorate/mvcc';
import { describe, expect, test, vi } from 'vitest';
import { chainFrom, listStreams, totalBytes } from '../../src/backup/catalog.ts';
import { FileBuilder, readRecords } from '../../src/backup/format.ts';
import type { BackupConfig } from '../../src/config/backup.ts';
import type { Member } from '../../src/member/member.ts';
import { startBackup } from '../../src/node/backup.ts';
import { DirectoryStorage } from '../../src/node/directory-storage.ts';
import { ReplayStore, replayChain } from '../../src/offline/backup/replay.ts';
import { OFFLINE_ENV } from '../../src/offline/files.ts';
import { listBackup, verifyBackup } from '../../src/offline/index.ts';
import { eventually, Rig, stateOf } from './rig.ts';

const DAY_MS = 24 * 60 * 60_000;

const revision = (revision: number) => ({ kind: 'revision', revision }) as const;
const time = (timeMs: number) => ({ kind: 'time', timeMs }) as const;
const problems = async (rig: Rig) => (await verifyBackup(rig.source)).problems;

/** A backup with one snapshot, followed by this many segments of one put each. */
async function withSegments(count: number, ...options: Parameters<Rig['start']>): Promise<Rig> {
  const rig = new Rig();
  await rig.start(...options);
  await rig.caughtUp();
  await addSegments(rig, count);
  return rig;
}

async function addSegments(rig: Rig, count: number): Promise<void> {
  for (let number = 0; number < count; number++) {
    await rig.put(`key${number}`);
    await rig.caughtUp();
  }
}

/** Copies files of a stream to that of another member. Returns the name of the latter. */
async function copyToOtherMember(rig: Rig, name: string, except = ''): Promise<string> {
  const other = name.replace(/-.*-/, '-f-');
  for (const { path } of await rig.storage.list(name)) {
    if (path === except) continue;
    const builder = new FileBuilder();
    builder.records(await readRecords(rig.storage, path));
    await rig.storage.put(path.replace(name, other), builder.finish(path.replace(name, other)));
  }
  return other;
}

/** Two members whose logs part after revision 2, as when one that lags behind is forced to go on alone. */
async function withFork(ownPuts: number): Promise<{ rig: Rig; own: string; other: string }> {
  const rig = await withSegments(1);
  await rig.stop();
  cpSync(rig.folder, `${rig.folder}.copy`, { recursive: true });
  await rig.start();
  for (const key of ['abandoned', 'abandoned too']) await rig.put(key);
  await rig.caughtUp();
  await rig.stop();
  const own = (await rig.stream()).name;
  const other = await copyToOtherMember(rig, own);
  renameSync(`${rig.source.location}/${other}`, `${rig.folder}.copy/backup/${other}`);
  rmSync(rig.folder, { recursive: true });
  renameSync(`${rig.folder}.copy`, rig.folder);
  await rig.start();
  await addSegments(rig, ownPuts);
  await rig.stop();
  return { rig, own, other };
}

describe('restoring', () => {
  test('each time gives the state of then, and each revision the last state that had it', async () => {
    const rig = await withSegments(0);
    const history = [];
    for (const step of [
      () => rig.put('a'),
      () => rig.apply({ kind: 'lease-grant', id: 7n, ttlSec: 600 }),
      () => rig.put('leased', 'v', 7n).then(() => rig.nextSnapshot()),
      () =>
        rig.put('refused', 'v', 8n).then(() => rig.apply({ kind: 'compact', revision: 3, physical: false })),
      () => rig.apply({ kind: 'lease-revoke', id: 7n }),
    ]) {
      await step();
      history.push({ timeMs: rig.timeMs, state: stateOf(rig.member.store) });
    }
    await rig.caughtUp();
    for (const { timeMs, state } of history) expect((await rig.restore(time(timeMs))).state).toEqual(state);
    const clusterIds = new Set<bigint>();
    for (const wanted of [2, 3, 4]) {
      const { state, clusterId } = await rig.restore(revision(wanted));
      expect(state).toEqual(history.findLast((point) => point.state.revision === wanted)?.state);
      clusterIds.add(clusterId);
    }
    expect(clusterIds.size).toBe(3);
    await expect(rig.restore(revision(5))).rejects.toThrow('it holds revisions 1 to 4');
    await expect(rig.restore(time(5))).rejects.toThrow('does not cover');
    const { state } = await rig.restore(revision(3), { bumpRevision: 100, markCompacted: true });
    expect(state).toEqual({ ...history[3]?.state, revision: 103, compactRevision: 103 });
  });

  test('a replay that leads to another state than the member had is refused', async () => {
    const rig = await withSegments(1);
    const { path } = (await rig.stream()).segments.at(-1)!;
    const records = await readRecords(rig.storage, path);
    records.write('KEY', records.indexOf('key'));
    const builder = new FileBuilder();
    builder.records(records);
    await rig.storage.put(path, builder.finish(path));
    await expect(rig.restore()).rejects.toThrow(`replaying ${path} does not give the state`);
    expect((await rig.restore(revision(2), { skipHashCheck: true })).state.keys.join()).toContain('KEY0');
  });

  test.each([1, 2, 3])('streams that part ways are not mixed, if one goes on for %i puts', async (puts) => {
    const { rig } = await withFork(puts);
    for (const target of [{ kind: 'latest' } as const, revision(3), time(rig.timeMs)])
      await expect(rig.restore(target)).rejects.toThrow('may hold different histories');
  });

  test('a stream that is only behind another is no different history', async () => {
    const rig = await withSegments(2);
    await rig.stop();
    const { name, segments } = await rig.stream();
    await copyToOtherMember(rig, name, segments.at(-1)!.path);
    expect((await rig.restore()).revision).toBe(3);
  });

  test('members that get the same revision of different histories refuse each other', async () => {
    const { rig, own, other } = await withFork(2);
    const idFrom = async (stream: string) => (await rig.restore(revision(3), { stream })).clusterId;
    expect(await idFrom(own)).not.toBe(await idFrom(other));
  });

  test('the cluster id does not depend on the snapshot that a restore begins with', async () => {
    const rig = await withSegments(2);
    await rig.nextSnapshot();
    await addSegments(rig, 1);
    await rig.stop();
    const ids = async () => [(await rig.restore()).clusterId, (await rig.restore(revision(3))).clusterId];
    const fromNewest = await ids();
    await rig.storage.remove((await rig.stream()).snapshots[1]!.path);
    expect(await ids()).toEqual(fromNewest);
  });
});

describe('damage', () => {
  test('a damaged or missing segment is named, and what precedes it can be restored', async () => {
    const rig = await withSegments(3);
    await rig.stop();
    const [second, third] = (await rig.stream()).segments.slice(-2).map(({ path }) => path);
    rig.flipBit(second!);
    expect(await problems(rig)).toEqual([`${second} is damaged: its checksum does not match`]);
    await expect(rig.restore()).rejects.toThrow(`${second} is damaged`);
    expect(existsSync(`${rig.folder}/restored`)).toBe(false);
    await expect(rig.restore(revision(3))).rejects.toThrow('--to-revision 2 restores what precedes it');
    expect((await rig.restore(revision(2))).revision).toBe(2);
    expect(rig.warnings.splice(0)).toEqual([expect.stringContaining(`${second} is damaged`)]);
    await rig.storage.remove(second!);
    expect(await problems(rig)).toEqual([expect.stringContaining(`are missing before ${third}`)]);
    await expect(rig.restore(time(rig.timeMs))).rejects.toThrow('does not cover');
    expect((await rig.restore()).revision).toBe(2);
    expect(rig.warnings).toEqual([expect.stringContaining('files are missing')]);
  });

  test('another stream that ends before the damage is offered, not taken', async () => {
    const rig = await withSegments(2);
    await rig.stop();
    const { name, segments } = await rig.stream();
    const other = await copyToOtherMember(rig, name, segments.at(-1)!.path);
    rig.flipBit(segments.at(-1)!.path);
    await expect(rig.restore()).rejects.toThrow(`choose with --stream: ${other}`);
    expect((await rig.restore({ kind: 'latest' }, { stream: other })).revision).toBe(2);
  });

  test('a restore to a time that the clock showed twice says so', async () => {
    const rig = await withSegments(3);
    const targetMs = rig.timeMs - 4;
    await rig.restore(time(targetMs));
    expect(rig.warnings).toEqual([]);
    await rig.put('later');
    await rig.caughtUp();
    rig.timeMs -= 60_000;
    await rig.nextSnapshot();
    await rig.restore(time(targetMs));
    expect(rig.warnings).toEqual([expect.stringContaining('out of order')]);
  });

  test('so does a restore to a time after a short jump of the clock', async () => {
    const rig = await withSegments(1);
    for (const jumpMs of [3_600_000, -3_599_000]) {
      rig.timeMs += jumpMs;
      await rig.put('jump');
      await rig.caughtUp();
    }
    await rig.restore(time(rig.timeMs));
    expect(rig.warnings).toEqual([expect.stringContaining('out of order')]);
  });

  test('a restore to a time says so if a restart has dated earlier writes too late', async () => {
    const rig = await withSegments(2);
    const beforeMs = rig.timeMs - 3;
    rig.storage.refuses = /log-/;
    await rig.put('in the upload that fails');
    await rig.member.abort(new Error('a crash'));
    const targetMs = rig.timeMs + 10;
    rig.timeMs += 20;
    await rig.start();
    rig.storage.refuses = null;
    await addSegments(rig, 2);
    for (const timeMs of [beforeMs, rig.timeMs - 3, rig.timeMs]) await rig.restore(time(timeMs));
    expect(rig.warnings).toEqual([]);
    expect((await rig.restore(time(targetMs))).revision).toBe(3);
    expect(rig.warnings).toEqual([expect.stringContaining('earlier writes may be left out')]);
  });

  test.for(['flipBit', 'makeUnreadable'] as const)(
    'a restore falls back from a damaged snapshot to the one before: %s',
    async (damage, { skip }) => {
      skip(damage === 'makeUnreadable' && process.platform !== 'linux');
      const rig = await withSegments(1);
      await rig.nextSnapshot();
      const part = (await rig.stream()).snapshots[1]!.partPaths[0]!;
      rig[damage](part);
      expect(await problems(rig)).toEqual([expect.stringContaining(part)]);
      expect((await rig.restore()).state).toEqual(stateOf(rig.member.store));
      expect(rig.warnings).toEqual([expect.stringContaining(part)]);
    },
  );

  test('the last sound snapshot does not expire in favour of a damaged one', async () => {
    const rig = await withSegments(1, {}, { retentionMs: DAY_MS });
    await rig.nextSnapshot();
    await rig.maintained();
    rig.flipBit((await rig.stream()).snapshots[1]!.partPaths[0]!);
    rig.timeMs++;
    rig.skippedMs += DAY_MS;
    await eventually(async () => expect((await rig.stream()).snapshots.at(-1)?.timeMs).toBe(rig.timeMs));
    await rig.maintained();
    expect(rig.metrics().failures_total).toBeGreaterThan(0);
    expect((await rig.stream()).snapshots).toHaveLength(3);
    rig.skippedMs += DAY_MS;
    await eventually(async () => expect((await rig.stream()).snapshots).toHaveLength(1));
    expect((await rig.restore()).state).toEqual(stateOf(rig.member.store));
  });

  test('a stream above its size limit is cut at a later snapshot if the oldest to keep is damaged', async () => {
    const rig = await withSegments(1);
    for (let more = 0; more < 2; more++) {
      await rig.nextSnapshot();
      await addSegments(rig, 1);
    }
    await rig.stop();
    const { snapshots, segments } = await rig.stream();
    rig.flipBit(snapshots[1]!.partPaths[0]!);
    // The storage is full, so no new snapshot moves the cut.
    rig.storage.refuses = /./;
    const history = [...snapshots, ...segments.filter(({ index }) => index > snapshots[0]!.index)];
    await rig.start({}, { retentionBytes: totalBytes(history) - 1 });
    await eventually(async () => expect((await rig.stream()).snapshots).toEqual([snapshots[2]]));
    expect((await rig.restore()).state).toEqual(stateOf(rig.member.store));
  });

  test.each([
    { how: 'fail', files: /./, hasRoom: true },
    { how: 'find nothing', files: /./, hasRoom: true },
    // While it lasts, this cannot be told from damage. A replacement would move the cut.
    { how: 'fail', files: /part-/, hasRoom: false },
    { how: 'find nothing', files: /part-/, hasRoom: false },
  ])('retention goes on after an outage in which reads of $files $how', async ({ how, files, hasRoom }) => {
    const rig = await withSegments(1, {}, { retentionMs: DAY_MS });
    await rig.nextSnapshot();
    await rig.maintained();
    const [, sound] = (await rig.stream()).snapshots;
    rig.hasRoom = hasRoom;
    // A network mount goes on listing from its cache.
    const read = rig.storage.get.bind(rig.storage);
    const get = vi.spyOn(rig.storage, 'get').mockImplementation(async (path) => {
      if (!files.test(path)) return read(path);
      rig.skippedMs += 60_000;
      if (how === 'fail') throw Object.assign(new Error('i/o error'), { code: 'EIO' });
      return null;
    });
    rig.timeMs++;
    rig.skippedMs += DAY_MS;
    await eventually(() => expect(get.mock.calls.length).toBeGreaterThan(7));
    expect((await rig.stream()).snapshots).toHaveLength(2);
    get.mockRestore();
    await eventually(async () => expect((await rig.stream()).snapshots[0]).toEqual(sound));
  });

  test('a part that comes and goes does not keep retention reading it for ever', async () => {
    const rig = await withSegments(1, {}, { retentionMs: DAY_MS });
    await rig.nextSnapshot();
    await rig.maintained();
    const part = (await rig.stream()).snapshots[1]!.partPaths[0]!;
    const read = rig.storage.get.bind(rig.storage);
    let reads = 0;
    vi.spyOn(rig.storage, 'get').mockImplementation(async (path) =>
      path === part && ++reads % 2 === 1 ? null : read(path),
    );
    rig.timeMs++;
    rig.skippedMs += DAY_MS;
    await eventually(async () => expect((await rig.stream()).snapshots.at(-1)?.timeMs).toBe(rig.timeMs));
    const { snapshots } = await rig.stream();
    rig.timeMs++;
    await rig.maintained();
    expect((await rig.stream()).snapshots.at(-1)).toEqual(snapshots.at(-1));
  });

  test('a storage that refuses to delete is not read again at each attempt', async () => {
    const rig = await withSegments(1, {}, { retentionMs: DAY_MS });
    await rig.nextSnapshot();
    await rig.maintained();
    const part = (await rig.stream()).snapshots[1]!.partPaths[0]!;
    const get = vi.spyOn(rig.storage, 'get');
    const remove = vi.spyOn(rig.storage, 'remove').mockRejectedValue(new Error('access denied'));
    rig.skippedMs += DAY_MS;
    await eventually(() => expect(remove.mock.calls.length).toBeGreaterThan(3));
    expect(get.mock.calls.filter(([path]) => path === part)).toHaveLength(1);

    // An old proof does not count.
    rig.flipBit(part);
    rig.timeMs++;
    rig.skippedMs += DAY_MS;
    await eventually(async () => expect((await rig.stream()).snapshots).toHaveLength(3));
  });

  test('a storage that damages every snapshot gets one more, and loses none', async () => {
    const rig = await withSegments(1, {}, { retentionMs: DAY_MS });
    const put = rig.storage.put.bind(rig.storage);
    vi.spyOn(rig.storage, 'put').mockImplementation((path, bytes) => {
      rig.timeMs++;
      return put(path, path.includes('/part-') ? bytes.subarray(1) : bytes);
    });
    rig.timeMs += 1_000;
    await eventually(async () => expect((await rig.stream()).snapshots).toHaveLength(2));
    for (let day = 0; day < 3; day++) {
      await rig.maintained();
      rig.skippedMs += DAY_MS;
    }
    await rig.maintained();
    expect((await rig.stream()).snapshots.map(({ hasAllParts }) => hasAllParts)).toEqual([true, true, true]);
    expect((await rig.restore()).state).toEqual(stateOf(rig.member.store));
  });

  test('files of others in the spool stay', async () => {
    const rig = await withSegments(1);
    const spool = new DirectoryStorage(join(rig.dataDirectory, 'backup-spool'));
    await spool.put('2027-01-03/nightly.db', Buffer.from('kept'));
    await rig.nextSnapshot();
    await rig.maintained();
    expect(await spool.list()).toEqual([{ path: '2027-01-03/nightly.db', bytes: 4 }]);
  });

  test.each(['itself', 'a link'])('the spool is refused as the location: %s', async (how) => {
    const rig = await withSegments(1);
    const dataDirectory = mkdtempSync(join(rig.folder, 'other'));
    const spool = join(dataDirectory, 'backup-spool');
    if (how === 'a link') symlinkSync(rig.source.location, spool);
    const location = { kind: 'directory', path: how === 'a link' ? rig.source.location : spool };
    const start = () => startBackup({ config: { dataDirectory } } as Member, { location } as BackupConfig);
    expect(start).toThrow('--backup-to cannot be');
  });

  test('a member takes a new snapshot when it finds a segment deleted or damaged', async () => {
    const rig = await withSegments(2);
    const snapshots = async () => (await rig.stream()).snapshots.map((snapshot) => snapshot.revision);
    await rig.storage.remove((await rig.stream()).segments[0]!.path);
    await eventually(async () => expect(await snapshots()).toEqual([1, 3]));
    await rig.put('more');
    await rig.caughtUp();
    rig.flipBit((await rig.stream()).segments.at(-1)!.path);
    await rig.start();
    await eventually(async () => expect(await snapshots()).toEqual([1, 3, 4]));
  });

  test('a member that finds none of its backup asks whether the storage is mounted', async () => {
    const rig = await withSegments(1);
    const asked = () => rig.logged.filter((message) => message.includes('is it mounted?'));
    await rig.start();
    await rig.caughtUp();
    await rig.stop();
    expect(asked()).toHaveLength(0);
    for (const { path } of await rig.storage.list()) await rig.storage.remove(path);
    await rig.start();
    await eventually(() => expect(asked()).toHaveLength(1));
  });

  test('a damaged segment is remembered through restarts until a snapshot replaces it', async () => {
    const rig = await withSegments(1);
    rig.hasRoom = false;
    rig.flipBit((await rig.stream()).segments.at(-1)!.path);
    await rig.start();
    await rig.put('later');
    await eventually(async () => expect((await rig.stream()).segments.at(-1)?.revision).toBe(3));
    // One failure is the damage, and the next is the lack of room.
    await eventually(() => expect(rig.metrics().failures_total).toBeGreaterThan(1));
    await rig.start();
    await eventually(() => expect(rig.metrics().size_bytes).toBeGreaterThan(0));
    expect(rig.metrics().has_snapshot).toBe(0);
    rig.hasRoom = true;
    await rig.caughtUp();
    expect((await rig.restore()).state).toEqual(stateOf(rig.member.store));
  });

  test.skipIf(process.platform !== 'linux').each(['at a restart', 'when merging'])(
    'a segment that stays unreadable %s leads to a new snapshot',
    async (when) => {
      const rig = await withSegments(2);
      if (when === 'at a restart') await rig.stop();
      rig.makeUnreadable((await rig.stream()).segments.at(-1)!.path);
      if (when === 'at a restart') await rig.start();
      else await addSegments(rig, 8);
      await eventually(async () => expect((await rig.stream()).snapshots).toHaveLength(2));
      await addSegments(rig, 1);
      expect((await rig.restore()).state).toEqual(stateOf(rig.member.store));
    },
  );

  test('a damaged segment is reported once, and those after it are still merged', async () => {
    const rig = await withSegments(2);
    const damaged = (await rig.stream()).segments.at(-1)!.path;
    rig.flipBit(damaged);
    await addSegments(rig, 18);
    await rig.maintained();
    const paths = (await rig.stream()).segments.map(({ path }) => path);
    expect(paths).toContain(damaged);
    expect(paths.length).toBeLessThan(20);
    expect(rig.metrics().failures_total).toBe(1);
  });
});

describe('interruptions', () => {
  async function writeDuringOutage(rig: Rig): Promise<void> {
    rig.storage.refuses = /./;
    await rig.put('first');
    await eventually(() => expect(rig.metrics().failures_total).toBeGreaterThan(0));
    for (let number = 0; number < 20; number++) await rig.put('big', 'x'.repeat(30_000));
    expect(rig.metrics().lag_seconds).toBe(0.02);
    await rig.releaseLog();
    await rig.start(rig.member.config);
    rig.storage.refuses = null;
    await rig.caughtUp();
    await rig.put('last');
    await rig.caughtUp();
  }

  test('the log is kept through an outage and a restart, and released once it is uploaded', async () => {
    const rig = await withSegments(1);
    await writeDuringOutage(rig);
    expect(await listBackup(rig.source)).toMatchObject([{ to: { revision: 24 }, snapshots: 1 }]);
    expect((await rig.restore(revision(10))).revision).toBe(10);
    await eventually(() => expect(rig.member.logEntries(10, 11, 0)).toEqual([]));
  });

  test('a quiet member ships a backlog of many segments', async () => {
    const rig = await withSegments(1, { heartbeatMs: 200 });
    rig.storage.refuses = /./;
    for (let number = 0; number < 40; number++) await rig.put('big', 'x'.repeat(1_000_000));
    await rig.releaseLog();
    rig.storage.refuses = null;
    await rig.caughtUp();
    expect(await listBackup(rig.source)).toMatchObject([{ to: { revision: 42 }, snapshots: 1 }]);
  });

  test.each([
    { failures: 3, spans: 1 },
    { failures: Infinity, spans: 2 },
  ])('$failures failed reads of the log leave $spans restorable spans', async ({ failures, spans }) => {
    const rig = await withSegments(1);
    const read = vi.spyOn(rig.member, 'logEntries').mockImplementation(() => {
      if (read.mock.calls.length === failures) read.mockRestore();
      throw new Error('too many open files');
    });
    await rig.put('unread');
    await rig.caughtUp();
    expect(await listBackup(rig.source)).toHaveLength(spans);
    expect((await rig.restore()).state).toEqual(stateOf(rig.member.store));
  });

  test('a backlog beyond its limit becomes a gap that no restore falls into', async () => {
    const rig = await withSegments(1, { maxLogBacklogBytes: 100_000 });
    const beforeMs = rig.timeMs;
    await writeDuringOutage(rig);
    expect(await listBackup(rig.source)).toMatchObject([{ to: { revision: 2 } }, { from: { revision: 23 } }]);
    expect(await problems(rig)).toEqual([]);
    await expect(rig.restore(revision(10))).rejects.toThrow('does not cover');
    await expect(rig.restore(time(beforeMs + 10))).rejects.toThrow('does not cover');
    expect((await rig.restore()).state).toEqual(stateOf(rig.member.store));
  });

  test('a stuck snapshot does not hold up the log, and resumes after a restart at the next part', async () => {
    const rig = await withSegments(0);
    for (let number = 0; number < 6; number++) await rig.put('big', 'x'.repeat(1_000_000));
    rig.storage.refuses = /part-.*-1$/;
    rig.timeMs += 1_000;
    await eventually(() => expect(rig.metrics().failures_total).toBeGreaterThan(0));
    await rig.put('big', 'small');
    await rig.caughtUp();
    await rig.start();
    rig.storage.written.length = 0;
    rig.storage.refuses = null;
    await eventually(async () => expect((await rig.stream()).snapshots[1]).toMatchObject({ revision: 7 }));
    expect(rig.storage.written.filter((path) => path.includes('part'))).toEqual([
      expect.stringMatching(/-1$/),
    ]);
    expect((await rig.restore()).state).toEqual(stateOf(rig.member.store));
    expect(rig.warnings).toEqual([]);
  });

  test('history expires while a snapshot is stuck in a full storage, and its parts stay', async () => {
    const rig = await withSegments(1, {}, { retentionMs: DAY_MS });
    await rig.nextSnapshot();
    for (let number = 0; number < 6; number++) await rig.put('big', 'x'.repeat(1_000_000));
    rig.storage.refuses = /part-.*-1$/;
    rig.timeMs += 1_000;
    await eventually(() => expect(rig.metrics().failures_total).toBeGreaterThan(0));
    const { name, snapshots } = await rig.stream();
    expect(snapshots).toHaveLength(2);
    const orphan = `${name}/part-000000000001-1-7`;
    await rig.storage.put(orphan, Buffer.of(1));
    await eventually(async () => expect(await rig.storage.get(orphan)).toBeNull());
    rig.skippedMs += DAY_MS;
    await eventually(async () => expect((await rig.stream()).snapshots).toHaveLength(1));
    rig.storage.refuses = null;
    await eventually(async () => expect((await rig.stream()).snapshots.at(-1)?.revision).toBe(8));
    expect(rig.storage.written.filter((path) => /part-.*-0$/.test(path))).toHaveLength(3);
    expect(await problems(rig)).toEqual([]);
  });

  test('no snapshot is spooled to a disk that is nearly full', async () => {
    const rig = new Rig();
    rig.hasRoom = false;
    await rig.start();
    await eventually(() => expect(rig.metrics().failures_total).toBeGreaterThan(0));
    expect(rig.metrics().has_snapshot).toBe(0);
    rig.hasRoom = true;
    await rig.caughtUp();
  });

  test('segments are merged while a snapshot waits for room', async () => {
    const rig = await withSegments(1);
    rig.hasRoom = false;
    rig.timeMs += 1_000;
    await addSegments(rig, 9);
    await eventually(async () => expect((await rig.stream()).segments.length).toBeLessThan(8));
    expect((await rig.stream()).snapshots).toHaveLength(1);
  });

  test.each(['wiped', 'rolled back'])('a data folder that was %s starts a stream of its own', async (how) => {
    const rig = await withSegments(1);
    await rig.stop();
    cpSync(rig.dataDirectory, `${rig.folder}/copy`, { recursive: true });
    await rig.start();
    await rig.put('only in the first history');
    await rig.caughtUp();
    const { name } = await rig.stream();
    const first = stateOf(rig.member.store);
    await rig.stop();
    rmSync(rig.dataDirectory, { recursive: true });
    if (how === 'rolled back') renameSync(`${rig.folder}/copy`, rig.dataDirectory);
    await rig.start();
    await rig.caughtUp();
    expect(await listStreams(rig.storage)).toHaveLength(2);
    await expect(rig.restore()).rejects.toThrow('choose with --stream');
    expect((await rig.restore({ kind: 'latest' }, { stream: name })).state).toEqual(first);
  });
});

describe('two data folders and one stream', () => {
  /** A member whose uploads are held up, and a copy of its folder that has not been started. */
  async function withCopy(): Promise<{ rig: Rig; copy: Rig; shared: string }> {
    const rig = await withSegments(1);
    await rig.stop();
    const copy = new Rig();
    cpSync(rig.dataDirectory, copy.dataDirectory, { recursive: true });
    symlinkSync(rig.source.location, copy.source.location);
    rig.storage.refuses = /./;
    await rig.start();
    await rig.maintained();
    return { rig, copy, shared: (await rig.stream()).name };
  }

  /** Lets the member upload again, and waits until a stream of its own has its state. */
  async function expectOwnStream(rig: Rig, shared: string): Promise<void> {
    rig.storage.refuses = null;
    await eventually(async () => expect(await listStreams(rig.storage)).toHaveLength(2));
    await addSegments(rig, 1);
    const { name } = (await listStreams(rig.storage)).find((stream) => stream.name !== shared)!;
    expect((await rig.restore({ kind: 'latest' }, { stream: name })).state).toEqual(
      stateOf(rig.member.store),
    );
    await expect(rig.restore()).rejects.toThrow('choose with --stream');
    await rig.start();
    await addSegments(rig, 1);
    expect((await rig.restore({ kind: 'latest' }, { stream: name })).state).toEqual(
      stateOf(rig.member.store),
    );
  }

  test.each([0, 10])(
    'a member with %i writes to upload finds later ones in its stream, and begins another',
    async (puts) => {
      const { rig, copy, shared } = await withCopy();
      for (let number = 0; number < puts; number++) await rig.put('original');
      await copy.start();
      await addSegments(copy, 3);
      await copy.stop();
      await expectOwnStream(rig, shared);
    },
  );

  test('so does one that has uploaded other entries than those, and only the common past can be restored', async () => {
    const { rig, copy, shared } = await withCopy();
    const list = vi.spyOn(rig.storage, 'list').mockRejectedValue(new Error('the storage is down'));
    for (let number = 0; number < 10; number++) await rig.put('original');
    await copy.start();
    await addSegments(copy, 3);
    await copy.nextSnapshot();
    await copy.stop();
    rig.storage.refuses = null;
    await eventually(() => expect(rig.metrics().lag_seconds).toBe(0));
    const before = await copy.storage.list(shared);
    list.mockRestore();
    await expectOwnStream(rig, shared);

    expect(await rig.storage.list(shared)).toEqual(expect.arrayContaining(before));
    expect(await problems(rig)).toEqual([expect.stringContaining('hold different histories')]);
    for (const target of [{ kind: 'latest' } as const, time(copy.timeMs), revision(5)])
      await expect(rig.restore(target, { stream: shared })).rejects.toThrow('it holds revisions 1 to 2');
    expect((await rig.restore(revision(2), { stream: shared })).revision).toBe(2);
    expect((await rig.restore(revision(5), { stream: shared, skipHashCheck: true })).revision).toBe(5);
    expect(rig.warnings.at(-1)).toContain('the result may be either');
  });

  test('what it had not uploaded by then does not spoil the stream of the other', async () => {
    const { rig, copy, shared } = await withCopy();
    const list = vi.spyOn(rig.storage, 'list');
    await rig.put('waiting');
    await copy.start();
    await addSegments(copy, 3);
    await eventually(() => expect(list.mock.lastCall?.[0] ?? shared).not.toBe(shared));
    await expectOwnStream(rig, shared);
    expect((await rig.restore({ kind: 'latest' }, { stream: shared })).state).toEqual(
      stateOf(copy.member.store),
    );
  });

  test('segments that a merge has left behind are no second writer', async () => {
    const rig = await withSegments(2);
    const { path } = (await rig.stream()).segments.at(-1)!;
    const file = (await rig.storage.get(path))!;
    await addSegments(rig, 8);
    await eventually(async () => expect(await rig.storage.get(path)).toBeNull());
    await rig.stop();
    await rig.storage.put(path, file);
    expect(await problems(rig)).toEqual([]);
    await rig.start();
    await eventually(async () => expect(await rig.storage.get(path)).toBeNull());
    expect(await listStreams(rig.storage)).toHaveLength(1);
  });

  test('a damaged last segment does not hide that the folder was rolled back', async () => {
    const rig = await withSegments(1);
    await rig.stop();
    cpSync(rig.dataDirectory, `${rig.folder}/copy`, { recursive: true });
    await rig.start();
    await addSegments(rig, 4);
    await rig.stop();
    rig.flipBit((await rig.stream()).segments.at(-1)!.path);
    rmSync(rig.dataDirectory, { recursive: true });
    renameSync(`${rig.folder}/copy`, rig.dataDirectory);
    await rig.start();
    await rig.caughtUp();
    expect(await listStreams(rig.storage)).toHaveLength(2);
  });
});

test('small segments are merged, and old history expires', async () => {
  const rig = await withSegments(9, {}, { retentionMs: DAY_MS });
  await eventually(async () => expect((await rig.stream()).segments.length).toBeLessThan(4));
  expect((await rig.restore(revision(5))).state.keys).toHaveLength(4);
  await rig.nextSnapshot();
  await rig.maintained();
  rig.skippedMs += DAY_MS;
  await eventually(async () => expect(await rig.storage.list()).toHaveLength(3));
  expect(await problems(rig)).toEqual([]);
  expect((await rig.restore()).state).toEqual(stateOf(rig.member.store));
});

test('a restore goes on when the member merges the segments that it is reading', async () => {
  const rig = await withSegments(3);
  const wanted = stateOf(rig.member.store);
  const stream = await rig.stream();
  const chain = chainFrom(stream, stream.snapshots[0]!);
  const { path: last } = chain.segments.at(-1)!;
  const storage = new DirectoryStorage(rig.source.location);
  storage.get = async (path) => {
    if (path === last) {
      await addSegments(rig, 6);
      await eventually(async () => expect(await rig.storage.get(last)).toBeNull());
    }
    return rig.storage.get(path);
  };
  const store = new ReplayStore({ ...OFFLINE_ENV, storage: { backend: memoryBackend() } });
  const limit = { index: Number.POSITIVE_INFINITY, revision: Number.POSITIVE_INFINITY };
  await replayChain(storage, chain, store, { limit, skipHashCheck: false });
  expect(stateOf(store)).toEqual(wanted);
  await store.close();
});

test('a jump of the wall clock erases no history', async () => {
  const rig = await withSegments(2, {}, { retentionMs: DAY_MS });
  await rig.nextSnapshot();
  rig.timeMs += 365 * DAY_MS;
  await rig.maintained();
  expect((await rig.restore(revision(2))).state.keys).toHaveLength(1);
});

describe('the log before the newest snapshot', () => {
  async function withOlderLog() {
    const rig = await withSegments(2);
    const older = (await rig.stream()).segments.map(({ path }) => path);
    await rig.nextSnapshot();
    await addSegments(rig, 2);
    await rig.maintained();
    return { rig, older };
  }

  async function expectTrueSize(rig: Rig): Promise<void> {
    await rig.maintained();
    const { snapshots, segments } = await rig.stream();
    expect(rig.metrics().size_bytes).toBe(totalBytes([...snapshots, ...segments]));
  }

  test('is not listed again, even after a restart, yet counts and can be restored', async () => {
    const { rig, older } = await withOlderLog();
    rig.storage.listings.length = 0;
    await rig.start();
    await rig.caughtUp();
    await expectTrueSize(rig);
    expect(rig.storage.listings.flat().filter((path) => older.includes(path))).toEqual([]);
    expect((await rig.restore(revision(2))).state.keys).toHaveLength(1);
  });

  test.each(['remembered', 'forgotten'])('expires when it is %s', async (how) => {
    const { rig, older } = await withOlderLog();
    await rig.stop();
    older.push(`${older[0]}.tmp`);
    writeFileSync(`${rig.source.location}/${older.at(-1)}`, 'left by a failed write');
    if (how === 'forgotten') writeFileSync(`${rig.dataDirectory}/backup-spool/older-log`, 'damaged');
    await rig.start({}, { retentionMs: 1 });
    await rig.caughtUp();
    await expectTrueSize(rig);
    expect((await rig.storage.list()).filter(({ path }) => older.includes(path))).toEqual([]);
    expect(await problems(rig)).toEqual([]);
    expect((await rig.restore()).state).toEqual(stateOf(rig.member.store));
  });
});
