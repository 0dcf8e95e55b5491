/**
 * The callers of one client that stand in one queue, in the queue's order.
 *
 * A caller with `limit` of them ahead cannot be a holder, so it neither reads nor watches. It is woken when
 * one of those has left, and that one's deletion may already show that its turn has come.
 */
import type { Listed } from './queue-keys.ts';

export interface Place {
  /**
   * Null if the caller may be a holder already. It resolves when that becomes so: with a revision at which
   * the caller is one, or with null if it has to look.
   */
  readonly woken: Promise<number | null> | null;
  /** Whether leaving will wake another caller. */
  hasSuccessor(): boolean;
  /** It may be called again. @param front the oldest `limit` keys, right after the caller's was deleted */
  leave(front?: Listed): void;
}

interface Caller {
  readonly createRevision: number;
  readonly wake: (heldAt: number | null) => void;
}

export class LocalLine {
  readonly #limit: number;
  readonly #callers: Caller[] = [];

  constructor(limit: number) {
    this.#limit = limit;
  }

  enter(createRevision: number): Place {
    const callers = this.#callers;
    const limit = this.#limit;
    const { promise, resolve } = Promise.withResolvers<number | null>();
    const caller = { createRevision, wake: resolve };
    const at = callers.findLastIndex((other) => other.createRevision < createRevision) + 1;
    callers.splice(at, 0, caller);
    return {
      woken: at < limit ? null : promise,
      hasSuccessor: () => callers.length > limit,
      leave(front) {
        const now = callers.indexOf(caller);
        if (now === -1) return;
        callers.splice(now, 1);
        const next = callers[limit - 1];
        const holds = front?.kvs.some((kv) => kv.createRevision === next?.createRevision);
        next?.wake(holds ? front!.revision : null);
      },
    };
  }
}
