/**
 * A ready-made host for `RawNode`. It batches the proposals that arrive during a write, writes the log in
 * parallel with replication, applies committed entries, and exposes proposals and reads as promises.
 *
 *     const driver = new RaftDriver({ node: { id: 1n, random }, storage, transport, machine });
 *     setInterval(() => driver.tick(), 100);
 *     onMessage((bytes) => driver.receive(decodeMessage(bytes)));
 *     const result = await driver.propose(data);      // committed, and applied here
 *     await driver.read();                            // reads of the state machine are now linearizable
 */

import { decodeConfChange } from '../confchange/codec.ts';
import type { ConfChange } from '../confchange/types.ts';
import type { RaftConfig } from '../config.ts';
import { ConfChangeError } from '../errors.ts';
import type { Message } from '../message.ts';
import { RawNode } from '../raw-node.ts';
import type { Ready } from '../ready.ts';
import type { ProposeResult, TransferResult } from '../results.ts';
import type { Status } from '../status.ts';
import { type ConfState, type Entry, EntryType, type NodeId, type Snapshot } from '../types.ts';
import {
  DriverError,
  type DriverErrorCode,
  type DriverStorage,
  type StateMachine,
  type Transport,
} from './contracts.ts';
import { GroupCommit } from './group-commit.ts';
import { type Awaitable, after, MachineQueue } from './machine-queue.ts';
import { PendingRequests } from './pending-requests.ts';
import { ReadyLoop } from './ready-loop.ts';
import { LocalSnapshots, newestSnapshot } from './snapshots.ts';
import { idOf, TAG_BYTES, tag } from './tag.ts';

/** The options of a driver (thesis §3.9, §5). */
export interface DriverConfig<Result> {
  /** See `RaftConfig`; storage and starting point come from the driver. */
  readonly node: Omit<RaftConfig, 'storage' | 'applied' | 'conf'>;
  readonly storage: DriverStorage;
  readonly transport: Transport;
  readonly machine: StateMachine<Result>;
  /** Applied entries after which the driver keeps a snapshot and compacts the log. Default 10,000. */
  readonly snapshotEvery?: number;
  /** Entries kept before a snapshot for followers that are a little behind. Default 1,000. */
  readonly keepEntries?: number;
  /** Ticks after which a promise without outcome is rejected with `TIMEOUT`. Default 50. */
  readonly timeoutTicks?: number;
}

/**
 * Runs one node with its storage, transport and state machine (thesis §2.1). A request's promise settles when
 * it is applied (§6.3) or times out.
 */
export class RaftDriver<Result> {
  readonly #config: DriverConfig<Result>;
  readonly #node: RawNode;
  readonly #proposals: PendingRequests<Result>;
  readonly #changes: PendingRequests<ConfState>;
  readonly #reads: PendingRequests<void>;
  /** Reads whose index is known and not applied yet. */
  #confirmed: { context: bigint; index: number }[] = [];
  readonly #nonce: number;
  #counter = 0;
  #applied: number;
  readonly #snapshots: LocalSnapshots;
  readonly #queue = new MachineQueue((error) => this.#fail(error));
  /** Snapshots that the machine has yet to restore. It must not be read in the middle of that. */
  #unrestored = 0;
  #conf: ConfState;
  readonly #loop: ReadyLoop;
  readonly #writes: GroupCommit;
  #stopped: DriverError | null = null;

