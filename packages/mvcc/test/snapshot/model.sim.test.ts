/**
 * Snapshots of random histories with compactions. The receiving store must match the model at the snapshot's
 * index, and after further commands.
 *
 * `QUORATE_SEED` and `MVCC_RUNS` repeat or extend a run.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { readMain, readSub, readUint32 } from '../../src/format/revision.ts';
import { CHUNK_RECORDS, openChunk } from '../../src/snapshot/chunks.ts';
import { RECORD_FRAME_BYTES } from '../../src/snapshot/source.ts';
import type { SnapshotSource } from '../../src/snapshot-types.ts';
import type { MvccStore } from '../../src/store.ts';
import { arbitraryCommands } from '../model/commands.ts';
import { describeModel, describeRecord, Harness, TINY } from '../model/harness.ts';
import { bytesOf, type ModelStore, textOf } from '../model/model-store.ts';

const seed = Number(process.env.QUORATE_SEED ?? 20261121);
const scale = Number(process.env.QUORATE_TEST_SCALE ?? 1);
const numRuns = Number(process.env.MVCC_RUNS ?? Math.ceil(40 * scale));

/** Calls the harness's store, and runs turns until it answers. */
function answer<T>(harness: Harness, ask: (done: (error: Error | null, result: T) => void) => void): T {
  let result: { value: T } | null = null;
  ask((error, value) => {
    expect(error).toBeNull();
    result = { value };
  });
  harness.settle(() => result !== null);
  return result!.value;
}

/** The source's chunks; the harness goes through `others` meanwhile. */
function chunksOf(harness: Harness, source: SnapshotSource): Uint8Array[] {
  const chunks: Uint8Array[] = [];
  for (;;) {
    const chunk = answer<Uint8Array | null>(harness, (done) => source.next(done));
    if (chunk === null) return chunks;
    chunks.push(chunk);
  }
}

/** Revisions of the records that are on their way. */
function sent(chunks: readonly Uint8Array[]): string[] {
  const revisions: string[] = [];
  chunks.forEach((chunk, sequence) => {
    const { kind, payload } = openChunk(chunk, sequence);
    if (kind !== CHUNK_RECORDS) return;
    for (let at = 0; at < payload.length; at += RECORD_FRAME_BYTES + readUint32(payload, at + 13)) {
      revisions.push(`${readMain(payload, at + 1)}.${readSub(payload, at + 1)}`);
    }
  });
  return revisions;
}

/** What a compaction leaves: all from C on, and below it the newest of each key unless it is a tombstone. */
function left(model: ModelStore): string[] {
  const C = model.compactRevision;
  const kept = model.events(0).filter((record) => {
    if (record.main >= C) return true;
    const newest = model.keys
      .get(record.key)!
      .filter(({ main }) => main <= C)
      .at(-1)!;
    return !record.tombstone && newest.main === record.main && newest.sub === record.sub;
  });
  return kept.map(({ main, sub }) => `${main}.${sub}`);
}

/** Every answer of a store against the model. */
function expectModel(harness: Harness, store: MvccStore, model: ModelStore): void {
  expect([store.revision, store.compactRevision, store.appliedIndex]).toEqual([
    model.revision,
    model.compactRevision,
    model.index,
  ]);
  const first = Math.max(1, model.compactRevision);
  for (let revision = first; revision <= model.revision; revision++) {
    const wanted = model.range('\0', '\0', revision);
    const all = { key: bytesOf('\0'), end: bytesOf('\0'), limit: 0, revision };
    const result = store.rangeSync(all);
    expect(result.records.map(describeRecord)).toEqual(wanted.map(describeModel));
    expect(store.rangeSync({ ...all, key: bytesOf('b'), countOnly: true }).count).toBe(
      model.range('b', '\0', revision).length,
    );
    const hash = answer<{ hash: number } | null>(harness, (done) => store.hashKv(revision, done));
    expect(hash!.hash).toBe(model.hash(revision));
  }
  const events: string[] = [];
  for (let next = first; next <= model.revision;) {
    const read = store.readEvents(next, 500);
    for (const batch of read.batches) {
      for (const { type, record } of batch.events)
        events.push(`${type} ${record.modRevision}.${record.sub} ${textOf(record.key)}`);
    }
    next = read.next;
  }
  expect(events).toEqual(
    model.events(first).map((e) => `${e.tombstone ? 'delete' : 'put'} ${e.main}.${e.sub} ${e.key}`),
  );
  for (const lease of [1n, 2n, -3n]) {
    expect(store.leaseKeys(lease).map(textOf)).toEqual(model.leaseKeys(lease));
  }
  const meta = new Map<string, string>();
  for (const table of ['t', 'u']) {
    store.scanMeta(table, (key, value) => meta.set(`${table} ${textOf(key)}`, textOf(value)) !== null);
  }
  expect(meta).toEqual(new Map([...model.meta].sort(([a], [b]) => (a < b ? -1 : 1))));
}

