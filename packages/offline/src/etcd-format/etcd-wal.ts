/**
 * Reads the entries of etcd's WAL that its database has not applied yet.
 *
 *     segment   named by sequence and first index in hex: 0000000000000002-0000000000003a98.wal
 *     frame     8 bytes, little endian: 56 bits of record length; top byte 1xxxxppp for p bytes of padding
 *     record    protobuf { type 1, crc 2, data 3 }
 *
 * The CRC-32C is cumulative over the data of all records, across segments. A zero length ends a segment. As
 * in etcd, a torn record in the last segment ends the log (`etcd-wal-tail.ts`). Any other mismatch is refused
 * as corruption.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32c } from '@node-rs/crc32';
import { WireError, WireReader } from '@quorate/proto';
import { badSource, OfflineError } from '../errors.ts';
import { FRAME_BYTES, isTornTail, readFrame, recordFollows } from './etcd-wal-tail.ts';

export interface EtcdEntry {
  readonly index: number;
  readonly term: number;
  /** 0 normal, 1 and 2 configuration changes. */
  readonly type: number;
  readonly data: Uint8Array;
}

export interface EtcdLog {
  /** Contiguous, beginning with the one after `after`. */
  readonly entries: readonly EtcdEntry[];
  /** From the last saved hard state. The true commit index may be higher. */
  readonly commit: number;
  /** The log's last index, also counting skipped segments and received snapshots; 0 if it is empty. */
  readonly lastIndex: number;
  /** The term at `lastIndex`; 0 if that is in a skipped segment. */
  readonly lastTerm: number;
  /** Names the member and its cluster. */
  readonly metadata: Uint8Array;
  /** The term of the latest snapshot in the files that were read, or 0. */
  readonly snapshotTerm: number;
}

const RecordType = { metadata: 1, entry: 2, state: 3, checksum: 4, snapshot: 5 } as const;
const COMMIT_TAG = 0x18;
const SNAPSHOT_INDEX_TAG = 0x08;
const SNAPSHOT_TERM_TAG = 0x10;

interface LogFile {
  readonly name: string;
  readonly sequence: number;
  readonly firstIndex: number;
}

/**
 * @param after the last entry that is not needed
 * @throws OfflineError when the log is damaged, or does not reach back to `after`
 */
export function readEtcdLog(directory: string, after: number): EtcdLog {
  const files = neededFiles(directory, after);
  const collected = new LogCollector(after, files[0]!.firstIndex - 1);
  let crc: number | null = null;
  for (const [position, file] of files.entries()) {
    const isLast = position === files.length - 1;
    crc = readFile(join(directory, file.name), isLast, crc, collected);
  }
  return collected.result();
}

function neededFiles(directory: string, after: number): LogFile[] {
  const all = listFiles(directory);
  const first = all.findLastIndex((file) => file.firstIndex <= after + 1);
  if (first < 0) {
    throw badSource(
      `the log in ${directory} does not reach back to entry ${after + 1}: the data folder is incomplete`,
    );
  }
  const files = all.slice(first);
  for (const [position, file] of files.entries()) {
    if (file.sequence !== files[0]!.sequence + position)
      throw badSource(`a file before ${file.name} is missing in ${directory}`);
  }
  return files;
}

function listFiles(directory: string): LogFile[] {
  let names: string[];
  try {
    names = readdirSync(directory);
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    if (code !== 'ENOENT' && code !== 'ENOTDIR') throw cause;
    throw new OfflineError('not-found', `there is no log in ${directory}`, { cause });
  }
  return names
    .flatMap((name) => {
      const match = /^([0-9a-f]{16})-([0-9a-f]{16})\.wal$/.exec(name);
      if (match === null) return [];
      return [{ name, sequence: Number(`0x${match[1]}`), firstIndex: Number(`0x${match[2]}`) }];
    })
    .sort((a, b) => a.sequence - b.sequence);
}

