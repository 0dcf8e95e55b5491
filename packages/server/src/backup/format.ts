/**
 * The content of backup files. `catalog.ts` defines their names. Integers are big-endian.
 *
 *     file       "QBK" 01 | records | CRC-32C (4) of the file's path followed by all bytes before the CRC
 *     entry      01 | type (1) | term (8) | length (4) | data      a raft entry; indexes count up
 *     mark       02 | revision (8) | time (8) | state hash (8)     the state after the preceding entry
 *     gap        03                                                entries before this file were skipped
 *     chunk      04 | length (4) | data                            see mvcc's SNAPSHOT-FORMAT.md
 *     absence    05                                                only in older files, and ignored
 *
 * The checksum covers the path, so a renamed file counts as damaged and names can be trusted once it holds.
 */
import { crc32c } from '@node-rs/crc32';
import { type Entry, EntryType } from '@quorate/raft';
import type { BackupStorage } from './storage.ts';

const MAGIC = 0x51424b01;
const MAGIC_BYTES = 4;
const CRC_BYTES = 4;
const ENTRY = 1;
const MARK = 2;
const GAP = 3;
const CHUNK = 4;
const ABSENCE = 5;
const ENTRY_HEADER_BYTES = 14;
const MARK_BYTES = 25;
const CHUNK_HEADER_BYTES = 5;
const INITIAL_BYTES = 64 * 1024;
/** More than a usual segment grows to, or a busy backup would allocate its memory anew for each. */
const KEPT_BYTES = 24 * 1024 * 1024;
const TWO_32 = 2 ** 32;

/** A state that the member went through. */
export interface Point {
  /** The last log entry applied. */
  readonly index: number;
  readonly revision: number;
  /** The member's wall clock, in milliseconds since 1970. The state was reached no later than this. */
  readonly timeMs: number;
}

export interface Mark extends Point {
  readonly stateHash: bigint;
}

export interface SegmentContent {
  readonly entries: readonly Entry[];
  readonly marks: readonly Mark[];
  /** The member never had the entries just before this segment, or no longer had them. */
  readonly followsGap: boolean;
}

export class BackupFileError extends Error {
  override readonly name = 'BackupFileError';
  readonly path: string;
  readonly isMissing: boolean;

  /** @param damage what is wrong with the file, or null if it does not exist */
  constructor(path: string, damage: string | null) {
    super(damage === null ? `${path} is missing` : `${path} is damaged: ${damage}`);
    this.path = path;
    this.isMissing = damage === null;
  }
}

/** Builds one file after another in the same memory. */
export class FileBuilder {
  #bytes = new Uint8Array(INITIAL_BYTES);
  #view = new DataView(this.#bytes.buffer);
  #end = MAGIC_BYTES;

  /** Size of the records added since the last `finish`. */
  get recordBytes(): number {
    return this.#end - MAGIC_BYTES;
  }

  entry({ type, term, data }: Entry): void {
    const at = this.#reserve(ENTRY_HEADER_BYTES + data.length);
    this.#bytes[at] = ENTRY;
    this.#bytes[at + 1] = type;
    this.#uint64(at + 2, term);
    this.#view.setUint32(at + 10, data.length);
    this.#bytes.set(data, at + ENTRY_HEADER_BYTES);
  }

  mark({ revision, timeMs, stateHash }: Mark): void {
    const at = this.#reserve(MARK_BYTES);
    this.#bytes[at] = MARK;
    this.#uint64(at + 1, revision);
    this.#uint64(at + 9, timeMs);
    this.#view.setBigUint64(at + 17, stateHash);
  }

  gap(): void {
    this.records(Uint8Array.of(GAP));
  }

  chunk(data: Uint8Array): void {
    const at = this.#reserve(CHUNK_HEADER_BYTES + data.length);
    this.#bytes[at] = CHUNK;
    this.#view.setUint32(at + 1, data.length);
    this.#bytes.set(data, at + CHUNK_HEADER_BYTES);
  }

  /** Appends records that are already encoded. */
  records(encoded: Uint8Array): void {
    const at = this.#reserve(encoded.length);
    this.#bytes.set(encoded, at);
  }

  /** Returns the file to store at `path`. The bytes are valid until the builder is used again. */
  finish(path: string): Uint8Array {
    const at = this.#reserve(CRC_BYTES);
    this.#view.setUint32(0, MAGIC);
    this.#view.setUint32(at, checksum(path, Buffer.from(this.#bytes.buffer, 0, at)));
    this.#end = MAGIC_BYTES;
    return this.#bytes.subarray(0, at + CRC_BYTES);
  }

