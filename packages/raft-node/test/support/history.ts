/** Records what clients of `Registers` were told, and checks it. */
import { type Random, type SearchModel, searchLinearization } from '@quorate/testing';
import { expect } from 'vitest';
import type { Swap } from './registers.ts';

export interface Target {
  swap(command: Swap): Promise<number>;
  get(key: number): Promise<number>;
}

interface Operation {
  readonly key: number;
  /** Null for a read. */
  readonly value: number | null;
  found?: number;
  code?: string;
  hadNoEffect?: boolean;
}

/** The search is exponential, so clients move on to the next register after this many calls. */
const CALLS_PER_KEY = 16;

const MODEL: SearchModel<number, Operation> = {
  initial: 0,
  apply: (state, { value, found }) => (found === state ? (value ?? state) : null),
  applyUnknown: (state, { value }) => [state, value ?? state],
  fingerprint: String,
};

export class History {
  readonly calls: { operation: Operation; callNs: number; returnNs: number | null }[] = [];
  #time = 0;

  get answered(): number {
    return this.calls.filter(({ returnNs }) => returnNs !== null).length;
  }

  async call(target: Target, random: Random): Promise<void> {
    const key = Math.floor(this.calls.length / CALLS_PER_KEY);
    const value = random.chance(0.6) ? this.calls.length + 1 : null;
    const call: History['calls'][number] = {
      operation: { key, value },
      callNs: ++this.#time,
      returnNs: null,
    };
    this.calls.push(call);
    try {
      call.operation.found = await (value === null ? target.get(key) : target.swap({ key, value }));
      call.returnNs = ++this.#time;
    } catch (error) {
      call.operation.code = (error as { code: string }).code;
      call.operation.hadNoEffect = /^the request [\w ]+ without effect/.test((error as Error).message);
      expect(call.operation.code, String(error)).toMatch(
        /^(UNAVAILABLE|TIMEOUT|ABORTED|RESULT_LOST|STOPPED|REMOVED)$/,
      );
    }
  }

  /** @param finals the values of each node's registers at the end */
  check(finals: Record<number, number[]>[]): void {
    for (const final of finals) expect(final).toEqual(finals[0]);
    const applied = Object.values(finals[0]!).flat();
    const once = new Set(applied);
    expect(once.size, 'no command is applied twice').toBe(applied.length);
    for (const { operation, returnNs } of this.calls) {
      const { value, code, hadNoEffect } = operation;
      if (value === null) continue;
      if (returnNs !== null || code === 'RESULT_LOST') expect(once.has(value), `${value} is kept`).toBe(true);
      if (code === 'UNAVAILABLE' || hadNoEffect)
        expect(once.has(value), `${value} had no effect`).toBe(false);
    }
    // A call without an answer and without an effect says nothing, but would double the search.
    const telling = this.calls.filter(
      ({ operation, returnNs }) => returnNs !== null || once.has(operation.value),
    );
    for (const [key, calls] of Map.groupBy(telling, ({ operation }) => operation.key)) {
      const { linearizable } = searchLinearization(MODEL, calls);
      expect(linearizable, `register ${key}: ${JSON.stringify(calls)}`).toBe(true);
    }
  }
}