for (const longKeys of [false, true]) {
  const name = longKeys ? 'some keys over 1,900 bytes' : 'short keys';
  test(`a snapshot of a random history is the model's state (${name}, seed ${seed}, ${numRuns} runs)`, async () => {
    const commands = (crashes: boolean) =>
      fc.commands(arbitraryCommands(longKeys, crashes), { maxCommands: 60, size: '+1' });
    await fc.assert(
      fc.property(
        commands(true),
        commands(false),
        commands(false),
        fc.boolean(),
        fc.boolean(),
        (before, then, during, openBetween, another) => {
          const harness = new Harness();
          fc.modelRun(() => ({ model: {}, real: harness }), before);
          // A second open snapshot blocks physical removal, so this one has compacted records to skip.
          if (another) harness.store.openSnapshot(() => {});
          harness.snapshotOpen = another;
          fc.modelRun(() => ({ model: {}, real: harness }), then);
          let source: SnapshotSource | null = null;
          const store = harness.store;
          const model = harness.model;
          store.openSnapshotSource((error, opened) => {
            expect(error).toBeNull();
            source = opened;
          });
          // If commands run between the request and the opening, the snapshot may be of a later entry.
          if (!openBetween) harness.settle(() => source !== null);
          const taken = openBetween ? null : model.clone();
          harness.snapshotOpen = true;
          fc.modelRun(() => ({ model: {}, real: harness }), during);
          // A crash among the commands ends the snapshot with its store.
          if (harness.store !== store) return;
          harness.settle(() => source !== null);
          const chunks = chunksOf(harness, source!);
          source!.close();
          const { appliedIndex } = source!.info;
          expect(appliedIndex).toBeGreaterThanOrEqual(taken?.index ?? 0);
          const wanted = harness.recreated.get(appliedIndex)!;
          if (taken !== null) expect(wanted.index).toBe(taken.index);
          expect(sent(chunks)).toEqual(left(wanted));

          const receiver = new Harness({ ...TINY });
          // Give the receiver an older state to replace. It accepts only a newer snapshot.
          if (appliedIndex > 1) {
            const transaction = receiver.begin(1);
            if (wanted.revision > 1 && wanted.compactRevision < 2)
              transaction.put(bytesOf('old'), bytesOf('old'), 1n);
            transaction.commit();
          }
          const sink = receiver.store.receiveSnapshot();
          for (const chunk of chunks)
            answer(receiver, (done) => sink.write(chunk, (error) => done(error, null)));
          expect(answer(receiver, (done) => sink.finish(done))).toEqual(source!.info);
          if (appliedIndex === 0) return;
          answer(receiver, (done) => receiver.store.install(sink, (error) => done(error, null)));
          receiver.model = wanted.clone();
          receiver.recreated = new Map([[wanted.index, wanted.clone()]]);
          expectModel(receiver, receiver.store, wanted);
          // And after a restart, with nothing left to walk.
          receiver.crash();
          expectModel(receiver, receiver.store, wanted);
          // The receiver must keep working, so run the same commands on it.
          fc.modelRun(() => ({ model: {}, real: receiver }), during);
          receiver.settle();
          expectModel(receiver, receiver.store, receiver.model);
        },
      ),
      { seed, numRuns, endOnFailure: false },
    );
  });
}
