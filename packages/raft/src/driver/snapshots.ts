/** When the driver takes a snapshot of its state machine and compacts the log (thesis §5.1.2). */
import { StorageUnavailableError } from '../storage.ts';
import type { NodeId, Snapshot, SnapshotMeta } from '../types.ts';
import type { DriverStorage, StateMachine } from './contracts.ts';
import { type Awaitable, after } from './machine-queue.ts';

/** See `DriverConfig`. */
interface Options {
  readonly storage: DriverStorage;
  readonly machine: StateMachine<unknown>;
  readonly snapshotEvery?: number;
  readonly keepEntries?: number;
}

export class LocalSnapshots {
  readonly #options: Options;
  readonly #persistedIndex: () => number;
  #newestIndex = 0;
  /** One that is ahead of the log on disk, as `earlyApply` allows. */
  #unkept: Snapshot | null = null;

  constructor(options: Options, persistedIndex: () => number) {
    this.#options = options;
    this.#persistedIndex = persistedIndex;
  }

  /** Notes a snapshot that the storage already has, so that no older one takes its place. */
  noteStored(meta: SnapshotMeta): void {
    this.#newestIndex = meta.index;
    this.#unkept = null;
  }

  /** @param meta of the machine's present state */
  takeIfDue(meta: SnapshotMeta): Awaitable<void> {
    const { machine, snapshotEvery = 10_000 } = this.#options;
    if (meta.index - this.#newestIndex < snapshotEvery || this.#unkept !== null) return;
    this.#newestIndex = meta.index;
    return after(machine.snapshot(), (data) => {
      if (this.#newestIndex !== meta.index) return;
      this.#unkept = { meta, data };
      return this.keepIfLogged();
    });
  }

  keepIfLogged(): Awaitable<void> {
    const snapshot = this.#unkept;
    if (snapshot === null || snapshot.meta.index > this.#persistedIndex()) return;
    this.#unkept = null;
    const { storage, keepEntries = 1_000 } = this.#options;
    return storage.keepSnapshot(snapshot, Math.max(0, snapshot.meta.index - keepEntries));
  }
}

export function newestSnapshot(storage: DriverStorage, ownId: NodeId): Snapshot | null {
  try {
    return storage.snapshot(ownId);
  } catch (error) {
    // Having no snapshot is only valid if the log starts at index 1.
    if (error instanceof StorageUnavailableError && storage.firstIndex() === 1) return null;
    throw error;
  }
}
