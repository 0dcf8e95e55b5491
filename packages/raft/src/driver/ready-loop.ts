/**
 * The loop around `RawNode` that `RaftDriver` and `@quorate/raft-node` share. It keeps the rules of
 * `../ready.ts` about what must be durable before what, so that its hosts only move bytes and apply entries.
 * Everything that happens between two *rounds* is handled together, with one append for each follower.
 */
import { ProtocolError } from '../errors.ts';
import { type Message, MessageType } from '../message.ts';
import type { RawNode } from '../raw-node.ts';
import type { Ready } from '../ready.ts';
import { type Entry, EntryType, type HardState, type Snapshot } from '../types.ts';
import type { SaveStep, Transport } from './contracts.ts';

/** What a `ReadyLoop` calls (thesis §3.8, §10.2.1). An exception from any of these goes to `onFailure`. */
export interface ReadyLoopHost extends Transport {
  /** Calls `round` later, once more work has had the chance to join it. */
  defer(round: () => void): void;
  /**
   * Stores a step atomically, and syncs it if `mustSync` is set.
   * @param done called in the order of the steps, and never inside `save`
   */
  save(step: SaveStep, done: (error: Error | null) => void): void;
  /** Queues entries for the state machine. The host reports them with `RawNode.applied`. */
  apply(entries: readonly Entry[]): void;
  /** Queues a durable snapshot for the state machine, ahead of all later entries. */
  install(snapshot: Snapshot): void;
  /** Shows each `Ready` before it is performed. The host takes the answers to its reads from it. */
  onReady(ready: Ready): void;
  /** The host may propose and ask for reads here without causing another round. */
  beforeRound?(): void;
  afterRound?(): void;
  /** Called after each save, once the node knows of it. */
  onPersisted?(): void;
  /** The loop has stopped, because the node's earlier promises may no longer hold. */
  onFailure(error: unknown): void;
}

/** Performs the `Ready`s of a node in the order that safety needs (thesis §3.8, §10.2.1). */
export class ReadyLoop {
  readonly #node: RawNode;
  readonly #host: ReadyLoopHost;
  #hardState: HardState;
  /** How many `Ready`s hold their committed entries back until they are saved. */
  #heldCount = 0;
  #isRoundDue = false;
  #isStopped = false;

  constructor(node: RawNode, host: ReadyLoopHost) {
    this.#node = node;
    this.#host = host;
    this.#hardState = node.status().hardState;
  }

  /** The commit index as of the last round (thesis figure 3.1). */
  get commitIndex(): number {
    return this.#hardState.commit;
  }

  /** Calls into the node, and schedules a round. An exception stops the loop instead of being thrown. */
  run(action: () => void): void {
    this.#guarded(action);
    this.schedule();
  }

  /** Handles a message from a peer (thesis §3.3). An invalid one is dropped. */
  step(message: Message): void {
    this.run(() => {
      try {
        this.#node.step(message);
      } catch (error) {
        if (!(error instanceof ProtocolError)) throw error;
      }
    });
  }

  schedule(): void {
    if (this.#isRoundDue || this.#isStopped) return;
    this.#isRoundDue = true;
    this.#host.defer(() => {
      this.#isRoundDue = false;
      this.flush();
    });
  }

  /** Runs a round now. */
  flush(): void {
    this.#guarded(() => {
      this.#host.beforeRound?.();
      while (!this.#isStopped && this.#node.hasReady()) this.#perform(this.#node.ready());
      this.#host.afterRound?.();
    });
  }

  /** Ends the loop for good, like a crash. A save that is under way may still complete. */
  stop(): void {
    this.#isStopped = true;
  }

  #perform(ready: Ready): void {
    const { committedEntries } = ready;
    this.#hardState = ready.hardState ?? this.#hardState;
    this.#host.onReady(ready);
    for (const message of ready.messages) this.#send(message);
    if (this.#isStopped) return;
    // A host may send a removed node away for good, so a change is applied only once its commit is on disk.
    const changesMembers = committedEntries.some(({ type }) => type === EntryType.confChange);
    const isHeld = changesMembers || (this.#heldCount > 0 && committedEntries.length > 0);
    if (isHeld) this.#heldCount += 1;
    const step = changesMembers ? { ...ready, hardState: this.#hardState, mustSync: true } : ready;
    this.#host.save(step, (error: Error | null) =>
      this.#guarded(() => {
        if (error !== null) throw error;
        this.#onSaved(ready, isHeld);
      }),
    );
    if (!isHeld && committedEntries.length > 0) this.#host.apply(committedEntries);
  }

  #onSaved(ready: Ready, isHeld: boolean): void {
    for (const message of ready.messagesAfterPersist) this.#send(message);
    this.#node.persisted(ready.sequence);
    if (ready.snapshot !== null) this.#host.install(ready.snapshot);
    if (isHeld) {
      this.#heldCount -= 1;
      this.#host.apply(ready.committedEntries);
    }
    this.#host.onPersisted?.();
    if (this.#node.hasReady()) this.schedule();
  }

  #send(message: Message): void {
    if (message.type !== MessageType.snapshot) return void this.#host.send(message);
    const report = (outcome: 'delivered' | 'failed'): void =>
      this.run(() => this.#node.reportSnapshot(message.to, outcome));
    this.#host.sendSnapshot(message).then(
      () => report('delivered'),
      () => report('failed'),
    );
  }

  #guarded(action: () => void): void {
    if (this.#isStopped) return;
    try {
      action();
    } catch (error) {
      this.stop();
      this.#host.onFailure(error);
    }
  }
}