  /** Gives up the memory of a large file, unless another has been begun. A finished file stays valid. */
  trim(): void {
    if (this.recordBytes === 0 && this.#bytes.length > KEPT_BYTES) this.#use(new Uint8Array(INITIAL_BYTES));
  }

  #use(bytes: Uint8Array<ArrayBuffer>): void {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer);
  }

  #uint64(at: number, value: number): void {
    this.#view.setUint32(at, Math.floor(value / TWO_32));
    this.#view.setUint32(at + 4, value >>> 0);
  }

  #reserve(length: number): number {
    const at = this.#end;
    this.#end += length;
    if (this.#end > this.#bytes.length) {
      const larger = new Uint8Array(2 * this.#end);
      larger.set(this.#bytes.subarray(0, at));
      this.#use(larger);
    }
    return at;
  }
}

function checksum(path: string, bytes: Buffer): number {
  return crc32c(bytes, crc32c(path)) >>> 0;
}

/** Reads a whole file and checks it. @throws BackupFileError */
export async function readChecked(storage: BackupStorage, path: string): Promise<Buffer> {
  const file = await storage.get(path);
  if (file === null) throw new BackupFileError(path, null);
  const end = file.length - CRC_BYTES;
  if (end < MAGIC_BYTES || file.readUInt32BE(end) !== checksum(path, file.subarray(0, end))) {
    throw new BackupFileError(path, 'its checksum does not match');
  }
  if (file.readUInt32BE(0) !== MAGIC)
    throw new BackupFileError(path, 'this release does not know its format');
  return file;
}

/** Reads a file and returns its encoded records. @throws BackupFileError */
export async function readRecords(storage: BackupStorage, path: string): Promise<Buffer> {
  return (await readChecked(storage, path)).subarray(MAGIC_BYTES, -CRC_BYTES);
}

/** Reads the log segment that holds the entries `firstIndex` to `index`. @throws BackupFileError */
export async function readSegment(
  storage: BackupStorage,
  segment: { readonly path: string; readonly firstIndex: number; readonly index: number },
): Promise<SegmentContent> {
  const { path } = segment;
  const input = new RecordReader(path, await readRecords(storage, path));
  const entries: Entry[] = [];
  const marks: Mark[] = [];
  let followsGap = false;
  let index = segment.firstIndex - 1;
  while (!input.ended) {
    const kind = input.oneOf(ENTRY, MARK, GAP, ABSENCE);
    if (kind === ENTRY) {
      const type = input.oneOf(EntryType.normal, EntryType.confChange);
      entries.push({ index: ++index, type, term: Number(input.uint64()), data: input.data() });
    } else if (kind === MARK) {
      const revision = Number(input.uint64());
      marks.push({ index, revision, timeMs: Number(input.uint64()), stateHash: input.uint64() });
    } else if (kind === GAP) followsGap ||= entries.length === 0;
  }
  if (index !== segment.index) throw new BackupFileError(path, 'its entries do not match its name');
  return { entries, marks, followsGap };
}

/** Reads one part of a snapshot. @throws BackupFileError */
export async function readChunks(storage: BackupStorage, path: string): Promise<Uint8Array[]> {
  const input = new RecordReader(path, await readRecords(storage, path));
  const chunks: Uint8Array[] = [];
  while (!input.ended) {
    input.oneOf(CHUNK);
    chunks.push(input.data());
  }
  return chunks;
}

class RecordReader {
  readonly #path: string;
  readonly #bytes: Buffer;
  #at = 0;

  constructor(path: string, bytes: Buffer) {
    this.#path = path;
    this.#bytes = bytes;
  }

  get ended(): boolean {
    return this.#at === this.#bytes.length;
  }

  oneOf<T extends number>(...allowed: T[]): T {
    const byte = this.#bytes[this.#skip(1)] as T;
    if (!allowed.includes(byte)) throw new BackupFileError(this.#path, 'it holds an unknown record');
    return byte;
  }

  uint64(): bigint {
    return this.#bytes.readBigUInt64BE(this.#skip(8));
  }

  data(): Uint8Array {
    const start = this.#skip(this.#bytes.readUInt32BE(this.#skip(4)));
    return this.#bytes.subarray(start, this.#at);
  }

  #skip(length: number): number {
    const at = this.#at;
    this.#at += length;
    if (this.#at > this.#bytes.length) throw new BackupFileError(this.#path, 'a record is truncated');
    return at;
  }
}
