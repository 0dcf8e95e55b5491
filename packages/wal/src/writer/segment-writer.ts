/**
 * Writes groups of batches to segment files. The methods that wait for the disk are tasks
 * (`../disk-task.ts`), of which `pool-queue.ts` or `inline-queue.ts` runs one at a time. Invariants:
 *
 * - Each frame is synced before the next is written, so a complete frame proves that all before it were
 *   durable.
 * - A segment gets its `.wal` name only after its header is durable, and log frames only after its name is.
 * - After any exception, nothing more is written.
 */
import type { HardState } from '@quorate/raft';
import { assert } from '../assert.ts';
import type { Disk, DiskFile } from '../disk.ts';
import type { DiskTask } from '../disk-task.ts';
import type { Failpoint, WalFailpointName } from '../failpoints.ts';
import { BLOCK_BYTES, blockCount, CONTENT_AT, stampBlocks, stampOf } from '../format/blocks.ts';
import { FRAME_HEADER_BYTES, type FrameHeader, FrameKind, sealFrame } from '../format/frame.ts';
import { encodeHardState, encodeSegmentHeader } from '../format/frame-body.ts';
import type { FrameLocation } from '../segments/log-index.ts';
import { joinPath, segmentName } from '../segments/segment-name.ts';
import { SegmentPool } from '../segments/segment-pool.ts';
import { type Batch, fillGroup, planGroup } from './group-commit.ts';

/** A frame that became durable. */
export interface WrittenFrame extends FrameLocation {
  readonly batchCount: number;
}

/** The state from which the writer continues. */
export interface WriterState {
  /** Segments that exist, oldest first; the last is written to. Empty before creation. */
  readonly segments: readonly number[];
  /** End of the last whole frame in the newest segment. */
  readonly offset: number;
  /** Sequence of the next frame. */
  readonly sequence: number;
  /** Chain value of the last frame. */
  readonly chain: number;
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly hardState: HardState | null;
  /** As in the segment header; empty when there is none. */
  readonly marker: Uint8Array;
  readonly metadata: Uint8Array;
}

export interface WriterOptions {
  readonly disk: Disk;
  readonly directory: string;
  readonly segmentBytes: number;
  readonly largeSegmentBytes: number;
  readonly spareSegments: number;
  readonly noSync: boolean;
  readonly failpoint: Failpoint;
}

const ALLOCATION_BYTES = 4096;
/** The frame buffer grows in these steps, and an idle log keeps no more than one. */
const BUFFER_STEP_BYTES = 128 * 1024;
/** A larger buffer is not kept even for the next frame. */
const MAX_KEPT_BYTES = 8 * 1024 * 1024;
/** Starting and releasing a segment take as long as three frames, so it should hold many more than that. */
const MIN_FRAMES = 8;
const NO_BYTES: Buffer = Buffer.alloc(0);

export class SegmentWriter {
  readonly #options: WriterOptions;
  readonly #spares: SegmentPool;
  readonly #segments: number[];
  readonly #state: { -readonly [Key in keyof WriterState]: WriterState[Key] };
  /** The newest segment, and its size. */
  #file: DiskFile | null = null;
  #capacity = 0;
  /** What has been appended to it since it was opened. */
  #appended = { frames: 0, bytes: 0 };
  #buffer = NO_BYTES;

  constructor(options: WriterOptions, state: WriterState) {
    const { disk, directory, segmentBytes, spareSegments, noSync } = options;
    this.#options = options;
    this.#segments = [...state.segments];
    this.#state = { ...state, segments: this.#segments };
    this.#spares = new SegmentPool({ disk, directory, segmentBytes, limit: spareSegments, noSync });
    try {
      this.#spares.adoptFound();
      if (this.#segments.length > 0) this.#openNewest();
    } catch (error) {
      this.close();
      throw error;
    }
  }

  get state(): WriterState {
    return this.#state;
  }

  /** Number of the newest segment; 0 before the first. */
  get #segment(): number {
    return this.#segments.at(-1) ?? 0;
  }

