/**
 * Reads forwarded to the leader and not yet answered.
 *
 * Their wire ids are a random per-process prefix and a counter, so responses to abandoned reads or from
 * before a restart are ignored. With the host's context as the id, they could serve a newer read stale data.
 */
import type { ResolvedConfig } from '../config.ts';
import type { ReadState } from '../ready.ts';

export class ForwardedReads {
  readonly #maxPending: number;
  readonly #overdueTicks: number;
  readonly #prefix: bigint;
  #counter = 0n;
  #tick = 0;
  #waiting = new Map<bigint, { context: bigint; since: number }>();
  /** Provisional answers, whose index may never be committed, in order of arrival. */
  #held: { wireId: bigint; index: number }[] = [];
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

  /** Records a provisional answer. The read goes on waiting, and may still be taken or dropped. */
  holdUntil(wireId: bigint, index: number): void {
    if (this.#waiting.has(wireId)) this.#held.push({ wireId, index });
  }

  /** Moves the provisional answers whose index is `committed` to `answers`. */
  release(committed: number, answers: ReadState[]): void {
    while (this.#held.length > 0 && this.#held[0]!.index <= committed) {
      const { wireId, index } = this.#held.shift()!;
      const context = this.take(wireId);
      if (context !== undefined) answers.push({ context, index });
    }
  }

  /** Drops reads older than an election timeout, whose request or response was presumably lost. */
  tick(): void {
    this.#tick += 1;
    for (const [wireId, read] of this.#waiting) {
      if (read.since + this.#overdueTicks > this.#tick) break;
      this.#waiting.delete(wireId);
      this.#dropped.push(read.context);
    }
    this.#held = this.#held.filter(({ wireId }) => this.#waiting.has(wireId));
  }

  /** The leader these were sent to is no longer the leader. */
  dropAll(): void {
    for (const { context } of this.#waiting.values()) this.#dropped.push(context);
    this.#waiting.clear();
    this.#held = [];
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
