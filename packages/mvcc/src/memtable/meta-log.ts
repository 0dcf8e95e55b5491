/**
 * The unflushed changes of one meta table, in the format that the writer takes:
 *
 *   { 1 for a put or 0 for a removal, framed key, framed value }*
 *
 * They are indexed only when somebody reads the table. Nobody reads the leases while a member runs, and an
 * object for each of their rows would live just long enough to reach V8's old generation.
 */
import { EMPTY, latin1 } from '../bytes.ts';
import { FrameReader, FrameWriter } from '../format/frames.ts';

/** Changes of the meta tables, each table's in the format above. */
export type PackedMeta = readonly (readonly [table: string, changes: Uint8Array])[];

export class MetaLog {
  readonly #frames = new FrameWriter(256);
  readonly #rows = new Map<string, string | null>();
  #indexedBytes = 0;

  get bytes(): Uint8Array {
    return this.#frames.finish();
  }

  /** Copies the bytes. A null value removes the row. */
  append(key: Uint8Array, value: Uint8Array | null): void {
    this.#frames.byte(value === null ? 0 : 1);
    this.#frames.frame(key, 0, key.length);
    this.#frames.frame(value ?? EMPTY, 0, value?.length ?? 0);
  }

  /** The newest value of each changed key, both as latin1 text. */
  get rows(): ReadonlyMap<string, string | null> {
    if (this.#indexedBytes < this.#frames.used) {
      readMetaLog(this.bytes.subarray(this.#indexedBytes), (key, value) => {
        this.#rows.set(latin1(key), value && latin1(value));
      });
      this.#indexedBytes = this.#frames.used;
    }
    return this.#rows;
  }

  free(): void {
    this.#frames.free();
  }
}

/** Visits the changes, oldest first, as views of `bytes`. */
export function readMetaLog(
  bytes: Uint8Array,
  visit: (key: Uint8Array, value: Uint8Array | null) => void,
): void {
  for (const frames = new FrameReader(bytes); !frames.ended;) {
    const isPut = frames.byte() === 1;
    const key = frames.frame();
    const value = frames.frame();
    visit(key, isPut ? value : null);
  }
}

/** The logs of all changed tables. */
export class MetaLogs {
  readonly tables = new Map<string, MetaLog>();

  append(table: string, key: Uint8Array, value: Uint8Array | null): void {
    if (!this.tables.has(table)) this.tables.set(table, new MetaLog());
    this.tables.get(table)!.append(key, value);
  }

  pack(): PackedMeta {
    return [...this.tables].map(([table, log]) => [table, log.bytes]);
  }

  /** They have mostly lived too long for a minor garbage collection. Empties what `pack` has returned. */
  free(): void {
    for (const log of this.tables.values()) log.free();
    this.tables.clear();
  }
}
