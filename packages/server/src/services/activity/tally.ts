/** Counts activity by name, in bounded memory however many names there are. */
import type { Activity, Init } from '@quorate/proto';

/**
 * At twice this many rows, the less busy half is forgotten. A name that comes back starts from zero, so busy
 * ones are exact or a little low.
 */
const KEPT_ROWS = 1_024;
/** Longer names are cut, and those that begin alike share a row. */
const MAX_NAME_BYTES = 256;
/** For the order of rows, so many bytes count like one call. */
const BYTES_PER_CALL = 4_096;

export class Counts {
  calls = 0;
  errors = 0;
  requestBytes = 0;
  responseBytes = 0;
  timeUs = 0;
  watches = 0;
  watchLag = 0;

  get load(): number {
    return this.calls + this.watches + (this.requestBytes + this.responseBytes) / BYTES_PER_CALL;
  }

  add(other: Counts): void {
    this.calls += other.calls;
    this.errors += other.errors;
    this.requestBytes += other.requestBytes;
    this.responseBytes += other.responseBytes;
    this.timeUs += other.timeUs;
    this.watches += other.watches;
    this.watchLag = Math.max(this.watchLag, other.watchLag);
  }

  static of({ name: _, ...numbers }: Activity): Counts {
    const counts = new Counts();
    for (const [field, value] of Object.entries(numbers))
      counts[field as keyof typeof numbers] = Number(value);
    return counts;
  }
}

/** A name as `Tally` takes it: one character for each byte. */
export function rowName(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1', 0, MAX_NAME_BYTES);
}

export class Tally {
  #rows = new Map<string, Counts>();

  add(name: string, counts: Counts): void {
    let row = this.#rows.get(name);
    if (row === undefined) {
      if (this.#rows.size === 2 * KEPT_ROWS) this.#rows = new Map(this.#busiest(KEPT_ROWS));
      row = new Counts();
      this.#rows.set(name, row);
    }
    row.add(counts);
  }

  list(limit: number): Init<Activity>[] {
    return this.#busiest(limit).map(([name, counts]) => ({ ...counts, name: Buffer.from(name, 'latin1') }));
  }

  #busiest(limit: number): [string, Counts][] {
    return [...this.#rows].sort((a, b) => b[1].load - a[1].load).slice(0, limit);
  }
}
