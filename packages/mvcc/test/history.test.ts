/** Histories, folds and annotations against a list of all changes, through compactions and snapshots. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { memoryBackend } from '../src/index.ts';
import { asked, carry, open, settled } from './snapshot/stores.ts';

const KEYS = ['a', 'b', 'b/1', 'c'];
const text = (bytes) => Buffer.from(bytes).toString();
/** Every look at this clock ends a slice, so reads resume at every place where they can. */
const hurried = () => {
  let nowMs = 0;
  return open({ backend: memoryBackend() }, { monotonicMs: () => (nowMs += 3) });
};

function write(store, change, annotation = '') {
  const transaction = store.begin(store.appliedIndex + 1, 1);
  transaction.annotation = Buffer.from(annotation);
  change(transaction);
  return transaction.commit();
}

/** What a compaction leaves of a key's changes, newest first. */
function kept(changes, key, compactRevision) {
  const own = changes.filter((change) => change.key === key).reverse();
  const current = own.find(({ revision }) => revision <= compactRevision);
  return own.filter(
    (change) => change.revision >= compactRevision || (change === current && change.value !== null),
  );
}

async function historyOf(store, key, limit) {
  const found = [];
  for (let revision = 0; ; revision = found.at(-1).revision - 1) {
    const options = { key: Buffer.from(key), revision, limit, maxBytes: 1e9, keysOnly: false };
    const { versions, more } = await asked((done) => store.history(options, done));
    expect(versions.length).toBeLessThanOrEqual(limit);
    for (const { record, annotation } of versions) {
      const value = record.tombstone ? null : text(record.value);
      found.push({ key, revision: record.modRevision, value, annotation: text(annotation) });
    }
    if (!more) return found;
  }
}

function foldOf(store) {
  const begin = () => {
    const seen = [];
    const add = ({ bytes, isCurrent, ...at }) =>
      seen.push([
        text(bytes.subarray(at.keyStart, at.keyEnd)),
        at.valueEnd - at.valueStart,
        text(bytes.subarray(at.annotationStart, at.annotationEnd)),
        isCurrent,
      ]);
    return { add, result: () => seen };
  };
  return asked((done) => store.foldHistory({ key: Buffer.from('a'), end: Buffer.from('c') }, begin, done));
}

const step = fc.record({
  kind: fc.constantFrom('put', 'put', 'burst', 'delete', 'delete', 'compact', 'flush', 'carry'),
  key: fc.constantFrom(...KEYS),
  size: fc.constantFrom(0, 3, 3_000),
  back: fc.nat(4),
});

test('a history and a fold have just the records that compaction leaves, with their annotations', async () => {
  const property = fc.asyncProperty(fc.array(step, { maxLength: 25, size: 'max' }), async (steps) => {
    let store = hurried();
    const changes = [];
    const change = (key, value) => {
      const annotation =
        changes.length % 5 === 4 ? '' : `by ${changes.length}`.padEnd(changes.length * 7, '.');
      const bytes = Buffer.from(key);
      const apply = (to) =>
        value === null ? to.deleteRange({ key: bytes, end: null }) : to.put(bytes, Buffer.from(value), 0n);
      if (write(store, apply, annotation)) changes.push({ key, revision: store.revision, value, annotation });
    };
    for (const { kind, key, size, back } of steps) {
      if (kind === 'put' || kind === 'delete') change(key, kind === 'put' ? 'v'.repeat(size) : null);
      else if (kind === 'burst') for (let n = 0; n < 20; n++) change(key, `${n}`);
      else if (kind === 'flush') await settled((done) => store.whenCompacted(store.compactRevision, done));
      else if (kind === 'compact' && store.revision - back > Math.max(0, store.compactRevision))
        write(store, (to) => to.compact(store.revision - back));
      else if (kind === 'carry' && store.appliedIndex > 0) {
        const other = hurried();
        await carry(store, other);
        await store.close();
        store = other;
      }
    }
    const { compactRevision } = store;
    for (const key of KEYS)
      expect(await historyOf(store, key, 7)).toEqual(kept(changes, key, compactRevision));
    const records = KEYS.slice(0, 3).flatMap((key) =>
      kept(changes, key, compactRevision)
        .filter(({ value, revision }) => value !== null || revision > compactRevision)
        .map(({ value, annotation }, at) => [
          key,
          value?.length ?? 0,
          annotation,
          at === 0 && value !== null,
        ]),
    );
    expect(await foldOf(store)).toEqual(records);
    await store.close();
  });
  await fc.assert(property, {
    seed: 6,
    numRuns: Math.ceil(60 * Number(process.env.QUORATE_TEST_SCALE ?? 1)),
  });
});

test('annotations change neither HashKV nor events', async () => {
  const results = [];
  for (const annotation of ['', 'by somebody']) {
    const store = hurried();
    const { events } = write(store, (to) => to.put(Buffer.from('a'), Buffer.from('x'), 0n), annotation);
    const event = text(events[0].encoded);
    await settled((done) => store.flush(done));
    results.push([event, await asked((done) => store.hashKv(0, done))]);
    expect(text(store.annotationFrom(1).annotation)).toBe(annotation);
    await store.close();
  }
  expect(results[1]).toEqual(results[0]);
});
