/** The watch hub's dependencies and public types. Read next: `hub.ts`. */
import type { Budget, Scheduler } from '@quorate/runtime';
import type { Store } from '../types.ts';

/** The part of a store that watches read. */
export type WatchSource = Pick<
  Store,
  'revision' | 'compactRevision' | 'readEvents' | 'readEventsOf' | 'getBefore'
>;

/** Clock, scheduling and randomness. The server's `Env` implements this. */
export interface WatchRuntime {
  /** Monotonic milliseconds, with fractions. */
  monotonicMs(): number;
  /** Runs `callback` once, not before `delayMs` from now. */
  setTimer(delayMs: number, callback: () => void): { cancel(): void };
  /** Runs `callback` soon, after the events that are waiting now have been handled. */
  afterPoll(callback: () => void): void;
  /** Runs the catching up. Without it, that takes a full slice in every turn. */
  readonly scheduler?: Scheduler | undefined;
  /** Uniform integer in `[0, bound)`. */
  randomInt(bound: number): number;
}

export interface WatchOptions {
  /** Must be unused on the stream. 0 assigns the next free id, starting from 0. */
  readonly id: WatchId;
  readonly key: Uint8Array;
  /** As in `KeyRange`. */
  readonly end: Uint8Array | null;
  /** First revision to deliver, which may be in the future. 0 means the next change. */
  readonly startRevision: number;
  readonly withoutPuts: boolean;
  readonly withoutDeletes: boolean;
  /** Events carry the record as it was before their revision. */
  readonly withPrevious: boolean;
  /** Send periodic progress notifications while the watch is idle. */
  readonly progressNotify: boolean;
  /** The consumer may split responses into fragments. */
  readonly fragment: boolean;
}

/** A signed 64-bit id: a `number` if it is a safe integer, otherwise a `bigint`. */
export type WatchId = number | bigint;

/** Why a watch is not created. */
export type WatchRefusal = 'EMPTY_RANGE' | 'DUPLICATE_ID' | 'COMPACTED' | 'NO_MEMORY';

export interface WatchHubOptions {
  /** Interval between progress notifications for idle watches. Up to 10 % of jitter is added. */
  readonly progressIntervalMs?: number;
  /** Time per turn for live delivery, and again for catching up. Either grows while writers outpace it. */
  readonly sliceMs?: number;
  /** Event bytes per catch-up read. A response may combine several reads. */
  readonly sliceBytes?: number;
  /** While it returns true, watches catch up in small responses, since many of those may be unread. */
  readonly isShortOfMemory?: () => boolean;
  /** Events of one revision that are matched between two looks at the clock. */
  readonly sliceEvents?: number;
  /**
   * Memory for the previous records of one revision, which cannot be split. Beyond it, the watches that need
   * most of them end as if that revision had been compacted. After any other end, clients would ask for it
   * again.
   */
  readonly maxPreviousBytes?: number;
  /** Called for each watch that ends in that way. */
  readonly onOversized?: (revision: number) => void;
  /** Holds the watches and their keys, so that a client that leaks them is refused. Default: no limit. */
  readonly budget?: Budget;
}

export const WATCH_DEFAULTS = {
  progressIntervalMs: 600_000,
  /** Much shorter than a heartbeat, much longer than the overhead of yielding. */
  sliceMs: 2,
  /** About what one time slice can read. */
  sliceBytes: 512 * 1024,
  isShortOfMemory: (): boolean => false,
  sliceEvents: 512,
  maxPreviousBytes: Number.POSITIVE_INFINITY,
} as const satisfies WatchHubOptions;

export interface WatchStats {
  readonly streams: number;
  readonly watches: number;
  /** Watches that are behind: parked or catching up. */
  readonly slowWatches: number;
  /** Events handed to consumers since the start. */
  readonly eventsDelivered: number;
}
