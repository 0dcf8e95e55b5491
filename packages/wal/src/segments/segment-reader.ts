/**
 * Reads entries back on the caller's thread, for slow followers and startup replay. It only reads durable
 * frames, so it never races with the writer, and it verifies their checksums again.
 */
import type { Entry } from '@quorate/raft';
import type { Disk, DiskFile } from '../disk.ts';
import { WalCorruptionError } from '../errors.ts';
import { BLOCK_BYTES, decodeBlocks, STAMP_BYTES } from '../format/blocks.ts';
import { bodyMatches, FRAME_HEADER_BYTES, parseFrameHeader } from '../format/frame.ts';
import { decodeLogBody } from '../format/frame-body.ts';
import type { FrameLocation, LogIndex } from './log-index.ts';
import { joinPath, segmentName } from './segment-name.ts';

/** A few are enough, since followers read segments sequentially. */
const MAX_OPEN_FILES = 4;

export class SegmentReader {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #index: LogIndex;
  /** Open files by segment, least recently used first. */
  readonly #files = new Map<number, DiskFile>();
  /** The last frame read, cached because short reads often continue in it. */
  #lastLocation: FrameLocation | null = null;
  #lastEntries: readonly Entry[] = [];

  constructor(disk: Disk, directory: string, index: LogIndex) {
    this.#disk = disk;
    this.#directory = directory;
    this.#index = index;
  }

  /** Entries in `[low, high)`, which must be in the log: up to `maxBytes`, but at least one. */
  read(low: number, high: number, maxBytes: number): Entry[] {
    const found: Entry[] = [];
    let bytes = 0;
    for (let next = low; next < high;) {
      const { location, end } = this.#index.find(next);
      for (const entry of this.#frameEntries(location)) {
        if (entry.index < next || entry.index >= Math.min(end, high)) continue;
        bytes += entry.data.length;
        if (bytes > maxBytes && found.length > 0) return found;
        found.push(entry);
      }
      const reached = found.at(-1)?.index ?? 0;
      if (reached < next) throw this.#unreadable(location, `entry ${next} is not in its frame`);
      next = reached + 1;
    }
    return found;
  }

  /** Closes the files of segments below `segment`, whose contents will change. */
  dropBelow(segment: number): void {
    for (const [number, file] of this.#files) {
      if (number >= segment) continue;
      file.close();
      this.#files.delete(number);
    }
    if (this.#lastLocation !== null && this.#lastLocation.segment < segment) this.#forgetLast();
  }

  close(): void {
    for (const file of this.#files.values()) file.close();
    this.#files.clear();
    this.#forgetLast();
  }

  #forgetLast(): void {
    this.#lastLocation = null;
    this.#lastEntries = [];
  }

  #frameEntries(location: FrameLocation): readonly Entry[] {
    if (this.#lastLocation === location) return this.#lastEntries;
    const bytes = this.#file(location.segment).read(location.offset, location.bytes);
    const blocks = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    const header = blocks.length < BLOCK_BYTES ? null : parseFrameHeader(blocks, STAMP_BYTES);
    if (header === null || blocks.length < location.bytes)
      throw this.#unreadable(location, 'its header fails');
    const content = decodeBlocks(blocks, FRAME_HEADER_BYTES + header.bodyBytes);
    const frame = bodyMatches(content, header)
      ? decodeLogBody(header, content.subarray(FRAME_HEADER_BYTES))
      : null;
    if (frame === null) throw this.#unreadable(location, 'its checksum fails');
    this.#lastLocation = location;
    this.#lastEntries = frame.entries;
    return frame.entries;
  }

  #file(segment: number): DiskFile {
    let file = this.#files.get(segment);
    if (file === undefined) {
      file = this.#disk.open(joinPath(this.#directory, segmentName(segment)), 'read');
    } else {
      this.#files.delete(segment);
    }
    this.#files.set(segment, file);
    if (this.#files.size > MAX_OPEN_FILES) {
      const [oldest, oldestFile] = this.#files.entries().next().value!;
      oldestFile.close();
      this.#files.delete(oldest);
    }
    return file;
  }

  #unreadable(location: FrameLocation, detail: string): WalCorruptionError {
    return new WalCorruptionError({
      kind: 'damaged-body',
      file: joinPath(this.#directory, segmentName(location.segment)),
      offset: location.offset,
      lastGoodIndex: 0,
      lost: 'the entries of one frame',
      detail: `a frame that was durable does not read back: ${detail}`,
    });
  }
}
