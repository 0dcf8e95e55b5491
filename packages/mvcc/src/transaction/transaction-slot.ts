/**
 * Holds the store's one write transaction, and spreads a long one over many turns of the event loop
 * (docs/decisions/0016-large-deletes.md).
 *
 *   free ──begin──> open ──commit, abort──> free
 *                    ├─ a slice is over, and reads can see no change ──> suspended ──begin──> open
 *                    └─ it has changed the shared memtables for too long: abort ──> flushing
 *   flushing ──> flushed ──begin──> open, with private memtables
 *
 * No other transaction begins in between, so the result is that of one uninterrupted run. Members may
 * differ in which way they take.
 */
import { assert } from '../assert.ts';
import type { Done } from '../callbacks.ts';
import { UndoLog } from '../memtable/undo-log.ts';
import type { StoreLimits } from '../options.ts';
import type { ReadView } from '../read/view.ts';
import type { Steps } from '../steps.ts';
import { StoreBusyError, TransactionSuspendedError } from '../types.ts';
import { PrivateMemtables } from './private-memtables.ts';
import { StoreTransaction, type TransactionHost } from './write-transaction.ts';

/** How many slices `StoreLimits.maxTransactionMs` has room for. */
const SLICES = 20;

export interface TransactionSlotOptions {
  readonly limits: StoreLimits;
  readonly monotonicMs: () => number;
  /** Leaves both active memtables without changes. */
  readonly flush: (done: Done) => void;
  readonly onCommit: (transaction: StoreTransaction) => void;
  /** A transaction has been committed, aborted or suspended. */
  readonly onFree: () => void;
}

type Unfinished = { readonly index: number } & (
  | { readonly state: 'flushing' | 'flushed' }
  | { readonly state: 'suspended'; readonly transaction: StoreTransaction }
);

export class TransactionSlot implements TransactionHost {
  readonly undo = new UndoLog();
  readonly limits: StoreLimits;
  readonly monotonicMs: () => number;
  readonly #options: TransactionSlotOptions;
  #open: StoreTransaction | null = null;
  #unfinished: Unfinished | null = null;

  constructor(options: TransactionSlotOptions) {
    this.#options = options;
    this.limits = options.limits;
    this.monotonicMs = options.monotonicMs;
  }

  get isOpen(): boolean {
    return this.#open !== null;
  }

  /** See `Store.begin`. */
  begin(view: ReadView, index: number, term: number): StoreTransaction {
    assert(this.#open === null, 'one write transaction at a time');
    const unfinished = this.#unfinished?.index === index ? this.#unfinished : null;
    if (unfinished?.state === 'flushing') throw new StoreBusyError('a long transaction waits for a flush');
    this.#unfinished = null;
    this.#open =
      unfinished?.state === 'suspended'
        ? unfinished.transaction.resume()
        : new StoreTransaction(this, view, unfinished && new PrivateMemtables(view), index, term);
    return this.#open;
  }

  run<Result>(transaction: StoreTransaction, steps: Steps<Result>): Result {
    let step = steps.next();
    if (step.done === true) return step.value;
    const startedMs = this.monotonicMs();
    let lastMs = startedMs;
    let longestMs = 0;
    while (this.#hasTime(transaction, lastMs - startedMs, longestMs)) {
      step = steps.next();
      if (step.done === true) return step.value;
      const nowMs = this.monotonicMs();
      longestMs = Math.max(longestMs, nowMs - lastMs);
      lastMs = nowMs;
    }
    if (transaction.hasSharedChanges) this.#restart(transaction);
    else this.#suspend(transaction);
    throw new TransactionSuspendedError('the transaction goes on in a later turn');
  }

  #hasTime(
    { hasSharedChanges, foreseenMs }: StoreTransaction,
    spentMs: number,
    longestStepMs: number,
  ): boolean {
    const { maxTransactionMs } = this.limits;
    if (!hasSharedChanges) return spentMs < maxTransactionMs / SLICES;
    // One pause of the process must not cost a short transaction a flush.
    return Math.max(foreseenMs, spentMs - longestStepMs) < maxTransactionMs;
  }

  #suspend(transaction: StoreTransaction): void {
    transaction.suspend();
    this.#unfinished = { index: transaction.index, state: 'suspended', transaction };
    this.end(null);
  }

  #restart(transaction: StoreTransaction): void {
    transaction.abort();
    const { index } = transaction;
    const flushing = { index, state: 'flushing' } as const;
    this.#unfinished = flushing;
    // The flush fails only if the store has failed or is closed.
    this.#options.flush((error) => {
      if (this.#unfinished === flushing)
        this.#unfinished = error === null ? { index, state: 'flushed' } : null;
    });
  }

  end(committed: StoreTransaction | null): void {
    this.#open = null;
    if (committed !== null) this.#options.onCommit(committed);
    this.#options.onFree();
  }

  /** Gives up an unfinished transaction, because the store is replaced or closed. */
  discard(): void {
    this.#open?.abort();
    this.#unfinished = null;
  }
}
