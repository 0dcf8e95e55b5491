/**
 * Sorts up to two million revisions, using about 13 bytes each.
 *
 * It natively sorts 64-bit numbers with the main revision in the upper 43 bits and the insertion index, which
 * locates the sub revision, in the lower 21.
 */

import { assert } from '../assert.ts';
import { grown } from '../bytes.ts';
import { MAX_REVISION } from '../format/revision.ts';

const PLACE_BITS = 21;
const PLACES = 2 ** PLACE_BITS;
/** The low 32-bit half holds the main revision modulo this. */
const LOW_MAINS = 2 ** (32 - PLACE_BITS);
/** Index of the low half of a 64-bit number on this platform. */
const LOW = new Uint8Array(new Uint16Array([1]).buffer)[0] === 1 ? 0 : 1;

export class RevisionSorter {
  #numbers = new BigUint64Array(1024);
  #halves = new Uint32Array(this.#numbers.buffer);
  #subs = new Uint32Array(1024);
  #count = 0;

  get count(): number {
    return this.#count;
  }

  add(main: number, sub: number): void {
    assert(this.#count < PLACES, 'a sort holds two million revisions');
    assert(main <= MAX_REVISION, 'a main revision has up to 43 bits');
    if (this.#count === this.#subs.length) this.#grow();
    const at = this.#count++;
    this.#subs[at] = sub;
    this.#halves[2 * at + LOW] = (main % LOW_MAINS) * PLACES + at;
    this.#halves[2 * at + 1 - LOW] = Math.floor(main / LOW_MAINS);
  }

  sort(): void {
    this.#numbers.subarray(0, this.#count).sort();
    for (let first = 0, end = 0; first < this.#count; first = end) {
      while (end < this.#count && this.main(end) === this.main(first)) end++;
      if (end - first > 1) this.#sortSubs(first, end);
    }
  }

  #sortSubs(first: number, end: number): void {
    const subs = new Uint32Array(end - first);
    for (let at = first; at < end; at++) subs[at - first] = this.sub(at);
    subs.sort();
    for (let at = first; at < end; at++) this.#subs[this.#place(at)] = subs[at - first]!;
  }

  main(at: number): number {
    return this.#halves[2 * at + 1 - LOW]! * LOW_MAINS + (this.#halves[2 * at + LOW]! >>> PLACE_BITS);
  }

  sub(at: number): number {
    return this.#subs[this.#place(at)]!;
  }

  #place(at: number): number {
    return this.#halves[2 * at + LOW]! & (PLACES - 1);
  }

  #grow(): void {
    this.#numbers = grown(this.#numbers, this.#count * 2);
    this.#halves = new Uint32Array(this.#numbers.buffer);
    this.#subs = grown(this.#subs, this.#count * 2);
  }
}
