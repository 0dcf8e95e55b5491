/** The memtable of the meta tables (leases, users, members, ...). It is flushed together with the records. */

import type { BackendReader } from '../backend/backend.ts';
import { copyBytes, EMPTY, fromLatin1, latin1 } from '../bytes.ts';
import { metaTable } from '../format/tables.ts';
import type { RowVisitor } from '../types.ts';
import type { MetaChange } from '../writer/jobs.ts';

type Layer = Map<string, Map<string, MetaChange>>;

/** Estimated memory overhead per change. */
const CHANGE_BYTES = 200;

export class MetaLayers {
  reader: BackendReader;
  #active: Layer = new Map();
  #sealed: Layer = new Map();
  #bytes = 0;

  constructor(reader: BackendReader) {
    this.reader = reader;
  }

  /** Memory that the active layer takes. */
  get bytes(): number {
    return this.#bytes;
  }

  apply(change: MetaChange): void {
    const [table, key, value] = change;
    let rows = this.#active.get(table);
    if (rows === undefined) {
      rows = new Map();
      this.#active.set(table, rows);
    }
    rows.set(key, change);
    this.#bytes += CHANGE_BYTES + key.length + (value?.length ?? 0);
  }

  get(table: string, key: Uint8Array): Uint8Array | null {
    const name = latin1(key);
    const change = this.#active.get(table)?.get(name) ?? this.#sealed.get(table)?.get(name);
    if (change !== undefined) return change[2] === null ? null : fromLatin1(change[2]);
    const bytes = metaTable(table).get(this.reader, key);
    return bytes === undefined ? null : copyBytes(bytes);
  }

  scan(table: string, visit: RowVisitor): void {
    const rows = new Map<string, MetaChange>([
      ...(this.#sealed.get(table) ?? []),
      ...(this.#active.get(table) ?? []),
    ]);
    const changed = [...rows.values()].sort((a, b) => (a[1] < b[1] ? -1 : 1));
    let at = 0;
    let more = true;
    const visitChanged = (below: string | null): void => {
      for (; more && at < changed.length; at++) {
        const [, key, value] = changed[at]!;
        if (below !== null && key >= below) return;
        if (value !== null) more = visit(fromLatin1(key), fromLatin1(value));
      }
    };
    metaTable(table).scan(this.reader, EMPTY, null, (key, value) => {
      if (at < changed.length) {
        const name = latin1(key);
        visitChanged(name);
        if (!more) return false;
        if (changed[at]?.[1] === name) return true;
      }
      more = visit(copyBytes(key), copyBytes(value));
      return more;
    });
    visitChanged(null);
  }

  /** @returns the changes to flush */
  seal(): MetaChange[] {
    this.#sealed = this.#active;
    this.#active = new Map();
    this.#bytes = 0;
    return [...this.#sealed.values()].flatMap((rows) => [...rows.values()]);
  }

  dropSealed(): void {
    this.#sealed = new Map();
  }
}