  /**
   * Writes the batches in order, in as few frames as possible, and calls `onFrame` as each becomes durable.
   * Then releases segments below `releaseBelow`, and prepares the next one if that is due. Appends wait for
   * each release, so it releases only one more than it has started: repeat it while `canRelease`.
   */
  *flush(batches: readonly Batch[], releaseBelow: number, onFrame: (frame: WrittenFrame) => void): DiskTask {
    const segmentCount = this.#segments.length;
    for (let start = 0; start < batches.length;) {
      const frame = yield* this.#writeFrame(batches, start);
      onFrame(frame);
      start += frame.batchCount;
    }
    while (this.canRelease(releaseBelow) && this.#segments.length >= segmentCount)
      yield* this.#releaseOldest();
    if (this.#spares.needsSpare) yield* this.prepareStep(false);
  }

  /** This is where an append waits for the disk. */
  *#writeFrame(batches: readonly Batch[], start: number): DiskTask<WrittenFrame> {
    const state = this.#state;
    const group = planGroup(batches, start);
    const bytes = frameBytes(group.contentBytes);
    // Cut first, because the new segment's header must describe the state before this frame.
    if (state.offset + bytes > this.#capacity) yield* this.#makeRoom(bytes);
    const file = this.#file;
    assert(file !== null, 'a log frame is written into a segment');
    const { offset } = state;
    const fill = (content: Buffer): void => fillGroup(content, group, batches, start);
    const data = this.#encode(FrameKind.log, group, fill, paddingBytes(offset, offset + bytes));
    this.#failpoint('walBeforeWrite');
    yield { kind: 'write', file, data, offset, isFrame: true };
    this.#failpoint('walBeforeSync');
    if (!this.#options.noSync) yield { kind: 'sync', file, isFrame: true };
    this.#failpoint('walAfterSync');
    state.offset += bytes;
    this.#appended.frames++;
    this.#appended.bytes += bytes;
    state.marker = group.marker ?? state.marker;
    state.hardState = group.hardState ?? state.hardState;
    state.lastIndex = group.lastIndex;
    state.lastTerm = group.lastTerm;
    return { segment: this.#segment, offset, bytes, batchCount: group.batchCount };
  }

  /**
   * The sealed and stamped blocks of the next frame and `padding` zeros, valid until the next call. `fill`
   * writes the body.
   */
  #encode(
    kind: FrameKind,
    shape: Pick<FrameHeader, 'flags' | 'firstIndex' | 'entryCount'> & { readonly contentBytes: number },
    fill: (content: Buffer) => void,
    padding = 0,
  ): Buffer {
    const { flags, firstIndex, entryCount, contentBytes } = shape;
    const state = this.#state;
    const bytes = frameBytes(contentBytes);
    const blocks = this.#allocate(bytes + padding);
    const content = blocks.subarray(CONTENT_AT, CONTENT_AT + contentBytes);
    fill(content);
    const sequence = state.sequence++;
    state.chain = sealFrame(content, {
      kind,
      flags,
      firstIndex,
      entryCount,
      sequence,
      previous: state.chain,
    });
    stampBlocks(blocks, contentBytes, stampOf(this.#segment, sequence));
    return padding > 0 ? blocks.fill(0, bytes) : blocks;
  }

  #allocate(bytes: number): Buffer {
    if (bytes > MAX_KEPT_BYTES) return Buffer.allocUnsafeSlow(bytes);
    if (bytes > this.#buffer.length) this.#buffer = Buffer.allocUnsafeSlow(roundUp(bytes, BUFFER_STEP_BYTES));
    return this.#buffer.subarray(0, bytes);
  }

  /** Cuts a segment that has room for a frame of this size. */
  *#makeRoom(bytes: number): DiskTask {
    const { segmentBytes, largeSegmentBytes } = this.#options;
    const hadLargeFrames = MIN_FRAMES * this.#appended.bytes > this.#appended.frames * segmentBytes;
    yield* this.cut(bytes);
    this.#spares.segmentBytes = hadLargeFrames ? largeSegmentBytes : segmentBytes;
  }

  /** Starts the next segment, with at least `roomBytes` after its header. Also creates the first. */
  *cut(roomBytes = 0): DiskTask {
    const { disk, directory, noSync } = this.#options;
    this.#failpoint('walBeforeSegmentCut');
    const segment = this.#segment + 1;
    const sparePath = yield* this.#spares.take(segment);
    this.#file?.close();
    this.#segments.push(segment);

    const header = this.#encodeHeader();
    const length = roundUp(header.length + roomBytes, ALLOCATION_BYTES);
    const spare = disk.open(sparePath, 'write');
    try {
      // It grows as a spare: if the sync fails, the next run removes it for its length (`SegmentPool`).
      if (length > spare.size()) yield { kind: 'preallocate', file: spare, length };
      yield { kind: 'write', file: spare, data: header, offset: 0 };
      if (!noSync) yield { kind: 'sync', file: spare };
    } finally {
      spare.close();
    }
    this.#failpoint('walBeforeSegmentRename');
    yield { kind: 'rename', path: sparePath, to: joinPath(directory, segmentName(segment)) };
    this.#failpoint('walBeforeSegmentDirectorySync');
    if (!noSync) yield { kind: 'sync directory', path: directory };

    this.#openNewest();
    this.#state.offset = header.length;
    this.#failpoint('walAfterSegmentCut');
  }

  #encodeHeader(): Buffer {
    const { lastIndex, lastTerm, hardState, marker, metadata } = this.#state;
    const header = encodeSegmentHeader(
      {
        segment: this.#segment,
        lastIndex,
        lastTerm,
        hardState: hardState === null ? NO_BYTES : encodeHardState(hardState),
        marker: Buffer.from(marker),
        metadata: Buffer.from(metadata),
      },
      FRAME_HEADER_BYTES,
    );
    const shape = { flags: 0, firstIndex: 0, entryCount: 0, contentBytes: header.length };
    return this.#encode(FrameKind.segmentHeader, shape, (content) => content.set(header));
  }

  /** Whether a segment below this number is left. The newest is always kept. */
  canRelease(below: number): boolean {
    return this.#segments.length > 1 && this.#segments[0]! < below;
  }

  /** Removes or recycles a segment. Each is synced before the next, so that a crash leaves no gap. */
  *#releaseOldest(): DiskTask {
    const { directory, noSync } = this.#options;
    this.#failpoint('walBeforeRelease');
    const number = this.#segments.shift()!;
    const path = joinPath(directory, segmentName(number));
    const reused = this.#spares.hasRoom && this.#sizeOf(path) === this.#spares.segmentBytes;
    const sparePath = this.#spares.freePath(number);
    yield reused ? { kind: 'rename', path, to: sparePath } : { kind: 'remove', path };
    this.#failpoint('walBeforeReleaseDirectorySync');
    if (!noSync) yield { kind: 'sync directory', path: directory };
    // Only after the sync: if a crash undid the rename, the segment would reappear with new contents.
    if (reused) this.#spares.adopt(sparePath);
    this.#failpoint('walAfterRelease');
  }

  /** Whether `freeBuffer` or `prepareStep` has anything to do. */
  get hasIdleWork(): boolean {
    return this.#spares.needsSpare || this.#buffer.length > BUFFER_STEP_BYTES;
  }

  freeBuffer(): void {
    this.#buffer = NO_BYTES;
  }

  /** Preallocates part of the next segment if due, or whenever the log is `quiet`. Returns whether it did. */
  *prepareStep(quiet: boolean): DiskTask<boolean> {
    const next = this.#segment + 1;
    if (quiet) return yield* this.#spares.step(next);
    // Under load, spread the work over the second half of this segment, so that no write waits long.
    const { segmentBytes } = this.#spares;
    const wantedBytes = Math.floor((this.#state.offset / this.#capacity) * 2 * segmentBytes) - segmentBytes;
    if (wantedBytes <= this.#spares.filledBytes) return false;
    return yield* this.#spares.step(next, wantedBytes);
  }

  close(): void {
    try {
      this.#file?.close();
    } finally {
      this.#file = null;
      this.#spares.close();
    }
  }

  #openNewest(): void {
    const { disk, directory } = this.#options;
    this.#file = disk.open(joinPath(directory, segmentName(this.#segment)), 'write');
    this.#capacity = this.#file.size();
    this.#appended = { frames: 0, bytes: 0 };
  }

  #sizeOf(path: string): number {
    const file = this.#options.disk.open(path, 'read');
    try {
      return file.size();
    } finally {
      file.close();
    }
  }

  #failpoint(name: WalFailpointName): void {
    this.#options.failpoint(name);
  }
}

/** A frame's size on disk. */
function frameBytes(contentBytes: number): number {
  return blockCount(contentBytes) * BLOCK_BYTES;
}

/**
 * How many zeros complete the last page that a write begins. The kernel must read a page that is not cached
 * before it can change a part of it, and a spare's pages are among the first that it evicts.
 */
function paddingBytes(start: number, end: number): number {
  return end > roundUp(start, ALLOCATION_BYTES) ? roundUp(end, ALLOCATION_BYTES) - end : 0;
}

function roundUp(bytes: number, unit: number): number {
  return Math.ceil(bytes / unit) * unit;
}
