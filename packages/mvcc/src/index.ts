export * from './backend/backend.ts';
export { mappedBytes } from './backend/lmdb/file-map.ts';
export { hasStore } from './backend/lmdb/folder.ts';
export { type MemoryBackend, memoryBackend } from './backend/memory.ts';
export {
  allowedMs,
  type Background,
  BackgroundScheduler,
  inBackground,
  type TurnClock,
} from './background.ts';
export { commonPrefixLength, freeBuffer, regrown, successor } from './bytes.ts';
export { MVCC_FAILPOINTS, type MvccFailpoint } from './failpoints.ts';
export { BufferedCrc } from './format/crc.ts';
export { MAX_REVISION } from './format/revision.ts';
export { KeyMap } from './key-map.ts';
export { KeySet } from './key-set.ts';
export { LinkedList } from './linked-list.ts';
export type { CompactionProgress, WriteCounts } from './options.ts';
export { DEFAULT_LIMITS, mapSizeFor, type StoreLimits, type StoreOptions } from './options.ts';
export { RoundRobin } from './read/round-robin.ts';
export { type SlicedWork, Slicer, type SlicerOptions } from './read/sliced.ts';
export { heldBytesOf } from './read/stored-record.ts';
export { GAPS_TABLE, gapRow, type RevisionGaps } from './revision-gaps.ts';
export { checkStoreFolder } from './scrub.ts';
export { InvalidRecordError } from './snapshot/bulk-loader.ts';
export { CorruptSnapshotError } from './snapshot/chunks.ts';
export { type BuildOptions, buildStore } from './snapshot/store-builder.ts';
export type * from './snapshot/types.ts';
export { startWorker } from './start-worker.ts';
export { inBatches, orderInSteps, runToEnd, type Steps, sortInSteps } from './steps.ts';
export { MvccStore, openStore } from './store.ts';
export * from './types.ts';
export type { Conversion } from './upgrade.ts';
export { EventGroup } from './watch/event-group.ts';
export { WatchHub } from './watch/hub.ts';
export { WatchStream } from './watch/stream.ts';
export * from './watch/types.ts';
export { Watch, type WatchState } from './watch/watch.ts';
