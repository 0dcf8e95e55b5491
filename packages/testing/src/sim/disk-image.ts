/**
 * The crash model for files: their visible content, durable content and unsynced operations.
 *
 * Shared by the simulated disk (`disk.ts`), which performs the operations, and by crash images
 * (`../crash-image/`), which replay recorded ones. An operation that was not synced is dropped, kept or torn
 * at 512-byte sectors, by the generator.
 */
import type { Random } from './random.ts';

const SECTOR_BYTES = 512;
const BLOCK_BYTES = 4096;

/** Counts of injected damage, so that a run can assert that some occurred. */
export interface DiskTally {
  crashes: number;
  droppedWrites: number;
  keptWrites: number;
  tornWrites: number;
  droppedNames: number;
  keptNames: number;
  injected: number;
  full: number;
}

export type FileOperation =
  | { readonly kind: 'write'; readonly offset: number; readonly data: Uint8Array }
  | { readonly kind: 'truncate'; readonly length: number }
  | { readonly kind: 'grow'; readonly length: number };

export type NameOperation =
  | { readonly kind: 'create'; readonly path: string; readonly file: Inode }
  | { readonly kind: 'rename'; readonly from: string; readonly to: string }
  | { readonly kind: 'remove'; readonly path: string };

/** A byte string that grows and shrinks; what is beyond its length reads as zero when it grows back. */
class Content {
  #bytes = new Uint8Array(0);
  length = 0;

  apply(operation: FileOperation): void {
    if (operation.kind === 'truncate') this.#resize(operation.length);
    else if (operation.kind === 'grow') this.#resize(Math.max(this.length, operation.length));
    else this.write(operation.offset, operation.data);
  }

  write(offset: number, data: Uint8Array): void {
    if (offset + data.length > this.length) this.#resize(offset + data.length);
    this.#bytes.set(data, offset);
  }

  slice(from: number, to: number): Uint8Array {
    return this.#bytes.slice(from, Math.min(to, this.length));
  }

  copy(): Content {
    const copy = new Content();
    copy.#bytes = this.#bytes.slice(0, this.length);
    copy.length = this.length;
    return copy;
  }

  #resize(length: number): void {
    if (length < this.length) this.#bytes.fill(0, length, this.length);
    if (length > this.#bytes.length) {
      const grown = new Uint8Array(Math.max(length, this.#bytes.length * 2));
      grown.set(this.#bytes);
      this.#bytes = grown;
    }
    this.length = length;
  }
}

export class Inode {
  visible = new Content();
  durable = new Content();
  waiting: FileOperation[] = [];
  /** Blocks whose first write has failed. */
  #unwritten: readonly { from: number; to: number }[] = [];

  apply(operation: FileOperation): void {
    this.visible.apply(operation);
    this.waiting.push(operation);
    if (operation.kind !== 'truncate') return;
    const end = blockEnd(operation.length);
    this.#unwritten = this.#unwritten.map(({ from, to }) => ({ from, to: Math.min(to, end) }));
  }

  /**
   * The kernel reports a failed write-back once and then treats the pages as clean. As on ext4, the blocks
   * that it was to add stay unwritten until they are cut off: later syncs succeed, but a crash leaves zeros.
   */
  failSync(): void {
    for (const operation of this.waiting) if (operation.kind === 'truncate') this.durable.apply(operation);
    const added = { from: blockEnd(this.durable.length), to: blockEnd(this.visible.length) };
    this.#unwritten = [...this.#unwritten, added];
    this.waiting = [];
  }

  /** Makes the first `count` waiting operations durable; all of them by default. */
  sync(count = this.waiting.length): void {
    for (const operation of this.waiting.splice(0, count)) this.durable.apply(operation);
  }

  /** Power loss: each unsynced operation is randomly kept, dropped or torn. */
  crash(random: Random, tally: DiskTally): void {
    for (const operation of this.waiting) settle(this.durable, operation, random, tally);
    this.waiting = [];
    for (const { from, to } of this.#unwritten) {
      const bytes = Math.min(to, this.durable.length) - from;
      if (bytes > 0) this.durable.write(from, new Uint8Array(bytes));
    }
    this.#unwritten = [];
    this.visible = this.durable.copy();
  }

  copy(): Inode {
    const copy = new Inode();
    copy.visible = this.visible.copy();
    copy.durable = this.durable.copy();
    copy.waiting = [...this.waiting];
    copy.#unwritten = this.#unwritten;
    return copy;
  }
}

function blockEnd(offset: number): number {
  return Math.ceil(offset / BLOCK_BYTES) * BLOCK_BYTES;
}

/** Returns false if the operation's target is missing because an earlier operation was lost. */
export function applyName(names: Map<string, Inode>, operation: NameOperation): boolean {
  if (operation.kind === 'create') {
    names.set(operation.path, operation.file);
    return true;
  }
  if (operation.kind === 'remove') return names.delete(operation.path);
  const file = names.get(operation.from);
  if (file === undefined) return false;
  names.delete(operation.from);
  names.set(operation.to, file);
  return true;
}

/** Randomly keeps or drops each unsynced directory operation, in order. */
export function crashNames(
  durable: Map<string, Inode>,
  waiting: readonly NameOperation[],
  random: Random,
  tally: DiskTally,
): void {
  for (const operation of waiting) {
    if (random.chance(0.5) && applyName(durable, operation)) tally.keptNames++;
    else tally.droppedNames++;
  }
}

export function emptyTally(): DiskTally {
  const writes = { droppedWrites: 0, keptWrites: 0, tornWrites: 0 };
  return { crashes: 0, ...writes, droppedNames: 0, keptNames: 0, injected: 0, full: 0 };
}

/** Decides what a crash leaves of one operation that was not synced. */
function settle(durable: Content, operation: FileOperation, random: Random, tally: DiskTally): void {
  const fate = random.int(3);
  if (fate === 0) {
    tally.droppedWrites++;
  } else if (fate === 1 || operation.kind !== 'write') {
    tally.keptWrites++;
    durable.apply(operation);
  } else {
    tally.tornWrites++;
    tear(durable, operation.offset, operation.data, random);
  }
}

/** Keeps or drops each sector independently. */
function tear(durable: Content, offset: number, data: Uint8Array, random: Random): void {
  for (let from = 0; from < data.length;) {
    const to = Math.min(data.length, from + SECTOR_BYTES - ((offset + from) % SECTOR_BYTES));
    if (random.chance(0.5)) durable.write(offset + from, data.subarray(from, to));
    from = to;
  }
}

export function parentOf(path: string): string {
  const at = path.lastIndexOf('/');
  return at <= 0 ? '/' : path.slice(0, at);
}

export function nameOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}
