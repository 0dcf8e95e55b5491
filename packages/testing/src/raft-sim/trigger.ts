/**
 * Triggers: faults that fire on a protocol event instead of at a fixed time.
 *
 * Randomly timed faults rarely hit the few milliseconds in which a missing rule matters, such as between a
 * commit and its announcement. A trigger is an ordinary action in the schedule, so shrinking can remove it.
 *
 *     'leads'          a node has won an election and not announced it yet
 *     'commits'        a leader has raised its commit index and not announced it yet
 *     'commits-early'  a follower has committed what its leader does not know to be committed
 *     'voted'          a node's vote is durable and in flight
 *     'reshapes'       a leader has committed a configuration change and not announced it yet
 *
 * Read next: `themes.ts` combines triggers, and `simulation.ts` injects their faults.
 */
import type { Random } from '../sim/random.ts';

export type TriggerEvent = 'leads' | 'commits' | 'commits-early' | 'voted' | 'reshapes';

export interface Trigger {
  readonly kind: 'trigger';
  readonly on: TriggerEvent;
  /**
   * - `crash`: crashes the node.
   * - `part`: isolates it with at most `allies` random other nodes.
   * - `exile`: isolates it, and reconnects all other nodes.
   * - `divide`: partitions its previous voters, except itself, from the rest.
   * - `eclipse`: isolates the previous leader, which does not learn that it was deposed.
   */
  readonly strike: 'crash' | 'part' | 'exile' | 'divide' | 'eclipse';
  readonly chance: number;
  /** Fires after a random delay in `[0, withinMs]`. */
  readonly withinMs: number;
  /** How long the node stays down, or the links cut. */
  readonly forMs: number;
  readonly allies: number;
}

/** The armed triggers and their random choices. */
export class Triggers {
  readonly #random: Random;
  #waiting: Trigger[] = [];

  constructor(random: Random) {
    this.#random = random;
  }

  lay(trigger: Trigger): void {
    this.#waiting.push(trigger);
  }

  /** Disarms all triggers before the liveness phase. */
  disarm(): void {
    this.#waiting = [];
  }

  /** The triggers that fire on this event, each with its delay. */
  at(moment: TriggerEvent): { readonly trigger: Trigger; readonly delayMs: number }[] {
    return this.#waiting
      .filter(({ on, chance }) => on === moment && this.#random.chance(chance))
      .map((trigger) => ({ trigger, delayMs: this.#random.int(trigger.withinMs + 1) }));
  }

  /** Chooses the nodes that stay connected to an isolated node. */
  drawAllies(others: readonly number[], most: number): readonly number[] {
    return this.#random.shuffle([...others]).slice(0, this.#random.int(most + 1));
  }
}