  constructor(config: DriverConfig<Result>) {
    this.#config = config;
    const { storage, node } = config;
    this.#snapshots = new LocalSnapshots(config, () => this.#node.status().persistedIndex);
    // The snapshot may be ahead of the log's start, since older entries are kept for slow followers.
    const snapshot = newestSnapshot(storage, node.id);
    this.#conf = snapshot?.meta.conf ?? storage.initialState().conf;
    this.#applied = snapshot?.meta.index ?? 0;
    this.#writes = new GroupCommit(storage);
    this.#nonce = node.random(2 ** 32);
    const timeoutTicks = config.timeoutTicks ?? 50;
    this.#proposals = new PendingRequests(timeoutTicks);
    this.#changes = new PendingRequests(timeoutTicks);
    this.#reads = new PendingRequests(timeoutTicks);
    this.#node = new RawNode({ ...node, storage, applied: this.#applied, conf: this.#conf });
    this.#loop = new ReadyLoop(this.#node, {
      defer: (round) => void Promise.resolve().then(round),
      send: (message) => config.transport.send(message),
      sendSnapshot: (message) => config.transport.sendSnapshot(message),
      save: (step, done) => void this.#writes.add(step, done),
      apply: (entries) => this.#enqueue(entries),
      install: (incoming) => this.#install(incoming, () => config.machine.restore(incoming.data)),
      onReady: (ready) => this.#takeReads(ready),
      onPersisted: () => this.#queue.add(() => this.#snapshots.keepIfLogged()),
      onFailure: (error) => this.#fail(error),
    });
    if (snapshot === null) return;
    // Called outside the queue, so that an exception reaches the caller.
    const restored = config.machine.restore(snapshot.data);
    this.#install(snapshot, () => restored);
  }

  /** Advances time by one tick (thesis §3.9). */
  tick(): void {
    this.#loop.run(() => {
      this.#node.tick();
      this.#proposals.tick();
      this.#changes.tick();
      this.#reads.tick();
    });
  }

  /** Handles a message from a peer (thesis §3.3). Invalid messages are dropped. */
  receive(message: Message): void {
    this.#loop.step(message);
  }

  /**
   * Replicates `data` and applies it (thesis §3.5, §6.2).
   * @returns what this node's state machine returned for it
   * @throws DriverError
   */
  propose(data: Uint8Array): Promise<Result> {
    return this.#submit(this.#proposals, (id) => this.#node.propose(tag(this.#config.node.id, id, data)));
  }

  /**
   * Changes who is in the cluster (thesis chapter 4).
   * @returns the configuration after the change was applied here. If that is a joint one, further changes
   *   are refused until it has been left.
   * @throws DriverError
   */
  changeMembers(change: Omit<ConfChange, 'context'>): Promise<ConfState> {
    return this.#submit(this.#changes, (id) =>
      this.#node.proposeConfChange({ ...change, context: tag(this.#config.node.id, id, new Uint8Array(0)) }),
    );
  }

  /**
   * Resolves when the state machine holds everything that was committed before the call (thesis §6.4).
   * @throws DriverError
   */
  read(): Promise<void> {
    if (this.#stopped !== null) return Promise.reject(this.#stopped);
    const context = this.#nextId();
    const result = this.#node.readIndex(context);
    if (!result.accepted) {
      const code = result.reason === 'no-leader' ? 'UNAVAILABLE' : 'OVERLOADED';
      return Promise.reject(new DriverError(code, `the read was dropped: ${result.reason}`));
    }
    this.#loop.schedule();
    return this.#reads.add(context);
  }

  /** Hands leadership to `to` (thesis §3.10); see `RawNode.transferLeadership`. */
  transferLeadership(to: NodeId): TransferResult {
    if (this.#stopped !== null) return { accepted: false, reason: 'no-leader' };
    const result = this.#node.transferLeadership(to);
    this.#loop.schedule();
    return result;
  }

  /** Messages to `id` are being lost (thesis §10.2.1). */
  reportUnreachable(id: NodeId): void {
    this.#loop.run(() => this.#node.reportUnreachable(id));
  }

  /** Entries that storage reported as unavailable can be read now (thesis §5). */
  storageAvailable(): void {
    this.#loop.run(() => this.#node.storageAvailable());
  }

  /** Starts an election now, if this node may (thesis §3.4). */
  campaign(): void {
    this.#loop.run(() => this.#node.campaign());
  }

  /** A copy of the node's state (thesis figure 3.1). */
  status(): Status {
    return this.#node.status();
  }

  /**
   * Set once stopped, with any failure as its `cause`. A node that cannot persist must stop (thesis §3.8).
   */
  get stopped(): DriverError | null {
    return this.#stopped;
  }

  /** Stops permanently, like a crash (thesis §3.8). Pending promises reject; a running write completes. */
  stop(): void {
    this.#end(new DriverError('STOPPED', 'the driver was stopped'));
  }

  #submit<Value>(waiting: PendingRequests<Value>, offer: (id: bigint) => ProposeResult): Promise<Value> {
    if (this.#stopped !== null) return Promise.reject(this.#stopped);
    const id = this.#nextId();
    const result = offer(id);
    this.#loop.schedule();
    if (result.accepted) return waiting.add(id);
    return Promise.reject(new DriverError(codeOf(result.reason), `dropped: ${result.reason}`));
  }

  /** A random 32-bit prefix makes ids unique across restarts with high probability. */
  #nextId(): bigint {
    this.#counter += 1;
    return (BigInt(this.#nonce) << 32n) | BigInt(this.#counter >>> 0);
  }

  #takeReads({ readStates, droppedReads }: Ready): void {
    for (const read of readStates) this.#confirmed.push(read);
    for (const context of droppedReads) {
      this.#reads.reject(context, new DriverError('UNAVAILABLE', 'leadership moved; read again'));
    }
    this.#serveReads();
  }

  #enqueue(entries: readonly Entry[]): void {
    for (const entry of entries) this.#queue.add(() => this.#apply(entry));
    this.#queue.add(() => this.#appliedUpTo(entries.at(-1)!));
  }

  #apply(entry: Entry): Awaitable<void> {
    if (entry.type === EntryType.confChange) return this.#applyChange(entry);
    if (entry.data.byteLength < TAG_BYTES) return;
    return after(this.#config.machine.apply(entry.data.subarray(TAG_BYTES)), (result) => {
      const id = idOf(entry.data, this.#config.node.id);
      if (id !== null) this.#proposals.resolve(id, result);
    });
  }

  #applyChange(entry: Entry): void {
    const { context } = decodeConfChange(entry.data);
    const id = idOf(context, this.#config.node.id);
    try {
      this.#conf = this.#node.applyConfChange(entry);
      if (id !== null) this.#changes.resolve(id, this.#conf);
    } catch (error) {
      if (!(error instanceof ConfChangeError)) throw error;
      if (id !== null) this.#changes.reject(id, new DriverError('INVALID', error.message));
    }
  }

  #install({ meta }: Snapshot, restore: () => unknown): void {
    this.#snapshots.noteStored(meta);
    this.#unrestored += 1;
    this.#queue.add(() =>
      after(restore(), () => {
        this.#unrestored -= 1;
        this.#conf = meta.conf;
        this.#advanceTo(meta.index);
      }),
    );
  }

  #appliedUpTo({ index, term }: Entry): Awaitable<void> {
    this.#advanceTo(index);
    return this.#snapshots.takeIfDue({ index, term, conf: this.#conf });
  }

  #advanceTo(index: number): void {
    this.#applied = index;
    this.#node.applied(index);
    this.#serveReads();
    if (this.#node.hasReady()) this.#loop.schedule();
  }

  #serveReads(): void {
    if (this.#confirmed.length === 0 || this.#unrestored > 0) return;
    const waiting = this.#confirmed.filter((read) => read.index > this.#applied);
    for (const read of this.#confirmed)
      if (read.index <= this.#applied) this.#reads.resolve(read.context, undefined);
    this.#confirmed = waiting;
  }

  /** A failed write or broken invariant is fatal, since the node's earlier responses may no longer hold. */
  #fail(error: unknown): void {
    this.#end(new DriverError('STOPPED', 'the driver failed', error));
  }

  #end(error: DriverError): void {
    if (this.#stopped !== null) return;
    this.#stopped = error;
    this.#loop.stop();
    this.#writes.dropWaiting();
    this.#queue.stop();
    this.#proposals.rejectAll(error);
    this.#changes.rejectAll(error);
    this.#reads.rejectAll(error);
  }
}

function codeOf(reason: string): DriverErrorCode {
  if (reason === 'too-many-uncommitted') return 'OVERLOADED';
  return reason === 'conf-change-invalid' ? 'INVALID' : 'UNAVAILABLE';
}
