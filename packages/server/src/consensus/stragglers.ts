/**
 * Lets a leader go on without a slow disk, once the others have committed (decision 0026).
 *
 * Two shortcuts count on the disks of all members to finish at about the same time:
 *
 *   - The next batch waits for the leader's own append, so that proposals share a sync.
 *   - A follower is not sent the commit index, since it commits by itself after its sync (decision 0021).
 *
 * A disk that is still at work a little after the commit is a *straggler*, and loses its shortcut.
 */
import type { Entry, RawNode } from '@quorate/raft';
import type { Wal } from '@quorate/wal';
import type { Env, Timer } from '../env.ts';

/** How far a disk may fall behind before it is waited for: about two seconds of small batches. */
export const MAX_UNSYNCED_APPENDS = 4096;
const MAX_UNSYNCED_BYTES = 8 * 1024 * 1024;
/** Equal disks mostly finish closer together, and timers are no finer. */
const MIN_GRACE_MS = 2;

type Node = Pick<RawNode, 'role' | 'hasStragglers' | 'notifyStragglers'>;

export class Stragglers {
  readonly #node: Node;
  readonly #wal: Pick<Wal, 'pendingBytes'>;
  readonly #env: Pick<Env, 'monotonicMs' | 'setTimer'>;
  readonly #scheduleTurn: () => void;
  #ownGrace: Timer | null = null;
  #followerGrace: Timer | null = null;
  /** When the grace of the followers that are behind ends. */
  #followersDueMs: number | null = null;
  #unsyncedAppends = 0;
  /** The end of the newest append, and when it began. */
  #lastIndex = 0;
  #lastStartedMs = 0;
  #committedIndex = 0;
  /** The running sync has used up its grace. */
  #isOwnDiskLate = false;
  /** The last entry that was committed while it had. */
  #passedIndex = 0;

  constructor(
    node: Node,
    wal: Pick<Wal, 'pendingBytes'>,
    env: Pick<Env, 'monotonicMs' | 'setTimer'>,
    scheduleTurn: () => void,
  ) {
    this.#node = node;
    this.#wal = wal;
    this.#env = env;
    this.#scheduleTurn = scheduleTurn;
  }

  get unsyncedAppends(): number {
    return this.#unsyncedAppends;
  }

  /** Whether the next batch may begin during this leader's sync. The followers then set the pace. */
  get mayPassOwnDisk(): boolean {
    return (
      this.#isOwnDiskLate &&
      this.#passedIndex >= this.#lastIndex &&
      this.#unsyncedAppends < MAX_UNSYNCED_APPENDS &&
      this.#wal.pendingBytes < MAX_UNSYNCED_BYTES
    );
  }

  appendStarted(entries: readonly Entry[], nowMs: number): void {
    this.#unsyncedAppends++;
    this.#lastIndex = entries.at(-1)?.index ?? this.#lastIndex;
    this.#lastStartedMs = nowMs;
  }

  /**
   * Each sync gets a new grace. Otherwise a disk that was late once would stay a batch behind for good.
   * @returns whether the cluster had gone on without these entries' sync
   */
  appendEnded(entries: readonly Entry[]): boolean {
    this.#unsyncedAppends--;
    this.#isOwnDiskLate = false;
    this.#ownGrace?.cancel();
    this.#ownGrace = null;
    return entries.length > 0 && entries[0]!.index <= this.#passedIndex;
  }

  afterTurn(committedIndex: number): void {
    this.#committedIndex = committedIndex;
    this.#watchOwnDisk();
    this.#watchFollowers();
  }

  close(): void {
    this.#ownGrace?.cancel();
    this.#followerGrace?.cancel();
  }

  #watchOwnDisk(): void {
    const isAwaitedAlone = this.#unsyncedAppends > 0 && this.#committedIndex >= this.#lastIndex;
    if (!isAwaitedAlone || this.#node.role !== 'leader') return;
    if (this.#isOwnDiskLate && this.#passedIndex < this.#committedIndex) this.#pass();
    else if (this.#ownGrace === null) {
      // As long again as the followers took, since slow disks also differ by more.
      const graceMs = Math.max(MIN_GRACE_MS, Math.ceil(this.#env.monotonicMs() - this.#lastStartedMs));
      this.#ownGrace = this.#env.setTimer(graceMs, () => {
        this.#isOwnDiskLate = true;
        this.#pass();
      });
    }
  }

  #pass(): void {
    this.#passedIndex = this.#committedIndex;
    this.#scheduleTurn();
  }

  /** Some follower is briefly behind after most commits, and a timer for each would cost too much. */
  #watchFollowers(): void {
    if (!this.#node.hasStragglers) {
      this.#followersDueMs = null;
      return;
    }
    const nowMs = this.#env.monotonicMs();
    this.#followersDueMs ??= nowMs + MIN_GRACE_MS;
    if (nowMs >= this.#followersDueMs) {
      this.#followersDueMs = null;
      this.#node.notifyStragglers();
      this.#scheduleTurn();
      return;
    }
    // Node's timers may fire a millisecond early.
    this.#followerGrace ??= this.#env.setTimer(MIN_GRACE_MS + 1, () => {
      this.#followerGrace = null;
      this.#watchFollowers();
    });
  }
}
