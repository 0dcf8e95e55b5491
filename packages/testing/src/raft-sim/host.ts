/**
 * Variations between hosts that Raft must tolerate: apply lag, durable or volatile state, temporarily
 * unreadable entries, and loss reports from the transport.
 *
 * They use a separate random stream, so that they do not change the rest of a seed's schedule.
 */
import {
  type ConfState,
  type Entry,
  type HardState,
  type NodeId,
  type Snapshot,
  type Storage,
  StorageUnavailableError,
} from '@quorate/raft';
import { Random } from '../sim/random.ts';

export interface HostProfile {
  /** Maximum apply lag per node. With 0, entries are applied immediately. */
  readonly applyMs: readonly number[];
  /**
   * The state machine survives a restart, as a store on disk does; otherwise it begins again from the
   * snapshot.
   */
  readonly durableState: boolean;
  /** Fraction of entry and snapshot reads that are temporarily unavailable. */
  readonly unreadable: number;
  /** The transport says when messages are being lost. */
  readonly reportsLoss: boolean;
}

/** No apply lag, volatile state, always readable storage, and no loss reports. */
export const PLAIN_HOST: HostProfile = {
  applyMs: [],
  durableState: false,
  unreadable: 0,
  reportsLoss: false,
};

export function drawHost(seed: string, nodes: number): HostProfile {
  const random = new Random(seed, 'host');
  const applyMs = random.chance(0.4) ? random.pick([5, 40, 300, 2000]) : 0;
  return {
    applyMs: Array.from({ length: nodes }, () => (random.chance(0.5) ? applyMs : 0)),
    durableState: random.chance(0.5),
    unreadable: random.chance(0.3) ? random.pick([0.1, 0.5]) : 0,
    reportsLoss: random.chance(0.3),
  };
}

/** Storage whose reads are sometimes temporarily unavailable. */
export class FlakyStorage implements Storage {
  readonly #storage: Storage;
  /** Decides whether the current read is unavailable. */
  readonly #refuses: () => boolean;

  constructor(storage: Storage, refuses: () => boolean) {
    this.#storage = storage;
    this.#refuses = refuses;
  }

  initialState(): { hardState: HardState; conf: ConfState } {
    return this.#storage.initialState();
  }

  entries(low: number, high: number, maxBytes: number): readonly Entry[] {
    if (this.#refuses()) throw new StorageUnavailableError('the entries are being read');
    return this.#storage.entries(low, high, maxBytes);
  }

  term(index: number): number {
    return this.#storage.term(index);
  }

  firstIndex(): number {
    return this.#storage.firstIndex();
  }

  lastIndex(): number {
    return this.#storage.lastIndex();
  }

  snapshot(to: NodeId): Snapshot {
    if (this.#refuses()) throw new StorageUnavailableError('the snapshot is being made');
    return this.#storage.snapshot(to);
  }
}
