/**
 * The only caller of the user's machine. It does one thing at a time: restoring a snapshot, serving reads,
 * taking a snapshot, or applying an entry. So each of them sees the state between two entries.
 */
import {
  decodeConfChange,
  type Entry,
  EntryType,
  isPromiseLike,
  type RawNode,
  type Snapshot,
} from '@quorate/raft';
import { type BatchHeader, commandsOf, headerOf } from './batch.ts';
import { Ledger } from './ledger.ts';
import { fromConfChange } from './membership.ts';
import type { Settings } from './options.ts';
import type { Proposals } from './proposals.ts';
import type { Reads } from './reads.ts';
import type { Snapshots } from './snapshots.ts';

/** How long applying may keep the event loop from heartbeats and sockets. */
const SLICE_MS = 10;

export interface ApplierHost {
  readonly settings: Settings;
  readonly raft: RawNode;
  readonly proposals: Proposals;
  readonly reads: Reads;
  readonly snapshots: Snapshots;
  /** Aborted once the node stops. */
  readonly signal: AbortSignal;
  /** Runs work that stops the node if it fails, and that a stopping node waits for. */
  track(work: Promise<unknown>): void;
  onApplied(): void;
}

export class Applier {
  ledger: Ledger;
  /** The last entry of the log that was applied. */
  applied: { readonly index: number; readonly term: number } = { index: 0, term: 0 };
  readonly #host: ApplierHost;
  /** The commands up to this index were in the machine's own storage at the start. */
  readonly #storedIndex: number;
  #incoming: Snapshot | null = null;
  /** The committed entries: `#next` in reverse, and then `#later`. */
  #next: Entry[] = [];
  #later: Entry[] = [];
  #isRunning = false;
  #sliceEndMs = 0;
  #bytesSinceSnapshot = 0;
  #isSnapshotWanted = false;
  #isTakingSnapshot = false;

  constructor(host: ApplierHost, ledger: Ledger, storedIndex: number) {
    this.#host = host;
    this.ledger = ledger;
    this.#storedIndex = storedIndex;
  }

  add(entries: readonly Entry[]): void {
    for (const entry of entries) this.#later.push(entry);
    this.wake();
  }

  /** Has the machine restore a durable snapshot, in place of the entries that are waiting. */
  install(snapshot: Snapshot): void {
    this.#incoming = snapshot;
    this.#next = [];
    this.#later = [];
  }

  requestSnapshot(): void {
    this.#isSnapshotWanted = true;
    this.wake();
  }

  get isTakingSnapshot(): boolean {
    return this.#isTakingSnapshot;
  }

  wake(): void {
    if (!this.#isRunning) this.#host.track(this.#run());
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    // A follower that has just synced answers its leader first, so that the two apply in parallel.
    await Promise.resolve();
    this.#sliceEndMs = this.#host.settings.env.monotonicMs() + SLICE_MS;
    for (let job = this.#startJob(); job !== null; job = this.#startJob()) await job;
    this.#isRunning = false;
  }

  #startJob(): Promise<void> | null {
    const { signal, reads } = this.#host;
    if (signal.aborted) return null;
    if (this.#incoming !== null) return this.#restore();
    if (reads.canServe(this.applied.index)) return reads.serve(this.applied.index);
    if (this.#isSnapshotDue()) return this.#takeSnapshot();
    if (this.#next.length === 0) this.#next = this.#later.splice(0).reverse();
    const entry = this.#next.pop();
    return entry === undefined ? null : this.#apply(entry);
  }

  async #apply(entry: Entry): Promise<void> {
    const header = headerOf(entry);
    if (header !== null && this.ledger.admit(header)) await this.#applyBatch(entry, header);
    else if (header !== null) this.#host.proposals.onSkipped(header);
    else if (entry.type === EntryType.confChange) this.#applyChange(entry);
    this.#bytesSinceSnapshot += entry.data.length;
    this.#advanceTo(entry);
  }

  async #applyBatch(entry: Entry, header: BatchHeader): Promise<void> {
    const { settings, proposals, signal } = this.#host;
    const { machine, codec, env } = settings;
    const waiters = proposals.waitersOf(header);
    const commands = commandsOf(entry);
    for (let at = 0; at < commands.length; at++) {
      const index = ++this.ledger.commandIndex;
      if (index <= this.#storedIndex) continue;
      let result = machine.apply(codec.decode(commands[at]!), { index });
      if (isPromiseLike(result)) result = await result;
      waiters?.[at]?.resolve(result);
      if (env.monotonicMs() > this.#sliceEndMs) await this.#giveWay();
      if (signal.aborted) return;
    }
    proposals.onApplied(header);
  }

  #applyChange(entry: Entry): void {
    const change = fromConfChange(decodeConfChange(entry.data));
    if (this.ledger.change(change)) this.#host.raft.applyConfChange(entry);
  }

  async #restore(): Promise<void> {
    // Callers whose `read` has just resolved get to use the machine first.
    await this.#giveWay();
    if (this.#host.signal.aborted) return;
    const { meta, data } = this.#incoming!;
    this.#incoming = null;
    const { ledger, isStream } = Ledger.decode(data);
    if (this.#host.settings.machine.appliedIndex === undefined || ledger.commandIndex > this.#storedIndex) {
      await this.#host.snapshots.restore(meta, ledger.commandIndex, isStream);
    }
    this.ledger = ledger;
    this.#bytesSinceSnapshot = 0;
    this.#host.proposals.onRestored(ledger);
    this.#advanceTo(meta);
  }

  #isSnapshotDue(): boolean {
    // A machine that is ahead of the log's replay would give the state of a later index.
    if (this.#isTakingSnapshot || this.ledger.commandIndex < this.#storedIndex) return false;
    const { settings, snapshots } = this.#host;
    // A large state is written less often, so that snapshots never cost more than the log does.
    const dueBytes = Math.max(settings.snapshotAfterBytes, snapshots.contentBytes);
    return this.#isSnapshotWanted || this.#bytesSinceSnapshot >= dueBytes;
  }

  /** Resolves once the machine has been read. The snapshot is synced while entries are applied again. */
  #takeSnapshot(): Promise<void> {
    this.#isSnapshotWanted = false;
    this.#isTakingSnapshot = true;
    this.#bytesSinceSnapshot = 0;
    const read = Promise.withResolvers<void>();
    const meta = { ...this.applied, conf: this.ledger.membership.conf };
    const taken = this.#host.snapshots.take(meta, this.ledger, read.resolve).then(() => {
      this.#isTakingSnapshot = false;
      this.#host.onApplied();
      this.wake();
    });
    this.#host.track(taken);
    return Promise.race([read.promise, taken]);
  }

  #advanceTo({ index, term }: Applier['applied']): void {
    if (this.#host.signal.aborted) return;
    this.applied = { index, term };
    this.#host.raft.applied(index);
    // Entries that stay in memory outlive the young generation, and then cause full garbage collections.
    this.#host.raft.evict(index);
    this.#host.onApplied();
  }

  async #giveWay(): Promise<void> {
    const { env } = this.#host.settings;
    await new Promise<void>((resolve) => env.defer(resolve));
    this.#sliceEndMs = env.monotonicMs() + SLICE_MS;
  }
}
