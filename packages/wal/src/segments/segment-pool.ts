/**
 * A pool of spare files for new segments.
 *
 * Overwriting allocated blocks lets `fdatasync` skip the file system's journal, which halved sync time in ADR
 * 0002. A spare is either a released segment, whose stale blocks are recognised by their stamps
 * (`../format/blocks.ts`), or a new file that is zero-filled in small steps between writes.
 *
 * Blocks whose zeros may not have reached the disk are given up. If the first write of a block fails, ext4
 * goes on counting the block as unwritten for as long as its page is cached. A frame that is written there
 * syncs without an error, and reads as zeros after a reboot.
 */
import { type Disk, DiskError, type DiskFile } from '../disk.ts';
import type { DiskTask } from '../disk-task.ts';
import { isSpareName, joinPath, spareName } from './segment-name.ts';

/** One step of filling: under a millisecond of writing. */
const STEP_BYTES = 256 * 1024;
/**
 * Begins a new spare once its zeros are durable, as a stamp begins a released segment. The length would not
 * tell, since a process may be killed during a sync that fails. It needs no sync of its own.
 */
const FILLED_MARK = Uint8Array.of(1, 1, 1, 1);
/** No room on the disk, or no file descriptor. */
const SHORTAGES = new Set(['ENOSPC', 'EMFILE', 'ENFILE']);

export class SegmentPool {
  /** Size of the spares that are begun from now on. */
  segmentBytes: number;
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #limit: number;
  readonly #noSync: boolean;
  #ready: string[] = [];
  #filling: { file: DiskFile; bytes: number; fullBytes: number } | null = null;
  #isShort = false;

  constructor(options: {
    disk: Disk;
    directory: string;
    segmentBytes: number;
    limit: number;
    noSync: boolean;
  }) {
    this.#disk = options.disk;
    this.#directory = options.directory;
    this.segmentBytes = options.segmentBytes;
    this.#limit = options.limit;
    this.#noSync = options.noSync;
  }

  /** Reuses the spares of an earlier run. An unfinished one is begun again. */
  adoptFound(): void {
    for (const name of this.#disk.list(this.#directory).filter(isSpareName)) {
      const path = joinPath(this.#directory, name);
      const { bytes, isFilled } = this.#inspect(path);
      if (isFilled && this.hasRoom) this.#ready.push(path);
      else if (!isFilled && bytes <= this.segmentBytes && this.#filling === null) {
        this.#filling = { file: this.#disk.open(path, 'write'), bytes: 0, fullBytes: this.segmentBytes };
        if (bytes > 0) this.#filling.file.truncate(0);
      } else this.#disk.remove(path);
    }
  }

  #inspect(path: string): { bytes: number; isFilled: boolean } {
    const file = this.#disk.open(path, 'write');
    try {
      const bytes = file.size();
      const isFilled =
        bytes === this.segmentBytes && file.read(0, FILLED_MARK.length).some((byte) => byte > 0);
      return { bytes, isFilled };
    } finally {
      file.close();
    }
  }

  get hasRoom(): boolean {
    return this.#ready.length < this.#limit;
  }

  /** An unused path for a spare, preferably with this number. */
  freePath(number: number): string {
    let free = number;
    while (this.#disk.exists(joinPath(this.#directory, spareName(free)))) free++;
    return joinPath(this.#directory, spareName(free));
  }

  /** Keeps a file that is already under its spare name. */
  adopt(path: string): void {
    this.#ready.push(path);
  }

  /** Whether `step` has work to do. */
  get needsSpare(): boolean {
    return this.#ready.length === 0 && !this.#isShort;
  }

  /** How much of the next spare is ready. */
  get filledBytes(): number {
    return this.#ready.length > 0 ? this.segmentBytes : (this.#filling?.bytes ?? 0);
  }

  /**
   * Fills the next spare by one step, or up to `wantedBytes`. Returns false if it did nothing. A shortage is
   * not an error yet, since the current segment still has room.
   */
  *step(number: number, wantedBytes = 0): DiskTask<boolean> {
    if (!this.needsSpare) return false;
    try {
      yield* this.#fill(number, Math.max(wantedBytes, (this.#filling?.bytes ?? 0) + STEP_BYTES));
    } catch (error) {
      if (!(error instanceof DiskError) || !SHORTAGES.has(error.code)) throw error;
      this.#isShort = true;
      yield* this.#abandonFilling();
      return false;
    }
    return true;
  }

  /** A file for a segment, under a spare name. @throws DiskError with code ENOSPC */
  *take(number: number): DiskTask<string> {
    this.#isShort = false;
    while (this.#ready.length === 0) yield* this.#fill(number, Number.POSITIVE_INFINITY);
    return this.#ready.shift()!;
  }

  close(): void {
    this.#filling?.file.close();
    this.#filling = null;
  }

  *#fill(number: number, wanted: number): DiskTask {
    if (this.#filling === null) {
      const path = this.freePath(number);
      yield { kind: 'create', path };
      this.#filling = { file: this.#disk.open(path, 'write'), bytes: 0, fullBytes: this.segmentBytes };
      // A removed spare may have had this name, and must not come back to be renamed in this one's place.
      if (!this.#noSync) yield { kind: 'sync directory', path: this.#directory };
    }
    const { file, fullBytes } = this.#filling;
    const bytes = Math.min(wanted, fullBytes);
    yield { kind: 'preallocate', file, length: bytes };
    // Synced step by step, so that the sync of a log write never waits for megabytes of zeros.
    if (!this.#noSync) yield { kind: 'sync', file };
    this.#filling.bytes = bytes;
    if (bytes < fullBytes) return;
    yield { kind: 'write', file, data: FILLED_MARK, offset: 0 };
    this.#ready.push(file.path);
    file.close();
    this.#filling = null;
  }

  *#abandonFilling(): DiskTask {
    if (this.#filling === null) return;
    const { file } = this.#filling;
    this.#filling = null;
    file.close();
    yield { kind: 'remove', path: file.path };
  }
}
