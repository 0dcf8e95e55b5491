/** `@quorate/wal`: the public names, by topic. */

// Disk
export { type Disk, DiskError, type DiskFile } from './disk.ts';
export { DISK_CONTRACT, type DiskContractCase } from './disk-contract.ts';
// Errors
export {
  type CorruptionKind,
  WalCorruptionError,
  WalFailedError,
  WalMetadataError,
  WalMissingError,
} from './errors.ts';
// Faults
export { type Failpoint, WAL_FAILPOINTS, type WalFailpointName } from './failpoints.ts';
export { nodeDisk } from './node/disk.ts';
export { lockFolder, lockShared } from './node/lock.ts';
// Opening
export { openWal, openWalInline, WAL_DEFAULTS } from './open.ts';
// Offline inspection
export {
  type DumpLine,
  type DumpOptions,
  describeVerification,
  dumpWal,
  readWalMetadata,
  verifyWal,
  type WalVerification,
} from './recovery/inspect.ts';
// The log
export {
  MAX_ENTRY_BYTES,
  type OpenedWal,
  type Recovered,
  type SegmentInfo,
  type Wal,
  type WalBatch,
  type WalDone,
  type WalExtension,
  type WalOptions,
  type WalRepair,
} from './wal.ts';
