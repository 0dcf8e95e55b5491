/**
 * Drops duplicates of forwarded proposals, so that the network cannot cause an entry to be appended twice.
 *
 * Each message carries a random per-process prefix (its sender's incarnation) and a counter. The leader keeps
 * a sliding window of counters per incarnation for its term. Messages older than the window are dropped,
 * which is safe because any message may be lost.
 */
import type { NodeId } from './types.ts';

const WINDOW = 1024;
/** Far more incarnations than a cluster sees in one term. */
const MAX_INCARNATIONS = 1024;

interface Incarnation {
  newest: number;
  readonly seen: Set<number>;
}

const keyOf = (from: NodeId, number: bigint): bigint => (from << 32n) | (number >> 32n);
const counterOf = (number: bigint): number => Number(number & 0xffff_ffffn);
const covers = ({ newest, seen }: Incarnation, counter: number): boolean =>
  counter <= newest - WINDOW || seen.has(counter);

export class ProposalDeduplicator {
  readonly #incarnations = new Map<bigint, Incarnation>();

  /** As `seen`, but records nothing. */
  has(from: NodeId, number: bigint): boolean {
    const incarnation = this.#incarnations.get(keyOf(from, number));
    return number !== 0n && incarnation !== undefined && covers(incarnation, counterOf(number));
  }

  /** Records the message and returns whether it may be a duplicate. Number 0 is never one. */
  seen(from: NodeId, number: bigint): boolean {
    if (number === 0n) return false;
    const incarnation = this.#incarnation(keyOf(from, number));
    const counter = counterOf(number);
    if (covers(incarnation, counter)) return true;
    incarnation.seen.add(counter);
    if (counter > incarnation.newest) incarnation.newest = counter;
    if (incarnation.seen.size > 2 * WINDOW) {
      for (const old of incarnation.seen)
        if (old <= incarnation.newest - WINDOW) incarnation.seen.delete(old);
    }
    return false;
  }

  reset(): void {
    this.#incarnations.clear();
  }

  #incarnation(key: bigint): Incarnation {
    const known = this.#incarnations.get(key);
    if (known !== undefined) return known;
    if (this.#incarnations.size >= MAX_INCARNATIONS)
      this.#incarnations.delete(this.#incarnations.keys().next().value!);
    const incarnation: Incarnation = { newest: 0, seen: new Set() };
    this.#incarnations.set(key, incarnation);
    return incarnation;
  }
}
