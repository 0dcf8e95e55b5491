/** What the holders of memory see of a `Budget`. */

/** Whom memory is held for, such as a user or a connection. Budgets are fair between owners. */
export type Owner = string;

export interface BudgetClock {
  monotonicMs(): number;
  setTimer(delayMs: number, callback: () => void): { cancel(): void };
  afterPoll(callback: () => void): void;
}

/** A request for memory that can wait for it. */
export interface Waiter {
  /** The connection that it came from. Connections take turns, and each is served in order. */
  readonly peer: string;
  /** While this returns false, it is passed over even if there is room. */
  isReady?(): boolean;
  /** Is called in a later turn, once the reservation has the size that was asked for. */
  granted(): void;
}

/** The bytes that one buffer or call holds in a budget. It begins empty. */
export interface Reservation extends Disposable {
  readonly bytes: number;
  /** Changes the size if there is room, and returns whether it did. Shrinking always succeeds. */
  tryResize(bytes: number): boolean;
  /** Changes the size whether or not there is room. This is for memory that is in use already. */
  resize(bytes: number): void;
  /**
   * Changes the size and returns true, or else gives up what it holds and waits for `waiter.granted`. Even a
   * size beyond the whole budget is granted in the end, to one reservation at a time.
   */
  resizeOrWait(bytes: number, waiter: Waiter): boolean;
  /**
   * Says that it is waiting for its client. If that outlasts the budget's `maxStallMs` and the budget is
   * full, it is released and `onEvicted` is called.
   * @param graceMs is added to that time
   */
  stalled(onEvicted: () => void, graceMs?: number): void;
  /** Ends a stall. */
  progressed(): void;
  /** Empties it, and ends its wait or its stall. It may be released again, or used again. */
  release(): void;
}
