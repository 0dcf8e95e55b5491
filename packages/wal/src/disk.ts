/**
 * The synchronous file system interface of the log. `node/disk.ts` is the real one, and `@quorate/testing`
 * has a simulated one that injects faults. Both pass `disk-contract.ts`.
 *
 * Data is visible after `write` and durable after `sync`. Creating, renaming or removing a file is durable
 * after `syncDirectory`. Failures throw `DiskError`. A failed write or sync leaves the file in an unknown
 * state, so the log never continues after one.
 */
export interface DiskFile {
  readonly path: string;
  /** Writes all of `data` or throws, extending the file if needed. `data` may be reused on return. */
  write(data: Uint8Array, offset: number): void;
  /**
   * Reads up to `length` bytes at `offset`; shorter only at the end of the file.
   * @param scratch at least `length` bytes, which may be used for the result instead of new memory
   */
  read(offset: number, length: number, scratch?: Uint8Array): Uint8Array;
  size(): number;
  /** Cuts the file to `length` bytes. */
  truncate(length: number): void;
  /** Allocates zeroed blocks up to `length` bytes. Never shrinks the file. May throw ENOSPC. */
  preallocate(length: number): void;
  /** Makes data and length durable (fdatasync). */
  sync(): void;
  close(): void;
}

export interface Disk {
  /** Opens for reading and writing; `create` makes a new file of mode 0600 and fails when the name exists. */
  open(path: string, mode: 'create' | 'write' | 'read'): DiskFile;
  /** Creates `path` and its parents, mode 0700; nothing happens when it exists. */
  makeDirectory(path: string): void;
  /** Names in `path`, sorted; empty when the directory does not exist. Throws ENOTDIR for a file. */
  list(path: string): string[];
  /** Throws if it cannot tell, as after EIO or EACCES. */
  exists(path: string): boolean;
  /** Atomically replaces `to`. */
  rename(from: string, to: string): void;
  remove(path: string): void;
  syncDirectory(path: string): void;
  /** Locks the file exclusively, creating it if needed. Throws code LOCKED if another process holds it. */
  lock(path: string): { release(): void };
}

/** An I/O failure. `cause` is the underlying system error. */
export class DiskError extends Error {
  override readonly name = 'DiskError';
  /** System error code (ENOSPC, EIO, ...) or LOCKED. */
  readonly code: string;
  readonly operation: string;
  readonly path: string;

  constructor(what: { code: string; operation: string; path: string; cause?: unknown }) {
    super(`${what.operation} ${what.path}: ${what.code}`, { cause: what.cause });
    this.code = what.code;
    this.operation = what.operation;
    this.path = what.path;
  }
}
