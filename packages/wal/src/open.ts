/**
 * Opens a log:
 *
 * 1. Create and lock the folder.
 * 2. Read every frame (`recovery/recovery.ts`), and reject a corrupt log or another member's.
 * 3. Clear a torn last write, and sync what was read.
 * 4. Create the first segment if there is none.
 * 5. Start the writer after the last frame.
 */
import type { Disk } from './disk.ts';
import { runBlocking } from './disk-task.ts';
import { WalFailedError, WalMetadataError, WalMissingError } from './errors.ts';
import { NO_FAILPOINTS } from './failpoints.ts';
import { MAX_METADATA_BYTES } from './format/frame-body.ts';
import { WriteAheadLog } from './log.ts';
import { nodeDisk } from './node/disk.ts';
import { nodePool } from './node/pool.ts';
import { type LogContents, readLog, repairTail } from './recovery/recovery.ts';
import { joinPath, LOCK_NAME } from './segments/segment-name.ts';
import type { OpenedWal, Recovered, WalExtension, WalOptions } from './wal.ts';
import { InlineQueue } from './writer/inline-queue.ts';
import { PoolQueue } from './writer/pool-queue.ts';
import { SegmentWriter, type WriterOptions } from './writer/segment-writer.ts';

export const WAL_DEFAULTS = {
  /** Small enough to release space promptly, large enough that starting a new segment is rare. */
  segmentBytes: 8 * 1024 * 1024,
  largeSegmentBytes: 32 * 1024 * 1024,
  spareSegments: 2,
} as const;

/** One file system block. */
const MIN_SEGMENT_BYTES = 4096;

/**
 * Opens or creates a log. Without `disk` it waits for the disk in libuv's thread pool.
 * @throws DiskError with code LOCKED while another process has it open
 * @throws WalCorruptionError | WalMetadataError | WalMissingError; nothing was changed then
 */
export async function openWal(options: WalOptions): Promise<OpenedWal> {
  if (options.disk !== undefined) return openWalInline({ ...options, disk: options.disk });
  const settings = settingsOf(options, nodeDisk);
  const { contents, log, recovered, lock } = prepare(options, settings);
  try {
    log.attach(new PoolQueue(settings, contents.writer, log.events, nodePool));
    return { wal: log, recovered };
  } catch (error) {
    lock.release();
    throw error;
  }
}

/** Opens a log synchronously and writes on the caller's thread, for simulation and tools. */
export function openWalInline(options: WalOptions & { readonly disk: Disk }): OpenedWal {
  const settings = settingsOf(options, options.disk);
  const { contents, log, recovered, lock } = prepare(options, settings);
  try {
    const schedule = options.schedule ?? queueMicrotask;
    log.attach(new InlineQueue(settings, contents.writer, log.events, schedule));
    return { wal: log, recovered };
  } catch (error) {
    lock.release();
    throw error;
  }
}

interface Prepared {
  readonly contents: LogContents;
  readonly log: WriteAheadLog;
  readonly recovered: Recovered;
  readonly lock: { release(): void };
}

function settingsOf(options: WalOptions, disk: Disk): WriterOptions {
  const segmentBytes = options.segmentBytes ?? WAL_DEFAULTS.segmentBytes;
  const spareSegments = options.spareSegments ?? WAL_DEFAULTS.spareSegments;
  if (!Number.isSafeInteger(segmentBytes) || segmentBytes % 4096 !== 0 || segmentBytes < MIN_SEGMENT_BYTES) {
    throw new RangeError(`segmentBytes must be a multiple of 4096, got ${segmentBytes}`);
  }
  const largeSegmentBytes =
    options.largeSegmentBytes ?? options.segmentBytes ?? WAL_DEFAULTS.largeSegmentBytes;
  if (largeSegmentBytes % 4096 !== 0 || largeSegmentBytes < segmentBytes) {
    throw new RangeError(
      `largeSegmentBytes must be a multiple of 4096 and at least segmentBytes, got ${largeSegmentBytes}`,
    );
  }
  if (!Number.isSafeInteger(spareSegments) || spareSegments < 0) {
    throw new RangeError(`spareSegments must be 0 or more, got ${spareSegments}`);
  }
  if (options.metadata.length > MAX_METADATA_BYTES) {
    throw new RangeError(`metadata is at most ${MAX_METADATA_BYTES} bytes, got ${options.metadata.length}`);
  }
  return {
    disk,
    directory: options.directory,
    segmentBytes,
    largeSegmentBytes,
    spareSegments,
    noSync: options.unsafeNoSync ?? false,
    failpoint: options.failpoint ?? NO_FAILPOINTS,
  };
}

function prepare(options: WalOptions, settings: WriterOptions): Prepared {
  const { disk, directory } = settings;
  if (options.mustExist === true && !disk.exists(directory)) throw new WalMissingError(directory);
  disk.makeDirectory(directory);
  const lock = disk.lock(joinPath(directory, LOCK_NAME));
  try {
    const found = readLog(disk, directory);
    if (found === null && options.mustExist === true) throw new WalMissingError(directory);
    const extended = found === null ? null : reopen(options, settings, found);
    const contents = found ?? create(options, settings);
    const { index, hardState, snapshot, torn } = contents;
    const log = new WriteAheadLog({
      disk,
      directory,
      index,
      hardState,
      lock,
      onFatal: options.onFatal ?? (() => {}),
    });
    const metadata = contents.writer.metadata;
    return {
      contents,
      log,
      lock,
      recovered: { metadata, hardState, snapshot, created: found === null, repaired: torn, extended },
    };
  } catch (error) {
    lock.release();
    throw error;
  }
}

function create(options: WalOptions, settings: WriterOptions): LogContents {
  const writer = new SegmentWriter(settings, {
    segments: [],
    offset: 0,
    sequence: 1,
    chain: 0,
    lastIndex: 0,
    lastTerm: 0,
    hardState: null,
    marker: new Uint8Array(0),
    metadata: options.metadata,
  });
  try {
    runBlocking(settings.disk, writer.cut());
  } finally {
    writer.close();
  }
  const created = readLog(settings.disk, settings.directory);
  if (created === null) throw new WalFailedError('a log just created is not there', undefined);
  return created;
}

function reopen(options: WalOptions, settings: WriterOptions, found: LogContents): WalExtension | null {
  const { metadata } = found.writer;
  const equal = Buffer.from(metadata).equals(options.metadata);
  if (!equal && options.acceptMetadata?.(metadata) !== true) {
    throw new WalMetadataError(settings.directory, metadata, options.metadata);
  }
  return repairTail(settings.disk, found, settings);
}
