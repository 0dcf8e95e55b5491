/**
 * Decides which WAL segments can be deleted: those whose entries are durable in the store and that no
 * follower or backup still needs. Those needs give way when the disk fills up, since a full one stops writes.
 *
 * A snapshot marker is written every `snapshotCount` entries. It records where the log may begin, so that a
 * store that is too old for its log can be detected (case 25).
 */

import type { ConfState } from '@quorate/raft';
import type { Wal } from '@quorate/wal';
import { walDirectoryOf } from '../data-folder/data-folder.ts';
import type { Failpoint } from '../failures/failpoints.ts';
import type { ConfHistory } from '../membership/conf-history.ts';
import type { OutgoingSnapshots } from '../snapshots/outgoing.ts';
import type { Driver } from './driver.ts';
import type { ConsensusHost } from './host.ts';

/** Applying an entry costs about as much as replaying this many further bytes. */
const ENTRY_COST_BYTES = 128;
/** With less free space than this, the log that is kept to save a snapshot shrinks. */
const DISK_RESERVE_BYTES = 256 * 1024 * 1024;
/** The same for the log that a backup, or a follower after its snapshot, cannot do without. */
const LAST_RESERVE_BYTES = 64 * 1024 * 1024;
/** So many stay in any case, or healthy followers would need snapshots. */
const MIN_KEPT_SEGMENTS = 3;
const WARNING_INTERVAL_MS = 60_000;

interface RetentionWorld {
  readonly failpoint: Failpoint;
  readonly freeDiskBytes?: (folder: string) => number | null;
}

export class LogRetention {
  /** The first entry that the backup still needs. Until the backup has found out, it needs all. */
  backupIndex = 0;
  readonly #member: ConsensusHost;
  readonly #wal: Wal;
  readonly #snapshots: OutgoingSnapshots;
  readonly #confs: ConfHistory;
  readonly #world: RetentionWorld;
  #releasedIndex = 0;
  #markerIndex: number;
  #warnedMs = Number.NEGATIVE_INFINITY;

  constructor(
    member: ConsensusHost,
    wal: Wal,
    snapshots: OutgoingSnapshots,
    confs: ConfHistory,
    world: RetentionWorld,
  ) {
    this.#member = member;
    this.#wal = wal;
    this.#snapshots = snapshots;
    this.#confs = confs;
    this.#world = world;
    this.#markerIndex = member.store.durableIndex;
  }

  /**
   * Notes that the store holds a snapshot at `index`, after which the log is about to restart. Until then the
   * log may hold that index with an older term, which no marker must name.
   */
  restartAt(index: number): void {
    this.#markerIndex = index;
    this.#releasedIndex = Math.max(this.#releasedIndex, index);
  }

  /** Call it once the log has restarted. The segments before that point are of no use to anybody. */
  releaseReplaced(): void {
    this.#wal.release(this.#wal.firstIndex() - 1);
  }

