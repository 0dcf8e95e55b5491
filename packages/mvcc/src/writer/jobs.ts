/** The messages between the main thread and the writer. Jobs run in order. */

import { freeBuffer, regrown } from '../bytes.ts';
import { readUint32, writeUint32 } from '../format/revision.ts';
import type { AppliedState, Manifest } from '../format/state.ts';

/** One step of merging runs of the index. */
export interface MergeStep {
  readonly maxKeys: number;
  /** Tombstones below it are dropped. Default: none are. */
  readonly compactRevision?: number;
  /** Has no effect while a merge is under way. */
  readonly beginsPurge?: boolean;
}

export type WriterJob =
  /** Records, meta changes and the applied state, all in one transaction. */
  | { kind: 'log'; records: Uint8Array; meta: PackedMeta; state: AppliedState }
  /** The heads up to revision `watermark`, as blocks in key order. */
  | { kind: 'heads'; parts: readonly Uint8Array[]; watermark: number }
  | ({ kind: 'merge' } & MergeStep)
  /** Physical removal up to the compact revision `target`: one slice, or up to `slices` if they are quick. */
  | {
      kind: 'remove';
      target: number;
      slices: number;
      maxRecords: number;
      passRecords: number;
      repackBytes: number;
    }
  /** Rewrites the file without free pages. */
  | { kind: 'defragment' }
  /** Gives up a running defragmentation, ahead of the jobs that wait for it. */
  | { kind: 'cancel-copy' }
  /** Replaces the store with the sealed staging database `name`. */
  | { kind: 'install'; name: string }
  /** The main thread has opened the new file, so the paused writer may continue. */
  | { kind: 'resume' }
  | { kind: 'close' };

/** Changes of the meta tables, in the format of `../memtable/meta-log.ts`. */
export type PackedMeta = readonly (readonly [table: string, changes: Uint8Array])[];

export type WriterResult =
  | { kind: 'done' }
  /** The index after a `heads` or `merge` job. */
  | { kind: 'index'; manifest: Manifest }
  | { kind: 'removed'; finished: boolean; records: number }
  /** The writer has switched to a new generation of the file. */
  | { kind: 'moved' };

/** Writes length-prefixed byte strings: `{ 4-byte length, bytes }*`. */
export class FrameWriter {
  #bytes: Uint8Array<ArrayBuffer>;
  #used = 0;

  constructor(capacity: number) {
    this.#bytes = new Uint8Array(capacity);
  }

  get used(): number {
    return this.#used;
  }

  byte(value: number): void {
    this.#ensure(1);
    this.#bytes[this.#used++] = value;
  }

  frame(source: Uint8Array, start: number, end: number): void {
    this.#ensure(4 + end - start);
    writeUint32(this.#bytes, this.#used, end - start);
    this.#used += 4;
    this.#bytes.set(start === 0 && end === source.length ? source : source.subarray(start, end), this.#used);
    this.#used += end - start;
  }

  /** A view, which is valid until the next write. */
  finish(): Uint8Array<ArrayBuffer> {
    return this.#bytes.subarray(0, this.#used);
  }

  /** The writer must not be used afterwards. */
  free(): void {
    freeBuffer(this.#bytes.buffer);
  }

  #ensure(size: number): void {
    if (this.#bytes.length - this.#used >= size) return;
    this.#bytes = regrown(this.#bytes, Math.max(this.#bytes.length * 2, this.#used + size));
  }
}

export class FrameReader {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get ended(): boolean {
    return this.#at >= this.#bytes.length;
  }

  byte(): number {
    return this.#bytes[this.#at++]!;
  }

  frame(): Uint8Array {
    const length = readUint32(this.#bytes, this.#at);
    const start = this.#at + 4;
    this.#at = start + length;
    return this.#bytes.subarray(start, this.#at);
  }
}
