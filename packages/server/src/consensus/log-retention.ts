/**
 * Decides which WAL segments can be deleted: those whose entries are durable in the store and that no
 * follower or backup still needs.
 *
 * A snapshot marker is written every `snapshotCount` entries. It records where the log may begin, so that a
 * store that is too old for its log can be detected (case 25).
 */
import type { ConfState } from '@quorate/raft';
import type { Wal } from '@quorate/wal';
import type { ConfHistory } from '../cluster/conf-history.ts';
import type { Failpoint } from '../member/failpoints.ts';
import type { Member } from '../member/member.ts';
import type { OutgoingSnapshots } from '../snapshots/outgoing.ts';
import type { Driver } from './driver.ts';

/** Applying an entry costs about as much as replaying this many further bytes. */
const ENTRY_COST_BYTES = 128;

export class LogRetention {
  /** The first entry that the backup still needs. Until the backup has found out, it needs all. */
  backupIndex = 0;
  readonly #member: Member;
  readonly #wal: Wal;
  readonly #snapshots: OutgoingSnapshots;
  readonly #confs: ConfHistory;
  readonly #failpoint: Failpoint;
  #releasedIndex = 0;
  #markerIndex: number;

  constructor(
    member: Member,
    wal: Wal,
    snapshots: OutgoingSnapshots,
    confs: ConfHistory,
    failpoint: Failpoint,
  ) {
    this.#member = member;
    this.#wal = wal;
    this.#snapshots = snapshots;
    this.#confs = confs;
    this.#failpoint = failpoint;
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
    let neededAfter = alone || progress.length > 0 ? Number.POSITIVE_INFINITY : 0;
    for (const { id, match } of progress) if (id !== memberId) neededAfter = Math.min(neededAfter, match);
    // A dead follower must not hold on to the log forever.
    neededAfter = Math.max(neededAfter, keptIndex);
    for (const { match } of progress)
      if (match < neededAfter) neededAfter = Math.min(neededAfter, this.#releasableForFollower(match));
    const upTo = Math.min(durableIndex, neededAfter, this.#snapshots.heldIndex, this.#releasableForBackup());
    if (upTo <= this.#releasedIndex) return;
    this.#failpoint('beforeLogRelease');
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
    let budgetBytes = this.#member.config.maxLogBacklogBytes;
    if (budgetBytes === undefined) return Number.POSITIVE_INFINITY;
    for (const { usedBytes, maxIndex } of this.#wal.segments().toReversed()) {
      if (budgetBytes < 0) return Math.max(maxIndex, this.backupIndex - 1);
      budgetBytes -= usedBytes;
    }
    return this.backupIndex - 1;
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
