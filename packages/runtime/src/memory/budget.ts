/**
 * Bounds the memory that clients can make a server hold. Budgets form a tree, in which the children may add
 * up to more than their parent. These rules decide whether a reservation fits:
 *
 * - An owner may hold seven times what is still free. So one alone leaves an eighth to the others, and busy
 *   owners tend towards equal shares (the dynamic thresholds of Choudhury and Hahne, for packet switches).
 * - A reservation must leave eight times its size free, or an eighth of the budget if that is less. So small
 *   ones fit after large ones no longer do.
 * - A child has an eighth of its size even if its parent is full, so that its siblings cannot shut it down.
 *
 * One reservation at a time may be the overdraft, which does not count against the others. It lets the oldest
 * waiter proceed, whatever its size.
 */
import { Stalls } from './stalls.ts';
import type { BudgetClock, Owner, Reservation, Waiter } from './types.ts';
import { WaitQueue } from './wait-queue.ts';

/** A call that holds less than this is not worth a reservation. The number of open calls bounds their sum. */
export const SMALL_BYTES = 16 * 1024;

const EIGHTHS = 8;

export interface BudgetOptions {
  readonly maxBytes: number;
  /** How long a full budget bears with a stalled reservation. Default: for ever. */
  readonly maxStallMs?: number | undefined;
}

/** The state of a reservation. */
interface Holding {
  readonly owner: Owner;
  bytes: number;
}

export class Budget {
  readonly maxBytes: number;
  /** How often `tryResize` has failed. */
  refusals = 0;
  readonly #clock: BudgetClock;
  readonly #parent: Budget | null;
  readonly #children: Budget[] = [];
  readonly #gauges: (() => number)[] = [];
  readonly #waiting: WaitQueue<Holding>;
  readonly #stalls: Stalls<Holding>;
  /** Both leave out the overdraft. */
  readonly #bytesByOwner = new Map<Owner, number>();
  #reservedBytes = 0;
  #overdraft: Holding | null = null;

  constructor(clock: BudgetClock, { maxBytes, maxStallMs }: BudgetOptions, parent: Budget | null = null) {
    this.maxBytes = maxBytes;
    this.#clock = clock;
    this.#parent = parent;
    this.#waiting = new WaitQueue(clock, (holding, bytes) => this.#grant(holding, bytes));
    this.#stalls = new Stalls(clock, maxStallMs, () => this.#isContended());
  }

  child(options: BudgetOptions): Budget {
    const child = new Budget(this.#clock, options, this);
    this.#children.push(child);
    return child;
  }

  /** Adds bytes that are counted elsewhere, as by another thread. They take room, but have no owner. */
  include(gauge: () => number): void {
    this.#gauges.push(gauge);
  }

  get reservedBytes(): number {
    return this.#reservedBytes + (this.#overdraft?.bytes ?? 0);
  }

  /** What its reservations, gauges and children hold. */
  get heldBytes(): number {
    return this.#countedBytes() + (this.#overdraft?.bytes ?? 0);
  }

  get isFull(): boolean {
    return !this.#hasFree(1);
  }

  get waiterCount(): number {
    return this.#waiting.size;
  }

  /** Whether the owner holds less than its share of a budget that is not full. */
  hasRoomFor(owner: Owner): boolean {
    return this.#hasFree(this.#ownerBytes(owner) / (EIGHTHS - 1) + 1);
  }

  open(owner: Owner): Reservation {
    return new Budget.#Reservation(this, owner);
  }

  /** Returns a reservation of `bytes`, or null if they do not fit. */
  tryReserve(owner: Owner, bytes: number): Reservation | null {
    const reservation = this.open(owner);
    return reservation.tryResize(bytes) ? reservation : null;
  }

  #countedBytes(): number {
    let bytes = this.#reservedBytes;
    for (const gauge of this.#gauges) bytes += gauge();
    // A child far beyond its size counts the same shared bytes many times, as in a broadcast.
    for (const child of this.#children) bytes += Math.min(child.heldBytes, child.maxBytes);
    return bytes;
  }

  #hasFree(bytes: number): boolean {
    const totalBytes = this.#countedBytes() + bytes;
    if (totalBytes > this.maxBytes) return false;
    // The usual case needs no sum over all siblings.
    return totalBytes <= this.maxBytes / EIGHTHS || this.#parent === null || this.#parent.#hasFree(bytes);
  }

  /** Whether it is keeping somebody waiting, or would do so for a large reservation. */
  #isContended(): boolean {
    return this.#waiting.size > 0 || !this.#hasFree((this.#overdraft?.bytes ?? 0) + this.maxBytes / EIGHTHS);
  }

