/** Heads by entry number, as rows of one buffer, so that reading a head takes one or two cache misses. */
import { regrown } from '../bytes.ts';
import type { HeadEntry } from '../format/head-entry.ts';

const MAIN = 0;
const CREATE = 8;
const VERSION = 16;
const JUMP_MAIN = 24;
const LEASE = 32;
const SUB = 40;
const JUMP_SUB = 44;
const DEPTH = 48;
const ROW_BYTES = 52;

export class HeadRows {
  #view: DataView;

  constructor(capacity: number) {
    this.#view = new DataView(new ArrayBuffer(capacity * ROW_BYTES));
  }

  grow(capacity: number): void {
    this.#view = new DataView(regrown(new Uint8Array(this.#view.buffer), capacity * ROW_BYTES).buffer);
  }

  /** The two flags are not part of a row. */
  read(entry: number, tombstone: boolean, recreated: boolean): HeadEntry {
    const view = this.#view;
    const at = entry * ROW_BYTES;
    // Without `Math.trunc`, V8 would box these fields as doubles in every object that they reach.
    return {
      main: Math.trunc(view.getFloat64(at + MAIN, true)),
      sub: view.getUint32(at + SUB, true),
      createRevision: Math.trunc(view.getFloat64(at + CREATE, true)),
      version: Math.trunc(view.getFloat64(at + VERSION, true)),
      lease: this.lease(entry),
      tombstone,
      recreated,
      depth: view.getUint32(at + DEPTH, true),
      jumpMain: Math.trunc(view.getFloat64(at + JUMP_MAIN, true)),
      jumpSub: view.getUint32(at + JUMP_SUB, true),
    };
  }

  lease(entry: number): bigint {
    const view = this.#view;
    const at = entry * ROW_BYTES + LEASE;
    // Reading a bigint allocates, and most keys have no lease.
    return (view.getInt32(at) | view.getInt32(at + 4)) === 0 ? 0n : view.getBigInt64(at, true);
  }

  write(entry: number, head: HeadEntry): void {
    const view = this.#view;
    const at = entry * ROW_BYTES;
    view.setFloat64(at + MAIN, head.main, true);
    view.setFloat64(at + CREATE, head.createRevision, true);
    view.setFloat64(at + VERSION, head.version, true);
    view.setFloat64(at + JUMP_MAIN, head.jumpMain, true);
    view.setBigInt64(at + LEASE, head.lease, true);
    view.setUint32(at + SUB, head.sub, true);
    view.setUint32(at + JUMP_SUB, head.jumpSub, true);
    view.setUint32(at + DEPTH, head.depth, true);
  }
}
