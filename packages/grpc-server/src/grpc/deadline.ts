/**
 * Parses `grpc-timeout` and tracks the deadlines of running calls.
 *
 * Almost every deadline is removed before it expires, so this is a timing wheel with constant-time add and
 * remove. A deadline more than one revolution away stays in its slot until it is due. One timer is set for
 * the next occupied slot.
 */
import type { TransportEnv } from '../options.ts';

const UNITS = 'HMSmun';
const UNIT_MS = [3_600_000, 60_000, 1_000, 1, 1e-3, 1e-6];
const MAX_DIGITS = 8;

/**
 * Parses up to eight digits and a unit (PROTOCOL-HTTP2.md). Returns milliseconds, or undefined if invalid.
 */
export function parseTimeout(text: string): number | undefined {
  const digits = text.length - 1;
  if (digits < 1 || digits > MAX_DIGITS) return undefined;
  let value = 0;
  for (let at = 0; at < digits; at++) {
    const digit = text.charCodeAt(at) - 0x30;
    if (digit < 0 || digit > 9) return undefined;
    value = 10 * value + digit;
  }
  const unit = UNITS.indexOf(text[digits]!);
  return unit === -1 ? undefined : value * UNIT_MS[unit]!;
}

/** Something with a deadline; the links belong to the wheel. */
export interface DeadlineEntry {
  readonly deadlineMs: number;
  wheelNext: DeadlineEntry | undefined;
  wheelPrevious: DeadlineEntry | undefined;
  /** Slot number, or -1 while not in the wheel. */
  wheelSlot: number;
  onDeadline(): void;
}

/** Resolution of the wheel. Deadlines may fire this much late, but never early. */
const TICK_MS = 10;
const SLOTS = 512;

export class DeadlineWheel {
  readonly #env: TransportEnv;
  readonly #slots: (DeadlineEntry | undefined)[] = new Array<DeadlineEntry | undefined>(SLOTS).fill(
    undefined,
  );
  #count = 0;
  #timer: { cancel(): void } | undefined;
  /** Tick for which the timer is set. */
  #timerTick = 0;
  /** All ticks up to this one have been handled. */
  #doneTick = 0;

  constructor(env: TransportEnv) {
    this.#env = env;
    this.#doneTick = Math.floor(env.monotonicMs() / TICK_MS);
  }

  /** The entry must not be in the wheel. */
  add(entry: DeadlineEntry): void {
    // Round up so that it never fires early. A deadline in the past fires at the next tick.
    const tick = Math.max(Math.floor(entry.deadlineMs / TICK_MS) + 1, this.#doneTick + 1);
    const slot = tick % SLOTS;
    const first = this.#slots[slot];
    entry.wheelSlot = slot;
    entry.wheelPrevious = undefined;
    entry.wheelNext = first;
    if (first !== undefined) first.wheelPrevious = entry;
    this.#slots[slot] = entry;
    this.#count++;
    const soonest = Math.min(tick, this.#doneTick + SLOTS);
    if (this.#timer === undefined || soonest < this.#timerTick) this.#setTimer(soonest);
  }

  /** Does nothing if the entry is not in the wheel. */
  remove(entry: DeadlineEntry): void {
    if (entry.wheelSlot < 0) return;
    const { wheelNext, wheelPrevious } = entry;
    if (wheelPrevious === undefined) this.#slots[entry.wheelSlot] = wheelNext;
    else wheelPrevious.wheelNext = wheelNext;
    if (wheelNext !== undefined) wheelNext.wheelPrevious = wheelPrevious;
    entry.wheelNext = undefined;
    entry.wheelPrevious = undefined;
    entry.wheelSlot = -1;
    this.#count--;
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #setTimer(tick: number): void {
    this.#timer?.cancel();
    this.#timerTick = tick;
    const delayMs = Math.max(tick * TICK_MS - this.#env.monotonicMs(), 1);
    this.#timer = this.#env.setTimer(delayMs, () => this.#onTimer());
  }

  #onTimer(): void {
    this.#timer = undefined;
    const nowMs = this.#env.monotonicMs();
    const nowTick = Math.floor(nowMs / TICK_MS);
    // After a long pause, one revolution is enough to visit every slot.
    const from = Math.max(this.#doneTick + 1, nowTick - SLOTS + 1);
    this.#doneTick = nowTick;
    const passed: DeadlineEntry[] = [];
    for (let tick = from; tick <= nowTick; tick++) {
      for (let entry = this.#slots[tick % SLOTS]; entry !== undefined; entry = entry.wheelNext) {
        if (entry.deadlineMs <= nowMs) passed.push(entry);
      }
    }
    for (const entry of passed) {
      // An earlier entry's listener may have removed this one.
      if (entry.wheelSlot < 0) continue;
      this.remove(entry);
      entry.onDeadline();
    }
    if (this.#count === 0 || this.#timer !== undefined) return;
    let next = this.#doneTick + 1;
    while (this.#slots[next % SLOTS] === undefined) next++;
    this.#setTimer(next);
  }
}
