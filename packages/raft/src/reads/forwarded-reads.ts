/**
 * Reads forwarded to the leader and not yet answered.
 *
 * Their wire ids are a random per-process prefix and a counter, so responses to abandoned reads or from
 * before a restart are ignored. With the host's context as the id, they could serve a newer read stale data.
 */
import type { ResolvedConfig } from '../config.ts';

export class ForwardedReads {
  readonly #maxPending: number;
  readonly #overdueTicks: number;
  readonly #prefix: bigint;
  #counter = 0n;
  #tick = 0;
  #waiting = new Map<bigint, { context: bigint; since: number }>();
  #dropped: bigint[] = [];

  /** @param incarnation 32 random bits that identify this run of the node */
  constructor(config: Pick<ResolvedConfig, 'maxPendingReads' | 'electionTicks'>, incarnation: bigint) {
    this.#maxPending = config.maxPendingReads;
    this.#overdueTicks = config.electionTicks;
    this.#prefix = incarnation << 32n;
  }

  get count(): number {
    return this.#waiting.size;
  }

  get full(): boolean {
    return this.#waiting.size >= this.#maxPending;
  }

  /** Registers a read and returns its wire id. */
  add(context: bigint): bigint {
    this.#counter = (this.#counter + 1n) & 0xffff_ffffn;
    const wireId = this.#prefix | this.#counter;
    this.#waiting.set(wireId, { context, since: this.#tick });
    return wireId;
  }

  /** The host's context of an answered read; undefined when nobody waits for it. */
  take(wireId: bigint): bigint | undefined {
    const read = this.#waiting.get(wireId);
    this.#waiting.delete(wireId);
    return read?.context;
  }

  /** Drops reads older than an election timeout, whose request or response was presumably lost. */
  tick(): void {
    this.#tick += 1;
    for (const [wireId, read] of this.#waiting) {
      if (read.since + this.#overdueTicks > this.#tick) break;
      this.#waiting.delete(wireId);
      this.#dropped.push(read.context);
    }
  }

  /** The leader these were sent to is no longer the leader. */
  dropAll(): void {
    for (const { context } of this.#waiting.values()) this.#dropped.push(context);
    this.#waiting.clear();
  }

  /** Adds a read lost elsewhere to those reported to the host. */
  noteDropped(contexts: readonly bigint[]): void {
    for (const context of contexts) this.#dropped.push(context);
  }

  get hasDropped(): boolean {
    return this.#dropped.length > 0;
  }

  takeDropped(): readonly bigint[] {
    const dropped = this.#dropped;
    this.#dropped = [];
    return dropped;
  }
}