  tick(nowMs: number, driver: Driver): void {
    const conf = this.#confs.current;
    if (conf === null) return;
    const { store, config, memberId, isLeader } = this.#member;
    const { durableIndex } = store;
    const alone = conf.voters.length + conf.learners.length <= 1;
    const progress = isLeader && !alone ? driver.status().progress : [];
    const keptIndex = durableIndex - config.snapshotCatchUpEntries;
    this.#snapshots.tick(nowMs, progress, keptIndex);
    this.#confs.forgetBefore(durableIndex);
    this.#maybeWriteMarker(durableIndex, conf);
    // A leader knows what each follower needs. A follower assumes the worst, as it may be the next leader.
    let neededAfter =
      alone || progress.length > 0
        ? Number.POSITIVE_INFINITY
        : this.#releasableBeyond(config.maxFollowerLogBytes);
    for (const { id, match } of progress) if (id !== memberId) neededAfter = Math.min(neededAfter, match);
    // A dead follower must not hold on to the log forever.
    neededAfter = Math.max(neededAfter, keptIndex);
    for (const { match } of progress)
      if (match < neededAfter) neededAfter = Math.min(neededAfter, this.#releasableForFollower(match));
    const heldIndex = Math.min(this.#snapshots.heldIndex, this.#releasableForBackup());
    const upTo = Math.min(
      this.#makeRoom(neededAfter, DISK_RESERVE_BYTES),
      this.#makeRoom(heldIndex, LAST_RESERVE_BYTES),
    );
    if (upTo <= this.#releasedIndex) return;
    if (upTo > Math.min(neededAfter, heldIndex)) this.#noteShortage(upTo, nowMs);
    this.#world.failpoint('beforeLogRelease');
    this.#releasedIndex = upTo;
    this.#wal.release(upTo);
  }

  /**
   * Keeps the log for a follower that is far behind, while replaying it is cheaper than a snapshot. Replay
   * writes each byte twice, so that holds up to half of the store's size.
   * @param match 0 if the follower has not answered this leader, and so needs at least all of its term
   */
  #releasableForFollower(match: number): number {
    const { config, store } = this.#member;
    if (config.maxCatchUpBytes === undefined) return Number.POSITIVE_INFINITY;
    const goneIndex = this.#wal.firstIndex() - 1;
    const needsSnapshot = match > 0 ? match < goneIndex : this.#wal.term(goneIndex) === this.#member.term;
    if (needsSnapshot) return Number.POSITIVE_INFINITY;
    let budgetBytes = Math.min(config.maxCatchUpBytes, store.sizes().inUseBytes / 2);
    for (const { usedBytes, maxIndex } of this.#wal.segments().toReversed()) {
      budgetBytes -= usedBytes;
      const laterEntries = this.#wal.lastIndex() - maxIndex;
      if (maxIndex > 0 && budgetBytes < ENTRY_COST_BYTES * laterEntries) return Math.max(match, maxIndex);
    }
    return match;
  }

  /**
   * An unreachable backup must not fill the disk, so the oldest segments go once its backlog is too large.
   */
  #releasableForBackup(): number {
    const { maxLogBacklogBytes } = this.#member.config;
    if (maxLogBacklogBytes === undefined) return Number.POSITIVE_INFINITY;
    return Math.max(this.backupIndex - 1, this.#releasableBeyond(maxLogBacklogBytes));
  }

  /** The last index of the segments that have more than `budgetBytes` after them, or 0. */
  #releasableBeyond(budgetBytes = Number.POSITIVE_INFINITY): number {
    let laterBytes = 0;
    for (const { usedBytes, maxIndex } of this.#wal.segments().toReversed()) {
      if (laterBytes > budgetBytes) return maxIndex;
      laterBytes += usedBytes;
    }
    return 0;
  }

  /**
   * Raises `index` by as many segments as the disk is short of the reserve. Never above the durable index.
   */
  #makeRoom(index: number, reserveBytes: number): number {
    const { config, store } = this.#member;
    if (index >= store.durableIndex) return store.durableIndex;
    const old = this.#wal.segments().slice(0, -MIN_KEPT_SEGMENTS);
    if (old.length === 0) return index;
    const freeBytes = this.#world.freeDiskBytes?.(walDirectoryOf(config.dataDirectory, config.walDirectory));
    let missingBytes = reserveBytes - (freeBytes ?? Number.POSITIVE_INFINITY);
    let raised = index;
    for (const { usedBytes, maxIndex } of old) {
      if (missingBytes <= 0 || maxIndex > store.durableIndex) break;
      missingBytes -= usedBytes;
      raised = Math.max(raised, maxIndex);
    }
    return raised;
  }

  #noteShortage(releasedIndex: number, nowMs: number): void {
    this.#snapshots.logLost(releasedIndex);
    if (nowMs - this.#warnedMs < WARNING_INTERVAL_MS) return;
    this.#warnedMs = nowMs;
    this.#member.log('warn', 'the disk is nearly full, so less of the log is kept', { index: releasedIndex });
  }

  #maybeWriteMarker(index: number, conf: ConfState): void {
    if (index - this.#markerIndex < this.#member.config.snapshotCount) return;
    const term = this.#wal.term(index);
    // The marker carries the current configuration, so it must not precede the last change.
    if (term === undefined || index < this.#confs.changedIndex) return;
    this.#markerIndex = index;
    const snapshotMarker = { index, term, conf };
    // A failure reaches the member through the WAL's `onFatal`.
    this.#wal.append({ entries: [], hardState: null, snapshotMarker, mustSync: true }, () => {});
  }
}
