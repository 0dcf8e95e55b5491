/** The memtable of the meta tables (leases, users, members, ...). It is flushed together with the records. */

import type { BackendReader } from '../backend/backend.ts';
import { copyBytes, EMPTY, fromLatin1, latin1 } from '../bytes.ts';
import type { RowVisitor } from '../callbacks.ts';
import { metaTable } from '../rows/key-codec.ts';
import type { PackedMeta } from './meta-log.ts';
import { MetaLogs } from './meta-log.ts';

/** Estimated memory overhead per change. */
const CHANGE_BYTES = 200;

export class MetaLayers {
  reader: BackendReader;
  #active = new MetaLogs();
  #sealed = new MetaLogs();
  #bytes = 0;

  constructor(reader: BackendReader) {
    this.reader = reader;
  }

  /** Memory that the active layer takes. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Copies the bytes. A null value removes the row. */
  apply(table: string, key: Uint8Array, value: Uint8Array | null): void {
    this.#active.append(table, key, value);
    this.#bytes += CHANGE_BYTES + key.length + (value?.length ?? 0);
  }

  get(table: string, key: Uint8Array): Uint8Array | null {
    const name = latin1(key);
    for (const { tables } of [this.#active, this.#sealed]) {
      const value = tables.get(table)?.rows.get(name);
      if (value !== undefined) return value === null ? null : fromLatin1(value);
    }
    const bytes = metaTable(table).get(this.reader, key);
    return bytes === undefined ? null : copyBytes(bytes);
  }

  scan(table: string, visit: RowVisitor): void {
    const rows = new Map([
      ...(this.#sealed.tables.get(table)?.rows ?? []),
      ...(this.#active.tables.get(table)?.rows ?? []),
    ]);
    const changed = [...rows].sort((a, b) => (a[0] < b[0] ? -1 : 1));
    let at = 0;
    let more = true;
    const visitChanged = (below: string | null): void => {
      for (; more && at < changed.length; at++) {
        const [key, value] = changed[at]!;
        if (below !== null && key >= below) return;
        if (value !== null) more = visit(fromLatin1(key), fromLatin1(value));
      }
    };
    metaTable(table).scan(this.reader, EMPTY, (key, value) => {
      if (at < changed.length) {
        const name = latin1(key);
        visitChanged(name);
        if (!more) return false;
        if (changed[at]?.[0] === name) return true;
      }
      more = visit(copyBytes(key), copyBytes(value));
      return more;
    });
    visitChanged(null);
  }

  /** @returns the changes to flush, as copies, since reads need them until `dropSealed` */
  seal(): PackedMeta {
    this.#sealed = this.#active;
    this.#active = new MetaLogs();
    this.#bytes = 0;
    return this.#sealed.pack().map(([table, changes]) => [table, copyBytes(changes)]);
  }

  dropSealed(): void {
    this.#sealed.free();
  }
}
