/**
 * Watches of one range that have the same options, and that joined a round at the same event. They get the
 * same events, so a further event costs one step however many they are.
 */
import type { EventGroup } from './event-group.ts';

export class Cohort<Member> {
  /** One of the watches, for the options. */
  readonly first: Member;
  size = 0;
  /** The matches are `#group` and then the run `[#from, #to)`, which grows without allocating. */
  #group: EventGroup;
  #from = 0;
  #to = 0;

  constructor(first: Member, root: EventGroup) {
    this.first = first;
    this.#group = root;
  }

  /** Adds the event at `index` of the round's list. */
  add(index: number): void {
    if (index !== this.#to) this.#startRun(index);
    this.#to += 1;
  }

  /** The events matched so far. */
  group(): EventGroup {
    if (this.#from < this.#to) this.#startRun(this.#to);
    return this.#group;
  }

  #startRun(index: number): void {
    this.#group = this.#group.with(this.#from, this.#to);
    this.#from = index;
    this.#to = index;
  }
}
