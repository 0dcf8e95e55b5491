/**
 * The heads that the open transaction has replaced. They are rows, not objects: a delete may replace a
 * million, and objects that live so long are costly to collect.
 */
import { regrown } from '../bytes.ts';
import type { HeadEntry } from '../format/head-entry.ts';
import type { HeadLayer } from './head-layer.ts';
import { HeadRows } from './head-rows.ts';

const PRESENT = 1;
const TOMBSTONE = 2;
const RECREATED = 4;
const DIRTY = 8;

/** Kept between transactions. */
const USUAL_CAPACITY = 256;

export class UndoLog {
  #count = 0;
  #entries = new Int32Array(USUAL_CAPACITY);
  #flags = new Uint8Array(USUAL_CAPACITY);
  #heads = new HeadRows(USUAL_CAPACITY);

  /** Call before `layer.set(entry)`. @param head the entry's head, or null if its key has no record */
  note(layer: HeadLayer, entry: number, head: HeadEntry | null): void {
    const at = this.#count++;
    if (at === this.#entries.length) this.#grow(2 * at);
    this.#entries[at] = entry;
    let flags = layer.dirty(entry) ? DIRTY : 0;
    if (head !== null) {
      flags |= PRESENT | (head.tombstone ? TOMBSTONE : 0) | (head.recreated ? RECREATED : 0);
      this.#heads.write(at, head);
    }
    this.#flags[at] = flags;
  }

  /** Restores what was noted, newest first, and clears the log. */
  rollBack(layer: HeadLayer): void {
    for (let at = this.#count - 1; at >= 0; at--) {
      const has = (flag: number) => (this.#flags[at]! & flag) !== 0;
      const head = has(PRESENT) ? this.#heads.read(at, has(TOMBSTONE), has(RECREATED)) : null;
      layer.reset(this.#entries[at]!, head, has(DIRTY));
    }
    this.clear();
  }

  clear(): void {
    this.#count = 0;
    if (this.#entries.length === USUAL_CAPACITY) return;
    // Now, because the events and the flush of so many changes need the room.
    this.#heads.free();
    this.#entries = new Int32Array(USUAL_CAPACITY);
    this.#flags = new Uint8Array(USUAL_CAPACITY);
    this.#heads = new HeadRows(USUAL_CAPACITY);
  }

  #grow(capacity: number): void {
    this.#entries = regrown(this.#entries, capacity);
    this.#flags = regrown(this.#flags, capacity);
    this.#heads.grow(capacity);
  }
}
