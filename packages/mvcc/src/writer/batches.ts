/** Batches of records, meta rows and heads, for both flushes and bulk loads. */

import type { BackendTransaction } from '../backend/backend.ts';
import { ReusableFrame } from '../backend/reusable-frame.ts';
import { copyInto } from '../bytes.ts';
import { MAX_HEAD_ENTRY_BYTES, writeHeadEntry } from '../format/head-entry.ts';
import { REVISION_KEY_BYTES, readMain, readSub, readUint32 } from '../format/revision.ts';
import { LOG } from '../format/tables.ts';
import { BlockWriter, Entry } from '../lsm/block.ts';
import type { HeadLayer } from '../memtable/head-layer.ts';
import type { PackedMeta } from '../memtable/meta-log.ts';
import { readMetaLog } from '../memtable/meta-log.ts';
import { BucketTransaction, metaTable } from '../rows/key-codec.ts';
import { sealRecord } from '../rows/record-checksum.ts';

/** A batch of heads is only read from its start, so it hardly needs restarts. */
const RESTART_INTERVAL = 1 << 20;

/** Appends records in the format of `RecordSegment.pack` to `log`, and fills in their checksums. */
export function appendRecords(transaction: BackendTransaction, packed: Uint8Array): void {
  const { buffer, byteOffset } = packed;
  // Two subarrays for each record would take a fifth of the time.
  const key = new Uint8Array(REVISION_KEY_BYTES);
  const frame = new ReusableFrame();
  for (let at = 0; at < packed.length;) {
    copyInto(key, 0, packed, at, at + REVISION_KEY_BYTES);
    const length = readUint32(packed, at + REVISION_KEY_BYTES);
    const start = at + REVISION_KEY_BYTES + 4;
    sealRecord(frame.show(packed, start, start + length), readMain(key, 0), readSub(key, 0));
    transaction.append(LOG, key, new Uint8Array(buffer, byteOffset + start, length));
    at = start + length;
  }
}

export function applyMeta(transaction: BackendTransaction, meta: PackedMeta): void {
  const buckets = new BucketTransaction(transaction);
  for (const [name, changes] of meta) {
    const table = metaTable(name);
    readMetaLog(changes, (key, value) => {
      if (value === null) table.remove(buckets, key);
      else table.put(buckets, key, value);
    });
  }
  buckets.flush();
}

/** Encodes up to `max` frozen heads as a block, starting at key `from`. `next` is null after the last one. */
export function encodeHeads(
  layer: HeadLayer,
  from: Uint8Array,
  max: number,
): { block: Uint8Array; next: Uint8Array | null } {
  const writer = new BlockWriter(RESTART_INTERVAL);
  const encoded = new Entry();
  encoded.bytes = new Uint8Array(MAX_HEAD_ENTRY_BYTES);
  let previous = -1;
  const next = layer.scanFrozen(from, max, (entry, head) => {
    layer.copyKeyTo(entry, encoded, previous);
    previous = entry;
    encoded.present = !head.tombstone;
    encoded.delta = Number(encoded.present) - Number(layer.liveBelow(entry));
    encoded.valueEnd = writeHeadEntry(encoded.bytes, 0, head);
    writer.add(encoded);
  });
  return { block: writer.finish(), next };
}
