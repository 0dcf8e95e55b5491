/**
 * Notifies lock waiters when a key is deleted, by scanning applied events while anyone waits. Installing a
 * snapshot skips events, so every awaited key is then checked again.
 */

import { type EventBatch, KeyMap } from '@quorate/mvcc';
import { keyText } from '../../apply/range.ts';
import type { ServedMember } from '../../member/views.ts';

/** With more events than this for each awaited key, looking those up is cheaper. */
const EVENTS_PER_LOOKUP = 16;

interface Waiting {
  readonly key: Uint8Array;
  /** Its `keyText`, kept because very many waits may end in one turn. */
  readonly name: string;
  readonly createRevision: number;
  readonly onDeleted: () => void;
}

export class DeletionWatcher {
  readonly #member: Pick<ServedMember, 'store'>;
  /** Keyed by `keyText`. */
  readonly #waiting = new KeyMap<Set<Waiting>>();

  constructor(member: Pick<ServedMember, 'store' | 'onApplied' | 'onStoreReplaced'>) {
    this.#member = member;
    member.onApplied((batch) => this.#onApplied(batch));
    member.onStoreReplaced(() => this.#recheckAll());
  }

  /**
   * Calls `onDeleted` once, when the key created at `createRevision` no longer exists.
   * @returns a function that cancels the wait, or null if the key is already gone
   */
  wait(key: Uint8Array, createRevision: number, onDeleted: () => void): (() => void) | null {
    if (this.#isDeleted(key, createRevision)) return null;
    const name = keyText(key);
    const waiting: Waiting = { key, name, createRevision, onDeleted };
    const set = this.#waiting.get(name) ?? new Set();
    set.add(waiting);
    this.#waiting.set(name, set);
    return () => this.#remove(waiting, set);
  }

  /** Drops all waits without calling back. */
  close(): void {
    this.#waiting.clear();
  }

  #onApplied(batch: EventBatch): void {
    if (this.#waiting.size === 0) return;
    if (batch.events.length > EVENTS_PER_LOOKUP * this.#waiting.size) {
      this.#recheckAll();
      return;
    }
    for (const event of batch.events) {
      if (event.type !== 'delete') continue;
      const name = keyText(event.key);
      const set = this.#waiting.get(name);
      if (set === undefined) continue;
      this.#waiting.delete(name);
      for (const waiting of set) waiting.onDeleted();
    }
  }

  #isDeleted(key: Uint8Array, createRevision: number): boolean {
    return this.#member.store.get(key)?.createRevision !== createRevision;
  }

  #recheckAll(): void {
    for (const set of [...this.#waiting.values()]) {
      for (const waiting of [...set]) {
        if (!this.#isDeleted(waiting.key, waiting.createRevision)) continue;
        this.#remove(waiting, set);
        waiting.onDeleted();
      }
    }
  }

  #remove(waiting: Waiting, set: Set<Waiting>): void {
    const { name } = waiting;
    set.delete(waiting);
    if (set.size === 0 && this.#waiting.get(name) === set) this.#waiting.delete(name);
  }
}
