/**
 * Lets the callers within one program take turns. Locks, transactions and recipes all wait here first, so
 * that the cluster sees no attempt that would only lose to another of the same program.
 */

import { ClientError } from './errors.ts';
import { unlessAborted } from './waiting.ts';

/** @typeParam News what a caller that leaves may tell the one that it admits */
export interface Place<News = never> {
  /** Resolves when the caller's turn has come. It is null if that was so from the start. */
  readonly admitted: Promise<News | undefined> | null;
  /** Whether leaving will admit another caller. */
  hasSuccessor(): boolean;
  /** It may be called again. */
  leave(news?: News): void;
  admitAll(): void;
}

interface Caller {
  readonly rank: number;
  admit(news?: unknown): void;
}

const linesByOwner = new WeakMap<object, LocalLines>();

/** @param owner what the callers share, such as their client or their session */
export function linesOf(owner: object): LocalLines {
  return linesByOwner.getOrInsertComputed(owner, () => new LocalLines());
}

/** A line exists while it has callers. */
export class LocalLines {
  readonly #lines = new Map<string, Caller[]>();

  has(name: string): boolean {
    return this.#lines.has(name);
  }

  /**
   * @param limit how many have their turn at once
   * @param rank a lower one goes first, and equal ones go in the order of their arrival
   */
  enter<News = never>(name: string, limit = 1, rank = 0): Place<News> {
    const callers = this.#lines.getOrInsertComputed(name, () => []);
    const { promise, resolve } = Promise.withResolvers<News | undefined>();
    const caller: Caller = { rank, admit: resolve };
    const at = callers.findLastIndex((other) => other.rank <= rank) + 1;
    callers.splice(at, 0, caller);
    return {
      admitted: at < limit ? null : promise,
      hasSuccessor: () => callers.length > limit,
      leave: (news) => {
        const now = callers.indexOf(caller);
        if (now === -1) return;
        callers.splice(now, 1);
        if (callers.length === 0) this.#lines.delete(name);
        callers[limit - 1]?.admit(news);
      },
      admitAll() {
        for (const each of callers) each.admit();
      },
    };
  }
}

/** Runs `work` once the caller is admitted at all these places, which it keeps. */
export async function inTurn<T>(
  places: readonly Place[],
  signal: AbortSignal | undefined,
  work: () => Promise<T>,
): Promise<T> {
  try {
    for (const { admitted } of places) if (admitted) await unlessAborted(() => admitted, signal);
    return await work();
  } catch (error) {
    // In an outage, each would otherwise wait for the timeouts of all before it.
    if (error instanceof ClientError && ['UNAVAILABLE', 'DEADLINE_EXCEEDED'].includes(error.status))
      for (const place of places) place.admitAll();
    throw error;
  }
}
