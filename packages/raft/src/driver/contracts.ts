/** What `RaftDriver` needs from its host: storage, a transport and a state machine. */
import type { Message } from '../message.ts';
import type { Ready } from '../ready.ts';
import type { Storage } from '../storage.ts';
import type { Snapshot } from '../types.ts';
import type { Awaitable } from './machine-queue.ts';

/** What has to become durable together, from one `Ready` or several. Thesis §3.8. */
export type SaveStep = Pick<Ready, 'snapshot' | 'entries' | 'hardState' | 'mustSync'>;

/** A log that can be written. Thesis §3.8. */
export interface DriverStorage extends Storage {
  /**
   * Persists a step: snapshot first (it replaces the whole log), then entries, then the hard state, as one.
   * Calls come one after the other, each after the one before has been settled.
   * @returns once the step is durable when `mustSync` is set. A rejection is final for the driver
   */
  save(step: SaveStep): void | Promise<void>;
  /**
   * Stores a local snapshot and drops entries through `compactTo`. May be called during a `save`, and a
   * `save` may begin before it has settled. A rejection is final for the driver.
   */
  keepSnapshot(snapshot: Snapshot, compactTo: number): void | Promise<void>;
}

/**
 * The network. Messages may be lost, delayed, repeated and reordered.
 * Thesis §3.3: any message may be lost.
 */
export interface Transport {
  /** Best effort, never throws. */
  send(message: Message): void;
  /** Sends a snapshot message. Resolves when it is delivered, and rejects on failure. */
  sendSnapshot(message: Message): Promise<void>;
}

/**
 * The replicated state machine, which must be deterministic (thesis §2.1). Each method may return a promise,
 * and the next call waits for it. An exception or a rejection stops the driver.
 */
export interface StateMachine<Result> {
  /** @param data what was proposed; a view that is valid until the call has settled */
  apply(data: Uint8Array): Awaitable<Result>;
  /** The whole state as bytes, which must not change afterwards. */
  snapshot(): Awaitable<Uint8Array>;
  /**
   * Replaces the whole state by what `snapshot` of some node returned.
   * @param data also kept by the storage, so it must not be changed
   */
  restore(data: Uint8Array): unknown;
}

/** Why a request failed (thesis §6.2, §6.3). */
export type DriverErrorCode =
  /** There is no leader that accepts proposals. Nothing was proposed, so it is safe to retry. */
  | 'UNAVAILABLE'
  /** Too much is pending. Nothing was proposed; back off and retry. */
  | 'OVERLOADED'
  /** The change does not fit the present configuration. */
  | 'INVALID'
  /** No outcome in time. A proposal may still be applied later, or never. */
  | 'TIMEOUT'
  /** The driver was stopped, or failed (see `cause`). */
  | 'STOPPED';

/** A request of the driver that failed; `code` says whether trying again is safe (thesis §6.3). */
export class DriverError extends Error {
  override readonly name = 'DriverError';
  readonly code: DriverErrorCode;

  constructor(code: DriverErrorCode, message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.code = code;
  }
}
