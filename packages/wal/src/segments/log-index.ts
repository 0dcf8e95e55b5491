/**
 * Maps each durable entry to its frame. An entry is in the last frame whose first index is at or below it, so
 * a frame that replaces a suffix hides the rest of the frame before it:
 *
 *   frames  [90 seg1] [95 seg1] [98 seg2]        98.. replaced part of what frame 95 holds
 *   read 97 -> frame 95;  read 99 -> frame 98
 *
 * Invariant: first indexes ascend strictly, and segments and offsets ascend with them.
 */
import { assert } from '../assert.ts';
import type { SegmentInfo } from '../wal.ts';
import { segmentName } from './segment-name.ts';
import { TermIndex, type TermRun } from './term-index.ts';

export interface FrameLocation {
  readonly segment: number;
  readonly offset: number;
  readonly bytes: number;
}

/** What a durable frame did to the log. */
export interface FrameEffect {
  /** The log restarts after this entry. */
  readonly restartAt: { readonly index: number; readonly term: number } | null;
  readonly runs: readonly TermRun[];
  readonly entryCount: number;
}

export class LogIndex {
  readonly terms = new TermIndex();
  #firstIndexes: number[] = [];
  #locations: FrameLocation[] = [];
  readonly #segments = new Map<number, { maxIndex: number; usedBytes: number }>();

  /** Number of the newest segment; 0 when there is none. */
  get newestSegment(): number {
    return [...this.#segments.keys()].at(-1) ?? 0;
  }

  get oldestSegment(): number {
    return this.#segments.keys().next().value ?? 0;
  }

  /** Registers a new segment. */
  addSegment(segment: number, usedBytes: number): void {
    this.#segments.set(segment, { maxIndex: 0, usedBytes });
  }

  apply(location: FrameLocation, effect: FrameEffect): void {
    const segment = this.#segments.get(location.segment);
    assert(segment !== undefined, 'a frame lies in a known segment', location.segment);
    segment.usedBytes = location.offset + location.bytes;
    if (effect.restartAt !== null) {
      this.terms.reset(effect.restartAt.index, effect.restartAt.term);
      this.#firstIndexes = [];
      this.#locations = [];
    }
    if (effect.entryCount === 0) return;
    const first = effect.runs[0]!.firstIndex;
    this.terms.append(effect.runs, effect.entryCount);
    while ((this.#firstIndexes.at(-1) ?? 0) >= first) {
      this.#firstIndexes.pop();
      this.#locations.pop();
    }
    this.#firstIndexes.push(first);
    this.#locations.push(location);
    segment.maxIndex = Math.max(segment.maxIndex, first + effect.entryCount - 1);
  }

  /** The frame holding entry `index`, and the index at which the next frame takes over. */
  find(index: number): { location: FrameLocation; end: number } {
    let low = 0;
    let high = this.#firstIndexes.length;
    assert(high > 0 && this.#firstIndexes[0]! <= index, 'an index that is read lies in the log', index);
    while (high - low > 1) {
      const middle = (low + high) >>> 1;
      if (this.#firstIndexes[middle]! <= index) low = middle;
      else high = middle;
    }
    return { location: this.#locations[low]!, end: this.#firstIndexes[low + 1] ?? this.terms.lastIndex + 1 };
  }

  /** The oldest segment to keep if entries up to `index` are not needed. The newest is always kept. */
  releasableBelow(index: number): number {
    const numbers = [...this.#segments.keys()];
    let below = numbers[0] ?? 0;
    for (const [at, number] of numbers.entries()) {
      below = number;
      if (at === numbers.length - 1 || this.#segments.get(number)!.maxIndex > index) break;
    }
    return below;
  }

  /** Forgets segments below `segment` and the entries only they held. */
  dropBelow(segment: number): void {
    for (const number of [...this.#segments.keys()]) if (number < segment) this.#segments.delete(number);
    let dropped = 0;
    while (dropped < this.#locations.length && this.#locations[dropped]!.segment < segment) dropped++;
    if (dropped === 0) return;
    this.#firstIndexes.splice(0, dropped);
    this.#locations.splice(0, dropped);
    this.terms.trim((this.#firstIndexes[0] ?? this.terms.lastIndex + 1) - 1);
  }

  segments(): SegmentInfo[] {
    return [...this.#segments].map(([number, segment]) => ({ file: segmentName(number), ...segment }));
  }
}
