/**
 * Points at which a test can make the store crash, throw or pause, through `StoreOptions.failpoint`.
 *
 * The hook always runs on the main thread. The writer thread blocks until it returns, and throws if it threw.
 */
export const MVCC_FAILPOINTS = [
  /** A write transaction made its changes visible in memory. */
  'mvccAfterCommit',
  /** The active memtable was sealed and is about to go to the writer. */
  'mvccAfterSeal',
  /** The sealed memtable is durable, the reader has moved, the memtable is about to be dropped. */
  'mvccBeforeDropSealed',
  /** Writer: inside the transaction, records and state are written, not committed. */
  'mvccBeforeLogCommit',
  'mvccAfterLogCommit',
  /** Writer: the same for a flush of heads, and for a step of a merge. */
  'mvccBeforeHeadCommit',
  'mvccAfterHeadCommit',
  'mvccBeforeMergeCommit',
  'mvccAfterMergeCommit',
  /** Writer: physical removal, around each slice; the last slice holds the finished mark. */
  'mvccBeforeRemoveCommit',
  'mvccAfterRemoveCommit',
  'mvccBeforeRemoveFinish',
  'mvccAfterRemoveFinish',
  /** Writer: defragmentation. */
  'mvccBeforeCopy',
  'mvccAfterCopy',
  'mvccBeforeRename',
  'mvccBeforeDirectorySync',
  'mvccAfterDirectorySync',
  /** A snapshot has been received completely and is durable, but not installed. */
  'mvccAfterReceive',
  /** Writer: installing a received snapshot. */
  'mvccBeforeInstall',
  'mvccBeforeInstallRename',
  'mvccBeforeInstallSync',
  'mvccAfterInstallSync',
  /** The new state is durable; readers still have the old one. */
  'mvccBeforeInstallSwap',
] as const;

export type MvccFailpoint = (typeof MVCC_FAILPOINTS)[number];
