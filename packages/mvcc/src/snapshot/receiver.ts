/** Verifies snapshot chunks one by one and bulk loads their contents. */

import { latin1 } from '../bytes.ts';
import type { Callback } from '../callbacks.ts';
import { crcOver } from '../format/crc.ts';
import { readMain, readSub, readUint32 } from '../format/revision.ts';
import type { SnapshotInfo } from '../snapshot-types.ts';
import type { BulkLoader } from './bulk-loader.ts';
import {
  CHUNK_BEGIN,
  CHUNK_END,
  CHUNK_META,
  CHUNK_RECORDS,
  CorruptSnapshotError,
  damaged,
  openChunk,
  readEnd,
  readInfo,
} from './chunks.ts';
import { IS_ANNOTATED, IS_TOMBSTONE, RECORD_FRAME_BYTES } from './source.ts';

export class ChunkReceiver {
  readonly #loader: BulkLoader;
  #info: SnapshotInfo | null = null;
  #sequence = 0;
  #lastKind = 0;
  #rows = 0;
  #records = 0;
  #crc = 0;

  constructor(loader: BulkLoader) {
    this.#loader = loader;
  }

  /**
   * Takes the next chunk, or null at the end. After any error only `abort` is allowed.
   * @throws CorruptSnapshotError, InvalidRecordError, BackendError
   */
  receive(chunk: Uint8Array | null, done: Callback<SnapshotInfo>): void {
    if (chunk === null) {
      this.#finish(done);
      return;
    }
    const { kind, payload } = openChunk(chunk, this.#sequence);
    // Kinds must ascend, and only rows and records may repeat.
    const first = this.#sequence === 0;
    const ordered = first
      ? kind === CHUNK_BEGIN
      : kind >= this.#lastKind && kind !== CHUNK_BEGIN && this.#lastKind !== CHUNK_END;
    if (!ordered) throw damaged(this.#sequence, 'it does not belong here');
    if (kind === CHUNK_BEGIN) this.#begin(payload);
    else if (kind === CHUNK_META) this.#addRows(payload);
    else if (kind === CHUNK_RECORDS) this.#addRecords(payload);
    else if (kind === CHUNK_END) this.#checkEnd(payload);
    else throw damaged(this.#sequence, 'its kind is not known');
    this.#crc = crcOver(this.#crc, chunk);
    this.#lastKind = kind;
    this.#sequence++;
    done(null, null);
  }

  #begin(payload: Uint8Array): void {
    this.#info = readInfo(payload);
    if (this.#info === null) throw damaged(0, 'it does not say what it is the state of');
  }

  #addRows(payload: Uint8Array): void {
    let at = 0;
    const frame = (): Uint8Array => {
      const start = at + 4;
      const end = start + (start <= payload.length ? readUint32(payload, at) : Number.POSITIVE_INFINITY);
      if (end > payload.length) throw damaged(this.#sequence, 'a row in it is cut short');
      at = end;
      return payload.subarray(start, end);
    };
    while (at < payload.length) {
      const table = latin1(frame());
      const key = frame();
      this.#loader.putMeta(table, key, frame());
      this.#rows++;
    }
  }

  #addRecords(payload: Uint8Array): void {
    for (let at = 0; at < payload.length;) {
      const start = at + RECORD_FRAME_BYTES;
      const end = start + (start <= payload.length ? readUint32(payload, at + 13) : Number.POSITIVE_INFINITY);
      if (end > payload.length) throw damaged(this.#sequence, 'a record in it is cut short');
      const flags = payload[at]!;
      if (flags > (IS_TOMBSTONE | IS_ANNOTATED))
        throw damaged(this.#sequence, 'a record in it has unknown flags');
      const main = readMain(payload, at + 1);
      const sub = readSub(payload, at + 1);
      const isAnnotated = (flags & IS_ANNOTATED) !== 0;
      const kvStart = isAnnotated ? start + 2 + ((payload[start]! << 8) | payload[start + 1]!) : start;
      if (kvStart > end) throw damaged(this.#sequence, 'an annotation in it is cut short');
      this.#loader.add({
        main,
        sub,
        tombstone: (flags & IS_TOMBSTONE) !== 0,
        encoded: payload.subarray(kvStart, end),
        annotation: isAnnotated ? payload.subarray(start + 2, kvStart) : undefined,
      });
      this.#records++;
      at = end;
    }
  }

  #checkEnd(payload: Uint8Array): void {
    const end = readEnd(payload);
    const agrees =
      end !== null && end.rows === this.#rows && end.records === this.#records && end.crc === this.#crc;
    if (!agrees)
      throw damaged(this.#sequence, 'its counts or its checksum of the whole do not agree with what came');
  }

  #finish(done: Callback<SnapshotInfo>): void {
    if (this.#lastKind !== CHUNK_END) {
      throw new CorruptSnapshotError(
        `damaged snapshot: it ends after ${this.#sequence} chunks without its end`,
      );
    }
    const info = this.#info!;
    this.#loader.finish(info, (error) => done(error, error === null ? info : null));
  }

  abort(): void {
    this.#loader.abort();
  }
}
