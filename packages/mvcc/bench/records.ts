/**
 * Nanoseconds to read a record through LMDB's binding, and in place (decision 0024).
 *
 *     node --conditions=@quorate/source packages/mvcc/bench/records.ts [RECORDS] [BYTES] [RECORDS_A_REVISION]
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { lmdbBackend } from '../src/backend/lmdb/backend.ts';
import { copyInto, EMPTY } from '../src/bytes.ts';
import { revisionKey, writeRevisionKey } from '../src/format/revision.ts';
import { LOG } from '../src/format/tables.ts';

const [count = 500_000, bytes = 300, perRevision = 1] = process.argv.slice(2).map(Number);
const mainOf = (record: number): number => Math.floor(record / perRevision);
const directory = mkdtempSync(join(tmpdir(), 'bench-records-'));
const backend = lmdbBackend({ directory, mapSizeBytes: 2 ** 36 });
const value = new Uint8Array(bytes);
const writer = backend.openWriter();
for (let first = 0; first < count; first += 2_000) {
  writer.write((transaction) => {
    for (let record = first; record < Math.min(first + 2_000, count); record++)
      transaction.append(LOG, revisionKey(mainOf(record), record % perRevision), value);
  });
}

const reader = backend.openReader();
const mapped = reader.mappedLog!()!;
const key = revisionKey(0, 0);

function copyThroughBinding(record: number): void {
  writeRevisionKey(key, 0, mainOf(record), record % perRevision);
  copyInto(value, 0, reader.get(LOG, key)!, 0, bytes);
}

function copyInPlace(record: number): void {
  const frame = mapped.find(mainOf(record), record % perRevision)!;
  copyInto(value, 0, frame.bytes, frame.start, frame.end);
}

function fastestNs(readAll: () => void): number {
  const times = Array.from({ length: 5 }, () => {
    const startedMs = performance.now();
    readAll();
    return performance.now() - startedMs;
  });
  return Math.round((1e6 * Math.min(...times)) / count);
}

function compareGets(recordAt: (position: number) => number) {
  const order = Int32Array.from({ length: count }, (_, position) => recordAt(position));
  return {
    binding: fastestNs(() => order.forEach(copyThroughBinding)),
    inPlace: fastestNs(() => order.forEach(copyInPlace)),
  };
}

console.table({
  'random gets': compareGets(() => Math.random() * count),
  'gets in order': compareGets((position) => position),
  scan: {
    binding: fastestNs(() => reader.scan(LOG, { low: EMPTY, high: null }, () => true)),
    inPlace: fastestNs(() => mapped.scan(0, 0, () => true)),
  },
});
reader.close();
writer.close();
rmSync(directory, { recursive: true });
