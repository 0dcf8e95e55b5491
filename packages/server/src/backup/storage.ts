/** Where backups are kept. The implementations are in `../node/`: a directory and an S3 bucket. */

export interface StoredFile {
  /** Relative to the storage's root: `STREAM/FILE`. */
  readonly path: string;
  readonly bytes: number;
}

/** The file names from `from` on and before `to`, in ASCII order. */
export interface NameRange {
  readonly from: string;
  readonly to: string | null;
}

export const ALL_NAMES: NameRange = { from: '', to: null };

export function isInRange(name: string, { from, to }: NameRange): boolean {
  return name >= from && (to === null || name < to);
}

export interface BackupStorage {
  /** Writes a whole file atomically, replacing one of the same path. Resolves once it is durable. */
  put(path: string, bytes: Uint8Array): Promise<void>;
  /** Resolves with null if there is no such file. */
  get(path: string): Promise<Buffer | null>;
  /**
   * The files of all streams, or those of one that have these names, in no particular order. On rare
   * occasions, a listing by names lacks some.
   */
  list(stream?: string, names?: NameRange): Promise<StoredFile[]>;
  /** Removing a file that does not exist is not an error. */
  remove(path: string): Promise<void>;
}

/** Ends the name of a file that an interrupted `put` left behind. */
export const TEMPORARY_SUFFIX = '.tmp';
