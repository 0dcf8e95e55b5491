/** Adds up what records take, in bounded memory: by folder, by key and by the user who wrote them. */
import type { HistoryFold, RecordView } from '@quorate/mvcc';
import { Origin } from '@quorate/proto';
import { TIME_BYTES, userFieldBytes } from '../apply/stamp.ts';
import { folderEnd } from './key-folders.ts';

/** Longer names are cut in the result. */
export const MAX_NAME_BYTES = 1_024;
/** Further users are left out. Only root and the holder of a CA can make that many. */
const MAX_WRITERS = 4_096;
const EMPTY = new Uint8Array(0);

/** Bytes are those of keys and values. */
export class Space {
  name: Uint8Array = EMPTY;
  keys = 0;
  liveBytes = 0;
  historyBytes = 0;

  get bytes(): number {
    return this.liveBytes + this.historyBytes;
  }

  add(bytes: number, isCurrent: boolean): void {
    if (isCurrent) {
      this.keys++;
      this.liveBytes += bytes;
    } else this.historyBytes += bytes;
  }
}

/** Keeps the largest entries that it is offered. Of equal ones it keeps the first. */
class Largest {
  offered = 0;
  readonly #limit: number;
  #entries: Space[] = [];
  /** What an entry has to exceed. */
  #minBytes = -1;

  constructor(limit: number) {
    this.#limit = limit;
  }

  /** Copies the sums, under the name `source[start, end)`. */
  offer({ keys, liveBytes, historyBytes }: Space, source: Uint8Array, start: number, end: number): void {
    this.offered++;
    if (liveBytes + historyBytes <= this.#minBytes) return;
    const entry = new Space();
    entry.name = new Uint8Array(source.subarray(start, Math.min(end, start + MAX_NAME_BYTES)));
    entry.keys = keys;
    entry.liveBytes = liveBytes;
    entry.historyBytes = historyBytes;
    if (this.#entries.push(entry) === 2 * this.#limit) this.#minBytes = this.list().at(-1)!.bytes;
  }

  list(): Space[] {
    this.#entries = this.#entries.sort((a, b) => b.bytes - a.bytes).slice(0, this.#limit);
    return this.#entries;
  }
}

/** A copy of some bytes, to compare those of later records with. */
class Remembered {
  bytes = new Uint8Array(64);
  length = 0;

  set(source: Uint8Array, start: number, end: number): void {
    this.length = end - start;
    if (this.length > this.bytes.length) this.bytes = new Uint8Array(2 * this.length);
    // A view to copy from would cost more than these few bytes.
    for (let at = 0; at < this.length; at++) this.bytes[at] = source[start + at]!;
  }

  /** It compares from the end, where neighbouring keys differ. */
  equals(source: Uint8Array, start: number, end: number): boolean {
    if (end - start !== this.length) return false;
    for (let at = this.length - 1; at >= 0; at--) if (this.bytes[at] !== source[start + at]) return false;
    return true;
  }
}

/** Sums the children at one depth. The records come in key order, so only one child is open at a time. */
class Level {
  readonly #largest: Largest;
  readonly #name = new Remembered();
  #sum: Space | null = null;

  constructor(largest: Largest) {
    this.#largest = largest;
  }

  /** The open child, after opening that of the name `source[start, end)` if it is another. */
  sumOf(source: Uint8Array, start: number, end: number): Space {
    if (this.#sum !== null && this.#name.equals(source, start, end)) return this.#sum;
    this.close();
    this.#name.set(source, start, end);
    this.#sum = new Space();
    return this.#sum;
  }

  close(): void {
    if (this.#sum !== null) this.#largest.offer(this.#sum, this.#name.bytes, 0, this.#name.length);
    this.#sum = null;
  }
}

export interface SpaceOptions {
  /** That of the prefix which all keys have. */
  readonly prefixLength: number;
  readonly separator: Uint8Array;
  /** The most entries of each list. */
  readonly limit: number;
  /** Lists the folders down to this depth. Without it, the keys and folders directly under the prefix. */
  readonly folderDepth?: number;
}

/** Each list begins with its largest entry. */
export interface SpaceReport {
  readonly revision: number;
  readonly total: Space;
  readonly children: readonly Space[];
  readonly more: boolean;
  readonly largestKeys: readonly Space[];
  readonly writers: readonly Space[];
}

export class SpaceFold implements HistoryFold<SpaceReport> {
  readonly #options: SpaceOptions;
  readonly #total = new Space();
  readonly #children: Largest;
  readonly #levels: Level[];
  readonly #keys: Largest;
  /** Stands for each current key in turn. */
  readonly #key = Object.assign(new Space(), { keys: 1 });
  /** By the field of a stamp that names the user. */
  readonly #writers = new Map<string, Space>();
  readonly #lastField = new Remembered();
  #lastWriter: Space | null = null;

  constructor(options: SpaceOptions) {
    this.#options = options;
    this.#children = new Largest(options.limit);
    this.#keys = new Largest(options.limit);
    this.#levels = Array.from({ length: options.folderDepth ?? 1 }, () => new Level(this.#children));
  }

  add(record: RecordView): void {
    const { bytes: source, keyStart, keyEnd, isCurrent } = record;
    const { prefixLength, separator, folderDepth } = this.#options;
    const bytes = keyEnd - keyStart + record.valueEnd - record.valueStart;
    this.#total.add(bytes, isCurrent);
    this.#writerOf(record).add(bytes, isCurrent);
    let end = keyStart + prefixLength;
    for (const level of this.#levels) {
      end = folderEnd(source, end, keyEnd, separator);
      if (end < 0 && folderDepth !== undefined) break;
      level.sumOf(source, keyStart, end < 0 ? keyEnd : end).add(bytes, isCurrent);
    }
    if (!isCurrent) return;
    this.#key.liveBytes = bytes;
    this.#keys.offer(this.#key, source, keyStart, keyEnd);
  }

  #writerOf({ bytes, annotationStart, annotationEnd }: RecordView): Space {
    const start = annotationStart + TIME_BYTES;
    const end = start + userFieldBytes(bytes, annotationStart, annotationEnd);
    if (this.#lastWriter !== null && this.#lastField.equals(bytes, start, end)) return this.#lastWriter;
    this.#lastField.set(bytes, start, end);
    const field = Buffer.from(this.#lastField.bytes.buffer, 0, end - start);
    const id = field.toString('latin1');
    let writer = this.#writers.get(id);
    if (writer === undefined) {
      writer = new Space();
      writer.name = Buffer.from(Origin.decode(field).user);
      if (this.#writers.size < MAX_WRITERS) this.#writers.set(id, writer);
    }
    this.#lastWriter = writer;
    return writer;
  }

  result(revision: number): SpaceReport {
    const { limit } = this.#options;
    for (const level of this.#levels) level.close();
    return {
      revision,
      total: this.#total,
      children: this.#children.list(),
      more: this.#children.offered > limit,
      largestKeys: this.#keys.list(),
      writers: [...this.#writers.values()].sort((a, b) => b.bytes - a.bytes).slice(0, limit),
    };
  }
}
