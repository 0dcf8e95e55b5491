/**
 * Upgrades a store of format 1, whose index was four B-trees, by building the index anew from `log`. Only the
 * last transaction changes anything of format 1, so after a crash the upgrade simply starts over.
 */
import type { Backend, BackendReader } from './backend/backend.ts';
import type { HeadEntry } from './format/head-entry.ts';
import { KeyValueParts } from './format/key-value.ts';
import { RecordFields } from './format/log-record.ts';
import { emptyManifest, FORMAT, readApplied, writeApplied, writeManifest } from './format/state.ts';
import { FORMAT_1_TABLES, RUNS, STATE } from './format/tables.ts';
import { LogCursor } from './read/log-cursor.ts';
import { Records } from './read/records.ts';
import { readHead } from './recovery.ts';
import { IndexLoader } from './writer/index-loader.ts';

const BATCH_RECORDS = 256;

/** Does nothing unless the store has format 1. The backend must not have a writer. */
export function upgradeFormat(backend: Backend, reader: BackendReader, blockKeys: number): void {
  const applied = readApplied(reader);
  if (applied.format !== 1) return;
  const writer = backend.openWriter();
  try {
    writer.write((transaction) => {
      transaction.clear(RUNS);
      writeManifest(transaction, emptyManifest());
    });
    reader.refresh();
    indexLog(reader, new IndexLoader(reader, writer, { blockKeys }), applied.revision);
    writer.write((transaction) => {
      for (const table of FORMAT_1_TABLES) transaction.clear(table);
      for (const row of ['heads', 'progress']) transaction.remove(STATE, Buffer.from(row));
      writeApplied(transaction, { ...applied, format: FORMAT });
    });
    reader.refresh();
  } finally {
    writer.close();
  }
}

function indexLog(reader: BackendReader, loader: IndexLoader, revision: number): void {
  const { heads } = loader;
  const cursor = new LogCursor(new Records(reader, revision), 0, revision);
  const parts = new KeyValueParts();
  for (let ended = false; !ended;) {
    // Lookups would overwrite the buffers of the scan, so the two take turns.
    const batch: [Uint8Array, HeadEntry][] = [];
    ended = cursor.scan(
      () => false,
      (main, sub, frame) => {
        const head = new RecordFields();
        readHead(main, sub, frame, parts, head);
        return batch.push([frame.bytes.slice(parts.keyStart, parts.keyEnd), head]) < BATCH_RECORDS;
      },
    );
    for (const [key, head] of batch) heads.active.set(loader.touch(key), head);
    if (ended || loader.needsFlush) loader.flush(revision);
  }
}
