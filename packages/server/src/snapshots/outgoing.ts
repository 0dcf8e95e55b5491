/**
 * Provides snapshots of the store for followers that are too far behind for the log.
 *
 * Raft asks for a snapshot synchronously, but opening one takes time. The first request is therefore answered
 * as unavailable, and raft is prompted to ask again. Each snapshot is read once, for one follower:
 *
 *     opening ──▶ ready ──take──▶ taken ──send──▶ in transfer ──▶ closed
 *
 * Only `MAX_OPEN` are open at a time, because an open snapshot blocks compaction. The log after its index
 * is retained until the follower has caught up with the writes of the meantime, or stops gaining on them, or
 * the disk is almost full.
 *
 * Each follower gets one transfer at a time. Raft may request another when the follower is silent, but
 * overlapping transfers could abort each other forever. So the second is dropped, and the first one's outcome
 * is reported in its place.
 */
import type { SnapshotSource, Store } from '@quorate/mvcc';
import {
  encodeMessage,
  type Message,
  type NodeId,
  type ProgressStatus,
  type Snapshot,
  StorageUnavailableError,
} from '@quorate/raft';
import type { Env } from '../env.ts';
import type { ConfHistory } from '../membership/conf-history.ts';
import type { Network, SnapshotContent } from '../transport/network.ts';

const MAX_OPEN = 2;
/** A ready snapshot that raft has not taken by then is closed. */
const UNUSED_MS = 5_000;
/** How long the log is retained for a follower that has received a snapshot and makes no progress. */
const PROGRESS_TIMEOUT_MS = 30_000;
/** The same for one that was sent the last chunk and has not answered. */
const INSTALL_TIMEOUT_MS = 300_000;
/** Delay after a failure to open a snapshot. */
const RETRY_MS = 1_000;
/**
 * So many failed transfers in a row are retried at once. Then the delay doubles from `RETRY_MS`, or a
 * follower without room would fill its disk again and again.
 */
const PROMPT_RETRIES = 3;
const MAX_RETRY_MS = 15_000;
/** A follower's failures are forgotten if no retry follows for this long: it has probably gone. */
const FORGET_FAILURES_MS = 60_000;
/** After a snapshot was in vain for lack of room, the next would probably be too. */
const SHORTAGE_PAUSE_MS = 30_000;
/** That pause ends once writes have stopped for so long, as they do when the quorum needs the follower. */
const STANDSTILL_MS = 3_000;

interface OpenSnapshot {
  readonly source: SnapshotSource;
  readonly snapshot: Snapshot;
  readonly sinceMs: number;
}

/** A follower that receives a snapshot, installs it, or catches up after it. */
interface Delivery {
  /** It needs the entries after this one. */
  index: number;
  /** The fewest entries that it has been short of the usual log since it installed the snapshot. */
  leastLag: number;
  /** When the log stops being kept for it, unless it makes progress. Infinite while chunks are sent. */
  deadlineMs: number;
}

export class OutgoingSnapshots {
  readonly #store: Pick<Store, 'openSnapshotSource'>;
  readonly #env: Env;
  readonly #confs: ConfHistory;
  #onReady: () => void = () => {};
  #isWithheld = (): boolean => false;
  #opening = false;
  #openCount = 0;
  #ready: OpenSnapshot | null = null;
  /** Handed to raft but not sent yet, by id. */
  readonly #taken = new Map<number, OpenSnapshot>();
  readonly #deliveries = new Map<NodeId, Delivery>();
  /** Followers with a transfer in progress. */
  readonly #sending = new Set<NodeId>();
  #lastId = 0;
  /** Failed transfers in a row. For each follower, or one with a full disk would starve the others. */
  readonly #failures = new Map<NodeId, { readonly count: number; readonly retryAtMs: number }>();
  #notBeforeMs = Number.NEGATIVE_INFINITY;
  #pausedUntilMs = Number.NEGATIVE_INFINITY;
  /** The last `keptIndex`, and since when. */
  #keptIndex = 0;
  #keptSinceMs = 0;
  #closed = false;

