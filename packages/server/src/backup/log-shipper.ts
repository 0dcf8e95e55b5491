/**
 * Copies applied log entries to the backup, one segment at a time.
 *
 * The member's own log is the queue: entries stay in it until they are uploaded, so neither an outage of the
 * storage nor a crash loses them. While the backup keeps up, each batch is copied as soon as it is
 * applied, before raft drops it from memory.
 */

import type { Entry } from '@quorate/raft';
import type { LoggedMember } from '../member/views.ts';
import { segmentPath } from './catalog.ts';
import { FileBuilder, type Mark, type Point } from './format.ts';
import type { BackupStorage } from './storage.ts';
import type { Tasks } from './tasks.ts';

/** Leaves the other half of a second for the upload. */
const SEGMENT_MS = 500;
/**
 * An upload takes a round trip, or a dozen turns of the busy event loop, whatever its size. So a backup that
 * is behind uses larger segments, as far as the storage takes one in `LARGE_UPLOAD_MS`.
 */
const SEGMENT_BYTES = 8 * 1024 * 1024;
const MAX_SEGMENT_BYTES = 32 * 1024 * 1024;
/** Two builders, each up to twice a segment's size, and their garbage fit into a call's memory. */
const SEGMENTS_PER_CALL = 8;
const BEHIND_MS = 1_000;
const LARGE_UPLOAD_MS = 4_000;
/** Turns of the event loop in which a backlog fills a segment. */
const COPIES_PER_SEGMENT = 4;
const IDLE_MS = 60_000;
/** A log that stays unreadable for this many attempts counts as lost. */
const READ_ATTEMPTS = 60;
const READ_RETRY_MS = 500;
/** During a long outage every other mark is dropped, which only makes a restore compare fewer hashes. */
const MAX_MARKS = 100_000;

export interface ShippingListener {
  onShipped(bytes: number): void;
  /** Entries were skipped, so what follows is useless without a new snapshot. */
  onGap(): void;
}

export class LogShipper {
  /** No entry up to this index remains to be uploaded. */
  shippedIndex = 0;
  /** Where the next segment goes. A stream that is set while it runs needs a snapshot taken after that. */
  stream = '';
  readonly #member: LoggedMember;
  readonly #storage: BackupStorage;
  readonly #tasks: Tasks;
  /** Marks that are not in a segment yet, oldest first. */
  #marks: Mark[] = [];
  /** The last entry put in a segment, with the revision and time of the last mark. */
  #copied: Point;
  /** When the oldest entry was applied that is waiting to be uploaded, and that is being uploaded. */
  #waitingSinceMs: number | null = null;
  #uploadingSinceMs: number | null = null;
  /** The segment being filled; null before `run`. */
  #filling: FileBuilder | null = null;
  /** The size at which it is full. */
  #segmentBytes = SEGMENT_BYTES;
  /** End the wait for a segment's first entry, and the wait until the segment is due. */
  #wakeIdle: (() => void) | null = null;
  #wakeFilling: (() => void) | null = null;
  #isFinishing = false;
  #hasReadFailed = false;

