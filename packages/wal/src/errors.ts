/**
 * The log's errors, and what the host should do about them.
 *
 *   WalFailedError      the disk failed: stop; a restart recovers everything acknowledged
 *   WalCorruptionError  durable data is damaged or missing: needs an operator; nothing was modified
 *   WalMetadataError    the log belongs to another member
 *   WalMissingError     there is no log, and `mustExist` was set
 *   DiskError (LOCKED)  another process has the log open
 */

/** A write or sync failed. The log accepts nothing afterwards. */
export class WalFailedError extends Error {
  override readonly name = 'WalFailedError';
  readonly code = 'WAL_FAILED';

  constructor(message: string, cause: unknown) {
    super(message, { cause });
  }
}

export type CorruptionKind =
  /** A frame header fails its check where a frame was certainly written. */
  | 'damaged-header'
  /** A frame's body fails its check although every block of it was written. */
  | 'damaged-body'
  /** A frame is missing although a later one exists. */
  | 'missing-frame'
  /** A file between two others is missing. */
  | 'missing-segment'
  /** The same segment is there twice, or a file is not the one its name says. */
  | 'wrong-segment'
  /** The checksum chain does not continue from the frame before. */
  | 'broken-chain'
  /** The checksums pass but the contents are invalid, such as an index gap or an unknown version. */
  | 'impossible-content';

/** Damage that a torn last write cannot explain. The log is left untouched. */
export class WalCorruptionError extends Error {
  override readonly name = 'WalCorruptionError';
  readonly code = 'WAL_CORRUPT';
  readonly kind: CorruptionKind;
  readonly file: string;
  /** Byte in `file` where the damaged or missing piece begins. */
  readonly offset: number;
  /** Last entry index that is intact before the damage; 0 when none. */
  readonly lastGoodIndex: number;
  /** A description of the lost data. */
  readonly lost: string;

  constructor(what: {
    kind: CorruptionKind;
    file: string;
    offset: number;
    lastGoodIndex: number;
    lost: string;
    detail: string;
  }) {
    super(
      `log is corrupt (${what.kind}) in ${what.file} at byte ${what.offset}: ${what.detail}; ` +
        `intact up to index ${what.lastGoodIndex}; lost: ${what.lost}`,
    );
    this.kind = what.kind;
    this.file = what.file;
    this.offset = what.offset;
    this.lastGoodIndex = what.lastGoodIndex;
    this.lost = what.lost;
  }
}

/** The log belongs to another member or cluster. */
export class WalMetadataError extends Error {
  override readonly name = 'WalMetadataError';
  readonly code = 'WAL_METADATA';
  readonly found: Uint8Array;
  readonly expected: Uint8Array;

  constructor(directory: string, found: Uint8Array, expected: Uint8Array) {
    super(
      `the log in ${directory} belongs to another member: found metadata ${hex(found)}, expected ${hex(expected)}`,
    );
    this.found = found;
    this.expected = expected;
  }
}

/** `mustExist` was set and there is no log. */
export class WalMissingError extends Error {
  override readonly name = 'WalMissingError';
  readonly code = 'WAL_MISSING';

  constructor(directory: string) {
    super(`there is no log in ${directory}`);
  }
}

function hex(bytes: Uint8Array): string {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, Math.min(bytes.length, 32)).toString('hex');
  return bytes.length > 32 ? `${text}... (${bytes.length} bytes)` : text || '(empty)';
}