  constructor(store: Pick<Store, 'openSnapshotSource'>, env: Env, confs: ConfHistory) {
    this.#store = store;
    this.#env = env;
    this.#confs = confs;
  }

  /** Calls `listener` when `take` is worth retrying. */
  onReady(listener: () => void): void {
    this.#onReady = listener;
  }

  /** Begins no transfer while `condition` holds. Raft asks again at each heartbeat. */
  withholdWhile(condition: () => boolean): void {
    this.#isWithheld = condition;
  }

  /**
   * Implements `Storage.snapshot`.
   * @param minIndex the index just before the log's first; an older snapshot would leave a gap
   * @throws StorageUnavailableError until a snapshot is open, and `to` may have another
   */
  take(to: NodeId, minIndex: number): Snapshot {
    if (this.#isWithheld()) throw new StorageUnavailableError('snapshots are withheld');
    const failures = this.#failures.get(to);
    if (failures !== undefined && this.#env.monotonicMs() < failures.retryAtMs)
      throw new StorageUnavailableError('the last transfers have failed');
    const ready = this.#ready;
    if (ready !== null) {
      this.#ready = null;
      if (ready.snapshot.meta.index >= minIndex) {
        this.#taken.set(idOf(ready.snapshot), ready);
        return ready.snapshot;
      }
      this.#release(ready);
    }
    this.#maybeOpen();
    throw new StorageUnavailableError('a snapshot is being opened');
  }

  /** Starts the transfer for raft's snapshot message, unless one to that follower is in progress. */
  send(message: Message, network: Network): void {
    const { to, snapshot } = message;
    if (this.#sending.has(to)) return;
    const opened = snapshot && this.#taken.get(idOf(snapshot));
    if (!opened) throw new Error('raft sends a snapshot that was not opened here');
    this.#taken.delete(idOf(snapshot));
    this.#env.log.log('info', 'sending a snapshot', { to: to.toString(16), index: snapshot.meta.index });
    this.#sending.add(to);
    const delivery: Delivery = {
      index: snapshot.meta.index,
      leastLag: Number.POSITIVE_INFINITY,
      deadlineMs: Number.POSITIVE_INFINITY,
    };
    this.#deliveries.set(to, delivery);
    network.sendSnapshot(to, encodeMessage(message), this.#contentOf(opened, delivery));
  }

  /** Closes after the last chunk: a follower whose disk hangs may go on saying that it installs. */
  #contentOf(opened: OpenSnapshot, delivery: Delivery): SnapshotContent {
    let isOpen = true;
    const close = (): void => {
      if (!isOpen) return;
      isOpen = false;
      this.#release(opened);
      delivery.deadlineMs = Math.min(delivery.deadlineMs, this.#env.monotonicMs() + INSTALL_TIMEOUT_MS);
    };
    return {
      next: (done) =>
        opened.source.next((error, chunk) => {
          if (chunk === null) close();
          done(error, chunk);
        }),
      close,
    };
  }

  /** Takes back the snapshots that raft took in this turn but did not send. */
  reclaimUnsent(): void {
    for (const [id, opened] of this.#taken) {
      this.#taken.delete(id);
      if (this.#ready === null) this.#ready = opened;
      else this.#release(opened);
    }
  }

  /** Records the outcome of the transfer to `to`. */
  reported(to: NodeId, outcome: 'delivered' | 'failed'): void {
    this.#sending.delete(to);
    const count = (this.#failures.get(to)?.count ?? 0) + 1;
    if (outcome === 'delivered') this.#failures.delete(to);
    else this.#failures.set(to, { count, retryAtMs: this.#env.monotonicMs() + retryDelayMs(count) });
    const delivery = this.#deliveries.get(to);
    if (delivery === undefined) return;
    if (outcome === 'failed') this.#deliveries.delete(to);
    else delivery.deadlineMs = this.#env.monotonicMs() + PROGRESS_TIMEOUT_MS;
  }

  /**
   * @param progress the followers' progress; empty unless this member is the leader
   * @param keptIndex the entries after it are kept for any follower
   */
  tick(nowMs: number, progress: readonly ProgressStatus[], keptIndex: number): void {
    if (keptIndex !== this.#keptIndex) this.#keptSinceMs = nowMs;
    this.#keptIndex = keptIndex;
    if (nowMs - this.#keptSinceMs >= STANDSTILL_MS) this.#pausedUntilMs = Number.NEGATIVE_INFINITY;
    if (this.#ready !== null && nowMs - this.#ready.sinceMs > UNUSED_MS) {
      this.#release(this.#ready);
      this.#ready = null;
    }
    for (const [to, { retryAtMs }] of this.#failures)
      if (nowMs - retryAtMs > FORGET_FAILURES_MS && !this.#sending.has(to)) this.#failures.delete(to);
    for (const [to, delivery] of this.#deliveries) {
      const follower = progress.find(({ id }) => id === to);
      if (follower !== undefined && follower.match >= delivery.index) {
        const lag = keptIndex - follower.match;
        delivery.index = follower.match;
        if (lag < delivery.leastLag) delivery.deadlineMs = nowMs + PROGRESS_TIMEOUT_MS;
        delivery.leastLag = Math.min(delivery.leastLag, lag);
      }
      const isStuck = nowMs > delivery.deadlineMs;
      if (follower === undefined || delivery.leastLag <= 0 || isStuck) this.#deliveries.delete(to);
    }
  }

  /** Entries after this index are needed by followers that get snapshots; `Infinity` when there are none. */
  get heldIndex(): number {
    let held = Number.POSITIVE_INFINITY;
    for (const { index } of this.#deliveries.values()) held = Math.min(held, index);
    return held;
  }

  /** Gives up on the followers that needed entries up to `index`, for which the disk had no room. */
  logLost(index: number): void {
    for (const [to, delivery] of this.#deliveries) {
      if (delivery.index >= index) continue;
      this.#deliveries.delete(to);
      this.#pausedUntilMs = this.#env.monotonicMs() + SHORTAGE_PAUSE_MS;
    }
  }

  close(): void {
    this.#closed = true;
    if (this.#ready !== null) this.#release(this.#ready);
    for (const opened of this.#taken.values()) this.#release(opened);
    this.#ready = null;
    this.#taken.clear();
  }

  #maybeOpen(): void {
    const isEarly = this.#env.monotonicMs() < Math.max(this.#notBeforeMs, this.#pausedUntilMs);
    if (this.#opening || this.#closed || this.#openCount >= MAX_OPEN || isEarly) return;
    this.#opening = true;
    this.#openCount++;
    this.#store.openSnapshotSource((error, source) => {
      this.#opening = false;
      const conf = source === null ? null : this.#confs.at(source.info.appliedIndex);
      if (source === null || conf === null || this.#closed) {
        this.#openCount--;
        source?.close();
        this.#notBeforeMs = this.#env.monotonicMs() + RETRY_MS;
        if (!this.#closed) this.#env.log.log('warn', 'cannot open a snapshot for a follower', { error });
        return;
      }
      const { appliedIndex, appliedTerm } = source.info;
      const data = Buffer.alloc(4);
      data.writeUInt32LE(++this.#lastId % 2 ** 32);
      const snapshot = { meta: { index: appliedIndex, term: appliedTerm, conf }, data };
      this.#ready = { source, snapshot, sinceMs: this.#env.monotonicMs() };
      this.#onReady();
    });
  }

  #release(opened: OpenSnapshot): void {
    this.#openCount--;
    opened.source.close();
  }
}

function retryDelayMs(failures: number): number {
  if (failures <= PROMPT_RETRIES) return 0;
  return Math.min(MAX_RETRY_MS, RETRY_MS * 2 ** (failures - PROMPT_RETRIES - 1));
}

/** Raft's `data` holds only this local id. The content is streamed separately. */
function idOf(snapshot: Snapshot): number {
  return Buffer.from(snapshot.data).readUInt32LE(0);
}
