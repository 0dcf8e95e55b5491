/**
 * A binary min-heap of lease slots by due time. It knows the place of each slot, so that renewing or revoking
 * a lease takes O(log n). Places count from 1.
 *
 *   invariant: dueMs[p >> 1] <= dueMs[p] for every p > 1, and placeOf[slots[p]] === p
 */
import { regrown } from '@quorate/mvcc';

const ABSENT = 0;

export class ExpiryHeap {
  #slots = new Int32Array(0);
  #dueMs = new Float64Array(0);
  #placeOf = new Int32Array(0);
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** Infinity if the heap is empty. */
  get firstDueMs(): number {
    return this.#size === 0 ? Number.POSITIVE_INFINITY : this.#dueMs[1]!;
  }

  /** Removes and returns the slot that is due first. The heap must not be empty. */
  pop(): number {
    const slot = this.#slots[1]!;
    this.delete(slot);
    return slot;
  }

  /** Adds the slot, or changes its time. */
  set(slot: number, dueMs: number): void {
    if (slot + 1 >= this.#placeOf.length) this.#grow(2 * (slot + 1));
    const place = this.#placeOf[slot]!;
    this.#sift(slot, dueMs, place === ABSENT ? ++this.#size : place);
  }

  /** Does nothing if the slot is absent. */
  delete(slot: number): void {
    const place = this.#placeOf[slot] ?? ABSENT;
    if (place === ABSENT) return;
    this.#placeOf[slot] = ABSENT;
    const last = this.#size--;
    if (place !== last) this.#sift(this.#slots[last]!, this.#dueMs[last]!, place);
  }

  /** Moves the hole at `from` up or down until the slot fits into it. */
  #sift(slot: number, dueMs: number, from: number): void {
    const times = this.#dueMs;
    let place = from;
    for (; place > 1 && times[place >> 1]! > dueMs; place >>= 1) this.#move(place >> 1, place);
    for (let child = 2 * place; child <= this.#size; child = 2 * place) {
      if (child < this.#size && times[child + 1]! < times[child]!) child++;
      if (dueMs <= times[child]!) break;
      this.#move(child, place);
      place = child;
    }
    this.#put(slot, dueMs, place);
  }

  #move(from: number, to: number): void {
    this.#put(this.#slots[from]!, this.#dueMs[from]!, to);
  }

  #put(slot: number, dueMs: number, place: number): void {
    this.#slots[place] = slot;
    this.#dueMs[place] = dueMs;
    this.#placeOf[slot] = place;
  }

  #grow(capacity: number): void {
    this.#slots = regrown(this.#slots, capacity);
    this.#dueMs = regrown(this.#dueMs, capacity);
    this.#placeOf = regrown(this.#placeOf, capacity);
  }
}
