/**
 * The only caller of the user's machine. It does one thing at a time: restoring a snapshot, serving reads,
 * taking a snapshot or a digest, or applying an entry. So each of them sees the state between two entries.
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
import { isCheck, versionOf } from './control.ts';
import type { Digests } from './digests.ts';
import { ApplyError } from './errors.ts';
import { fromConfChange } from './membership.ts';
import type { Settings } from './options.ts';
import type { Proposals } from './proposals.ts';
import type { Reads } from './reads.ts';
import type { Snapshots } from './snapshots.ts';
import { SystemState } from './system-state.ts';

/** How long applying may keep the event loop from heartbeats and sockets. */
const SLICE_MS = 10;

export interface ApplierHost {
  readonly settings: Settings;
  readonly raft: RawNode;
  readonly proposals: Proposals;
  readonly reads: Reads;
  readonly snapshots: Snapshots;
  readonly digests: Digests;
  /** The index that was known to be committed at the start. */
  readonly replayIndex: number;
  /** Aborted once the node stops. */
  readonly signal: AbortSignal;
  /** Runs work that stops the node if it fails, and that a stopping node waits for. */
  track(work: Promise<unknown>): void;
  onApplied(): void;
}

export class Applier {
  system: SystemState;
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

  constructor(host: ApplierHost, system: SystemState, storedIndex: number) {
    this.#host = host;
    this.system = system;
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
    const { signal, reads, snapshots } = this.#host;
    if (signal.aborted) return null;
    if (this.#incoming !== null) return this.#restore();
    if (reads.canServe(this.applied.index)) return reads.serve(this.applied.index);
    if (snapshots.isDue && !this.#isMachineAhead) return this.#takeSnapshot();
    if (this.#next.length === 0) this.#next = this.#later.splice(0).reverse();
    const entry = this.#next.pop();
    return entry === undefined ? null : this.#apply(entry);
  }

  async #apply(entry: Entry): Promise<void> {
    const header = headerOf(entry);
    if (header === null) this.#applyChange(entry);
    else if (this.system.admit(header)) await this.#applyBatch(entry, header);
    else if (isCheck(header)) await this.#check(entry.index);
    else this.#host.proposals.onSkipped(header);
    this.#host.snapshots.appliedBytes += entry.data.length;
    this.#advanceTo(entry);
  }

  async #applyBatch(entry: Entry, header: BatchHeader): Promise<void> {
    const { settings, proposals, signal } = this.#host;
    const { machine, codec, env } = settings;
    const waiters = proposals.waitersOf(header);
    const commands = commandsOf(entry);
    for (let at = 0; at < commands.length; at++) {
      const index = ++this.system.commandIndex;
      if (index <= this.#storedIndex) continue;
      let command: unknown = commands[at];
      try {
        command = codec.decode(commands[at]!);
        let result = machine.apply(command, { index, version: this.system.machineVersion });
        if (isPromiseLike(result)) result = await result;
        waiters?.[at]?.resolve(result);
      } catch (cause) {
        throw new ApplyError(index, command, cause);
      }
      if (env.monotonicMs() > this.#sliceEndMs) await this.#giveWay();
      if (signal.aborted) return;
    }
    proposals.onApplied(header);
  }

  #applyChange(entry: Entry): void {
    const version = versionOf(entry);
    if (version !== null) {
      this.#checkVersion(version);
      this.system.machineVersion = Math.max(this.system.machineVersion, version);
    } else if (entry.type === EntryType.confChange) {
      const change = fromConfChange(decodeConfChange(entry.data));
      if (this.system.change(change)) this.#host.raft.applyConfChange(entry);
    }
  }

  #checkVersion(agreed: number): void {
    const { version } = this.#host.settings;
    if (version >= agreed) return;
    throw new Error(`the cluster has moved on to version ${agreed}, but this machine has version ${version}`);
  }

  async #check(index: number): Promise<void> {
    const { digests, replayIndex } = this.#host;
    // A digest at each old check would slow the start down. The node asks for a new check instead.
    if (index <= replayIndex || this.#isMachineAhead) return;
    await digests.take(index, this.system.position, this.system.membership);
  }

  /** Whether the machine has stored commands that the replay of the log has yet to reach. */
  get #isMachineAhead(): boolean {
    return this.system.commandIndex < this.#storedIndex;
  }

  async #restore(): Promise<void> {
    // Callers whose `read` has just resolved get to use the machine first.
    await this.#giveWay();
    if (this.#host.signal.aborted) return;
    const { meta, data } = this.#incoming!;
    this.#incoming = null;
    const { system, isStream } = SystemState.decode(data);
    this.#checkVersion(system.machineVersion);
    if (this.#host.settings.machine.appliedIndex === undefined || system.commandIndex > this.#storedIndex) {
      await this.#host.snapshots.restore(meta, system.position, isStream);
    }
    this.system = system;
    this.#host.snapshots.appliedBytes = 0;
    this.#host.digests.onRestored();
    this.#host.proposals.onRestored(system);
    this.#advanceTo(meta);
  }

  /** Resolves once the machine may change again. The snapshot is finished while entries are applied. */
  #takeSnapshot(): Promise<void> {
    const read = Promise.withResolvers<void>();
    const meta = { ...this.applied, conf: this.system.membership.conf };
    const taken = this.#host.snapshots.take(meta, this.system, read.resolve).then(() => {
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