  constructor(member: LoggedMember, storage: BackupStorage, tasks: Tasks) {
    this.#member = member;
    this.#storage = storage;
    this.#tasks = tasks;
    this.#copied = this.#addMark();
    member.onProgress(() => this.#onApplied());
    member.onStoreReplaced(() => this.#addMark());
  }

  /** Age of the oldest applied entry that is not in the backup; 0 if there is none. */
  get lagMs(): number {
    const sinceMs = this.#uploadingSinceMs ?? this.#waitingSinceMs;
    return sinceMs === null ? 0 : Math.max(0, this.#member.env.wallMs() - sinceMs);
  }

  /** Makes `run` resolve as soon as everything applied has been uploaded. */
  finish(): void {
    this.#isFinishing = true;
    this.#wakeIdle?.();
    this.#wakeFilling?.();
  }

  /** @param resumeAfter the end of what the stream holds, or null for an empty stream */
  async run(stream: string, resumeAfter: Point | null, listener: ShippingListener): Promise<void> {
    this.stream = stream;
    // One is filled while the other is uploaded.
    let [builder, spare] = [new FileBuilder(), new FileBuilder()];
    let upload = Promise.resolve();
    if (resumeAfter === null) builder.gap();
    else this.#copied = resumeAfter;
    this.#advanceTo(this.#copied.index);
    for (;;) {
      const firstIndex = this.#copied.index + 1;
      this.#filling = builder;
      if (this.#isCaughtUp()) for (const each of [builder, spare]) each.trim();
      if (!(await this.#waitForEntry(firstIndex))) break;
      await this.#fillFrom(firstIndex, builder);
      await upload;
      this.#tasks.checkCancelled();
      if (this.#copied.index < firstIndex) {
        this.#skipToPresent();
        builder.gap();
        listener.onGap();
        continue;
      }
      upload = this.#upload(builder, segmentPath(this.stream, firstIndex, this.#copied), listener);
      // It rejects only on cancellation, which this loop notices by itself.
      upload.catch(() => {});
      [builder, spare] = [spare, builder];
    }
    await upload;
  }

  #onApplied(): void {
    const hasBacklog = this.#marks.length > 0;
    this.#addMark();
    const builder = this.#filling;
    // A backlog is read from disk, which `#fill` does in turns of its own.
    const hasRoom = builder !== null && builder.recordBytes < this.#segmentBytes;
    if (hasRoom && !hasBacklog && !this.#isCaughtUp()) this.#copy(builder);
    if (!this.#isCaughtUp()) this.#wakeFilling?.();
  }

  #addMark(): Mark {
    const { appliedIndex: index, store, env, stateHash } = this.#member;
    const mark = { index, revision: store.revision, timeMs: Math.floor(env.wallMs()), stateHash };
    if (this.#marks.length >= MAX_MARKS) this.#marks = this.#marks.filter((_, at) => at % 2 === 0);
    this.#marks.push(mark);
    this.#waitingSinceMs ??= mark.timeMs;
    this.#wakeIdle?.();
    return mark;
  }

  #isCaughtUp(): boolean {
    return this.#copied.index >= this.#member.appliedIndex;
  }

  /** Resolves with false when there is nothing left to do after `finish`. */
  async #waitForEntry(index: number): Promise<boolean> {
    while (this.#member.appliedIndex < index && !this.#isFinishing) {
      this.#marks = [];
      this.#waitingSinceMs = null;
      await this.#tasks.sleep(IDLE_MS, (wake) => {
        this.#wakeIdle = wake;
      });
      this.#wakeIdle = null;
    }
    return this.#member.appliedIndex >= index;
  }

  /** Like `#fill`, but waits out a passing failure, such as a lack of descriptors: a gap is forever. */
  async #fillFrom(firstIndex: number, builder: FileBuilder): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      await this.#fill(builder);
      if (this.#copied.index >= firstIndex || !this.#hasReadFailed || attempt === READ_ATTEMPTS) return;
      await this.#tasks.sleep(READ_RETRY_MS);
    }
  }

  /** Returns when the segment is full or due, or when the next entry is not available. */
  async #fill(builder: FileBuilder): Promise<void> {
    const { env } = this.#member;
    const dueMs = env.monotonicMs() + SEGMENT_MS;
    while (this.#isCaughtUp() || this.#copy(builder)) {
      const leftMs = dueMs - env.monotonicMs();
      if (builder.recordBytes >= this.#segmentBytes || leftMs <= 0) return;
      if (this.#isFinishing && this.#isCaughtUp()) return;
      await this.#tasks.sleep(this.#isCaughtUp() ? leftMs : 0, (wake) => {
        this.#wakeFilling = wake;
      });
      this.#wakeFilling = null;
    }
  }

  /** Copies the next entries and their marks. Returns false if the log does not have them. */
  #copy(builder: FileBuilder): boolean {
    const entries = this.#readEntries();
    const marks = this.#marks;
    let next = 0;
    let lastMark = this.#copied;
    for (const entry of entries) {
      builder.entry(entry);
      for (; next < marks.length && marks[next]!.index <= entry.index; next++) {
        const mark = marks[next]!;
        // After a restart the member applies entries again that the backup already has.
        if (mark.index < entry.index) continue;
        builder.mark(mark);
        lastMark = mark;
      }
    }
    marks.splice(0, next);
    const { revision, timeMs } = lastMark;
    this.#copied = { index: this.#copied.index + entries.length, revision, timeMs };
    return entries.length > 0;
  }

  #readEntries(): readonly Entry[] {
    this.#hasReadFailed = false;
    const maxBytes = this.#segmentBytes / COPIES_PER_SEGMENT;
    try {
      return this.#member.logEntries(this.#copied.index + 1, this.#member.appliedIndex + 1, maxBytes);
    } catch (error) {
      this.#hasReadFailed = true;
      this.#tasks.report('read the log', error);
      return [];
    }
  }

  async #upload(builder: FileBuilder, path: string, listener: ShippingListener): Promise<void> {
    const { index } = this.#copied;
    const { stream } = this;
    const file = builder.finish(path);
    this.#uploadingSinceMs = this.#waitingSinceMs;
    this.#waitingSinceMs = this.#marks[0]?.timeMs ?? null;
    // After a crash, a stream that ends beyond the log would be taken for another history's. A failure of
    // the log ends the member, and with it the upload.
    await new Promise((done) => this.#member.whenLogged(done));
    const { env } = this.#member;
    const beganMs = env.monotonicMs();
    await this.#tasks.retry('upload the log', async () => {
      // A stream that was left meanwhile is another writer's, and the new one's snapshot has these entries.
      if (this.stream === stream) await this.#storage.put(path, file);
    });
    this.#segmentBytes = this.#nextSegmentBytes(file.length, env.monotonicMs() - beganMs);
    this.#uploadingSinceMs = null;
    this.#advanceTo(index);
    listener.onShipped(file.length);
  }

  /** How large a segment may get, after the last one of `bytes` was uploaded in `tookMs`. */
  #nextSegmentBytes(bytes: number, tookMs: number): number {
    if (this.lagMs <= BEHIND_MS) return SEGMENT_BYTES;
    const maxBytes = Math.min(MAX_SEGMENT_BYTES, this.#member.limits.maxCallBytes / SEGMENTS_PER_CALL);
    return Math.max(SEGMENT_BYTES, Math.min(maxBytes, (bytes * LARGE_UPLOAD_MS) / tookMs));
  }

  #skipToPresent(): void {
    const fields = { 'from-index': this.#copied.index + 1, 'to-index': this.#member.appliedIndex };
    this.#member.log('warn', 'the backup skips entries that are not in the log and takes a snapshot', fields);
    this.#copied = this.#addMark();
    this.#advanceTo(this.#copied.index);
  }

  #advanceTo(index: number): void {
    this.shippedIndex = index;
    // The last shipped entry is kept too: a restart compares it with the backup.
    this.#member.retainLogFrom(index);
  }
}