/** @returns the running checksum at its end */
function readFile(path: string, isLast: boolean, before: number | null, into: LogCollector): number {
  const bytes = readFileSync(path);
  const refuse = (at: number, what: string): OfflineError =>
    badSource(`the log is damaged: ${path} at ${at}: ${what}`);
  let crc = before;
  for (let at = 0; at + FRAME_BYTES <= bytes.length;) {
    const frame = readFrame(bytes, at);
    if (frame === null) {
      // In earlier segments, the checksum at the start of the next one reveals lost records.
      if (isLast && recordFollows(bytes, at + FRAME_BYTES)) throw refuse(at, 'records were lost here');
      break;
    }
    const { start, length, end } = frame;
    const torn = (): boolean => isLast && isTornTail(bytes, frame);
    if (end > bytes.length) {
      if (torn()) break;
      throw refuse(at, 'a record ends outside the file');
    }
    const record = parseRecord(bytes.subarray(start, start + length));
    if (record === null) {
      if (torn()) break;
      throw refuse(at, 'a record cannot be read');
    }
    if (record.type === RecordType.checksum) {
      if (crc !== null && crc !== record.crc) throw refuse(at, 'it does not continue the file before it');
      crc = record.crc;
    } else {
      const sum: number = crc32c(Buffer.from(record.data), crc ?? 0) >>> 0;
      if (sum !== record.crc) {
        if (torn()) break;
        throw refuse(at, 'wrong checksum');
      }
      crc = sum;
      try {
        into.take(record.type, record.data);
      } catch (error) {
        if (!(error instanceof WireError)) throw error;
        throw refuse(at, `a record cannot be read (${error.message})`);
      }
    }
    at = end;
  }
  return crc ?? 0;
}

function parseRecord(bytes: Uint8Array): { type: number; crc: number; data: Uint8Array } | null {
  let type = 0;
  let crc = 0;
  let data: Uint8Array = new Uint8Array(0);
  const reader = new WireReader(bytes);
  try {
    while (reader.more) {
      const tag = reader.tag('Record');
      if (tag === 0x08) type = reader.int64();
      else if (tag === 0x10) crc = reader.int64();
      else if (tag === 0x1a) data = reader.bytes();
      else reader.skip(tag);
    }
  } catch (error) {
    if (error instanceof WireError) return null;
    throw error;
  }
  return { type, crc, data };
}

/** Entries and hard states in the order they were written: later ones replace earlier ones. */
class LogCollector {
  readonly #after: number;
  readonly #entries: EtcdEntry[] = [];
  #commit = 0;
  #lastIndex: number;
  #lastTerm = 0;
  #snapshotTerm = 0;
  #metadata: Uint8Array = new Uint8Array(0);

  /** @param before the last entry of the files that are not read */
  constructor(after: number, before: number) {
    this.#after = after;
    this.#lastIndex = Math.max(0, before);
  }

  take(type: number, data: Uint8Array): void {
    if (type === RecordType.entry) this.#entry(parseEntry(data));
    else if (type === RecordType.state) this.#commit = readInteger(data, 'HardState', COMMIT_TAG);
    else if (type === RecordType.metadata) this.#metadata = data;
    else if (type === RecordType.snapshot) this.#snapshot(data);
  }

  #snapshot(data: Uint8Array): void {
    const index = readInteger(data, 'Snapshot', SNAPSHOT_INDEX_TAG);
    const term = readInteger(data, 'Snapshot', SNAPSHOT_TERM_TAG);
    if (index >= this.#lastIndex) [this.#lastIndex, this.#lastTerm] = [index, term];
    this.#snapshotTerm = Math.max(this.#snapshotTerm, term);
  }

  #entry(entry: EtcdEntry): void {
    this.#lastIndex = entry.index;
    this.#lastTerm = entry.term;
    if (entry.index <= this.#after) {
      // The log was overwritten from here, which invalidates everything collected so far.
      this.#entries.length = 0;
      return;
    }
    const place = entry.index - this.#after - 1;
    if (place > this.#entries.length) {
      throw badSource(
        `the log lacks entry ${this.#after + 1 + this.#entries.length}: the data folder is incomplete`,
      );
    }
    this.#entries.length = place;
    this.#entries.push(entry);
  }

  result(): EtcdLog {
    return {
      entries: this.#entries,
      commit: this.#commit,
      lastIndex: this.#lastIndex,
      lastTerm: this.#lastTerm,
      metadata: this.#metadata,
      snapshotTerm: this.#snapshotTerm,
    };
  }
}

function parseEntry(bytes: Uint8Array): EtcdEntry {
  const entry = { index: 0, term: 0, type: 0, data: new Uint8Array(0) as Uint8Array };
  const reader = new WireReader(bytes);
  while (reader.more) {
    const tag = reader.tag('Entry');
    if (tag === 0x08) entry.type = reader.enumeration();
    else if (tag === 0x10) entry.term = reader.int64();
    else if (tag === 0x18) entry.index = reader.int64();
    else if (tag === 0x22) entry.data = reader.bytes();
    else reader.skip(tag);
  }
  return entry;
}

/** The integer field with this tag, or 0 if it is absent. */
function readInteger(bytes: Uint8Array, message: string, wantedTag: number): number {
  let value = 0;
  const reader = new WireReader(bytes);
  while (reader.more) {
    const tag = reader.tag(message);
    if (tag === wantedTag) value = reader.int64();
    else reader.skip(tag);
  }
  return value;
}
