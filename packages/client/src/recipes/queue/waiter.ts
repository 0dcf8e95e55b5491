/**
 * Waits until an item is ready for one consumer. The n-th waiter is due the n-th item, so one that has died
 * keeps only a single item from the others. Only the first waiter watches the items.
 */

import { between, prefix } from '../../base/range.ts';
import { hasCode } from '../../base/waiting.ts';
import { op } from '../../kv/txn.ts';
import { keysRead, RECHECK_MS, Wait, type WaitOptions } from '../client.ts';
import { isFull } from '../full-store.ts';
import { Line, type Standing } from '../line.ts';
import { countOps, countsOf } from './counts.ts';
import type { StepRunner } from './run-step.ts';

interface QueueState extends Standing {
  readonly ready: number;
  /** How long it is until a take has chores to do, such as waking a delayed item. It may be Infinity. */
  readonly dueInMs: number;
}

const WAITER_TTL_SEC = 10;
/**
 * A waiter far back in the line reads again less often, so that a long line costs little while it is idle.
 */
const RECHECK_MS_PER_WAITER = 100;
const MAX_RECHECK_MS = 30_000;
const MAX_WOKEN = 40;

export class Waiter {
  readonly wait: Wait;
  /** Its name in the line, or empty. */
  place = '';
  readonly #steps: StepRunner;
  readonly #line: Line;

  constructor(steps: StepRunner, options: WaitOptions) {
    this.#steps = steps;
    this.wait = new Wait(steps.client, options);
    this.#line = new Line(steps.client, `${steps.root}waiters/`, WAITER_TTL_SEC);
  }

  /**
   * @param limit how many items it is going to take
   * @returns false if the time has run out
   */
  async untilReady(limit: number): Promise<boolean> {
    const line = this.#line;
    const { wait } = this;
    for (;;) {
      const state = await this.#read();
      const { ahead, isInLine, ready } = state;
      this.place = isInLine ? line.place : '';
      if (ready > ahead || state.dueInMs <= 0) {
        // After a burst of pushes, the waiters would otherwise wake one after the other.
        const left = Math.min(ready - limit, MAX_WOKEN);
        if (isInLine && ahead === 0 && left > 1) line.wakeNext(left).catch(() => {});
        return true;
      }
      if (wait.isOver) return false;
      await wait.persist(() => (isInLine ? this.#watch(state) : this.#join(state)));
    }
  }

  leave(): Promise<void> {
    return this.#line.leave();
  }

  async #join(state: QueueState): Promise<void> {
    try {
      await this.#line.join(state);
    } catch (error) {
      // A full store has no room for a place in the line, but its items can still be taken.
      if (isFull(error)) await this.#watch({ ...state, predecessor: null });
      // An outage can last from the grant of a lease to beyond its end.
      else if (!hasCode(error, 'LEASE_NOT_FOUND')) throw error;
    }
  }

  #watch({ ahead, predecessor, revision, dueInMs }: QueueState): Promise<void> {
    const { root } = this.#steps;
    const { wait } = this;
    if (predecessor !== null) {
      const recheckMs = Math.min(Math.max(RECHECK_MS, RECHECK_MS_PER_WAITER * ahead), MAX_RECHECK_MS);
      return wait.forChange(predecessor, revision, recheckMs);
    }
    // The range has every folder that tells of an item, but neither `sequence` nor the line.
    const changes = between(`${root}claims/`, `${root}resting0`);
    return wait.forChange(changes, revision, RECHECK_MS, dueInMs);
  }

  async #read(): Promise<QueueState> {
    const steps = this.#steps;
    const counts = countOps(steps.root);
    const firsts = ['due/', 'forget/'].map((folder) =>
      op.get(prefix(steps.root + folder), { limit: 1, keysOnly: true }),
    );
    const { result, ...standing } = await this.wait.read(() => this.#line.read(...counts, ...firsts));
    const { free, formerlyDelayed } = countsOf(result);
    // Only a take does chores. It moves the delayed items of an earlier release to where their times are
    // seen, and it forgets old ids, which may fill a quota so that no item can come.
    const times = firsts.map((_, at) => {
      const [, time] =
        /^\w+\/(\d{16})-/.exec(
          keysRead(result, counts.length + at)[0]?.name.slice(steps.root.length) ?? '',
        ) ?? [];
      return Number(time ?? Number.POSITIVE_INFINITY);
    });
    const dueMs = formerlyDelayed > 0 ? 0 : Math.min(...times);
    const needsTime = dueMs > 0 && Number.isFinite(dueMs);
    const dueInMs = needsTime ? dueMs - (await this.wait.read(() => steps.nowMs())) : dueMs;
    return { ...standing, ready: free, dueInMs };
  }
}
