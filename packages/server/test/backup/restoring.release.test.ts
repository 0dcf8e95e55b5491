import { memoryBackend } from '@quorate/mvcc';
import { OFFLINE_ENV, ReplayStore, replayChain } from '@quorate/offline/testing';
import { expect, test } from 'vitest';
import { chainFrom } from '../../src/backup/catalog.ts';
import { FileBuilder, readRecords } from '../../src/backup/format.ts';
import { DirectoryStorage } from '../../src/backup/node/directory-storage.ts';
import { eventually, stateOf } from './rig.ts';
import { addSegments, copyToOtherMember, revision, time, withFork, withSegments } from './scenarios.ts';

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