  #ownerBytes(owner: Owner): number {
    return this.#bytesByOwner.get(owner) ?? 0;
  }

  #fits(holding: Holding, bytes: number): boolean {
    const growth = bytes - holding.bytes;
    if (growth <= 0 || holding === this.#overdraft) return true;
    const keptBytes = Math.min(EIGHTHS * bytes, this.maxBytes / EIGHTHS);
    return this.#hasFree(growth + keptBytes + (this.#ownerBytes(holding.owner) + growth) / (EIGHTHS - 1));
  }

  /** Resizes within the budget or as its overdraft. Returns whether either was possible. */
  #grant(holding: Holding, bytes: number): boolean {
    if (!this.#fits(holding, bytes) && !this.#tryOverdraw(holding)) return false;
    this.#set(holding, bytes);
    return true;
  }

  #tryOverdraw(holding: Holding): boolean {
    if (this.#overdraft !== null) return false;
    this.#set(holding, 0);
    this.#overdraft = holding;
    return true;
  }

  #set(holding: Holding, bytes: number): void {
    const growth = bytes - holding.bytes;
    if (growth === 0) return;
    holding.bytes = bytes;
    if (holding !== this.#overdraft) {
      const ownerBytes = this.#ownerBytes(holding.owner) + growth;
      if (ownerBytes > 0) this.#bytesByOwner.set(holding.owner, ownerBytes);
      else this.#bytesByOwner.delete(holding.owner);
      this.#reservedBytes += growth;
    } else if (bytes === 0) this.#overdraft = null;
    if (growth < 0) this.#waiting.serveSoon();
  }

  /** It is declared here so that it can use the budget's private members. */
  static readonly #Reservation = class implements Reservation, Holding {
    readonly owner: Owner;
    bytes = 0;
    readonly #budget: Budget;

    constructor(budget: Budget, owner: Owner) {
      this.#budget = budget;
      this.owner = owner;
    }

    tryResize(bytes: number): boolean {
      const fits = this.#budget.#fits(this, bytes);
      if (fits) this.#budget.#set(this, bytes);
      else this.#budget.refusals++;
      return fits;
    }

    resize(bytes: number): void {
      // One huge holder would otherwise stop all others for as long as it lasts.
      if (bytes > this.#budget.maxBytes / 2) this.#budget.#tryOverdraw(this);
      this.#budget.#set(this, bytes);
    }

    resizeOrWait(bytes: number, waiter: Waiter): boolean {
      const budget = this.#budget;
      const hasTurn = this.bytes > 0 || budget.#waiting.mayPass(bytes, waiter);
      // The overdraft is for those that have waited longest.
      const mayGrow = hasTurn && (budget.#waiting.size === 0 || budget.#fits(this, bytes));
      if (mayGrow && budget.#grant(this, bytes)) return true;
      this.release();
      budget.#waiting.add(this, bytes, waiter);
      return false;
    }

    stalled(onEvicted: () => void, graceMs = 0): void {
      this.#budget.#stalls.add(this, graceMs, () => {
        this.release();
        onEvicted();
      });
    }

    progressed(): void {
      this.#budget.#stalls.delete(this);
    }

    release(): void {
      this.#budget.#waiting.delete(this);
      this.#budget.#stalls.delete(this);
      this.#budget.#set(this, 0);
    }

    [Symbol.dispose](): void {
      this.release();
    }
  };
}
