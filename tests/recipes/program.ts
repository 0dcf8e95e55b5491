/** Stands for one program that uses the recipes: it has its own clock, can crash, and can lose answers. */
import type { Namespace } from '@quorate/client';
import { fromStatus, Kv, localError, repeat } from '@quorate/client/internal';
import type { RecipeClient } from '@quorate/client/recipes';
import type { TxnRequest, TxnResponse } from '@quorate/proto';

export const RUNNERS = ['the member', 'the client'] as const;
export type Runner = (typeof RUNNERS)[number];

const UNIMPLEMENTED = 12;

/** etcd leaves them out of a read of keys only. */
function dropLeases({ success = [] }: Partial<TxnRequest>, { responses = [] }: Partial<TxnResponse>): void {
  for (const [at, { responseRange }] of responses.entries())
    if (success[at]?.requestRange?.keysOnly)
      for (const kv of responseRange?.kvs ?? []) Object.assign(kv, { lease: 0n });
}

export class Program implements RecipeClient {
  readonly kv: Kv;
  readonly clock: Namespace['clock'];
  readonly lease: RecipeClient['lease'];
  readonly keyPrefix: Uint8Array;
  readonly now: () => Promise<number | null>;
  /** How far its wall clock is ahead. */
  aheadMs = 0;
  /** Sees each request with its answer, and may throw in its place. */
  onAnswer = (_method: string, _request: unknown, _answer: unknown): void => {};
  readonly #keys: Namespace;
  readonly #timers = new Set<{ readonly delayMs: number; readonly fire: () => void }>();
  #hasCrashed = false;

  /** @param runner with `the client`, the server seems to be etcd */
  constructor(keys: Namespace, runner: Runner = 'the member') {
    const { clock } = keys;
    this.#keys = keys;
    this.keyPrefix = keys.keyPrefix;
    this.now = () => (runner === 'the client' ? Promise.resolve(null) : this.#alive(() => keys.now()));
    this.kv = new Kv({
      unary: async (method, request, ...rest) => {
        if (runner === 'the client' && method.name === 'Run')
          throw fromStatus(UNIMPLEMENTED, 'unknown service');
        const answer = await this.#alive(() => keys.kv.rpc.unary(method, request, ...rest));
        if (runner === 'the client')
          dropLeases(request as Partial<TxnRequest>, answer as Partial<TxnResponse>);
        this.onAnswer(method.name, request, answer);
        return answer;
      },
    });
    this.clock = {
      wallMs: () => clock.wallMs() + this.aheadMs,
      monotonicMs: () => clock.monotonicMs(),
      setTimer: (delayMs, callback) => {
        const cancel = (): void => {
          this.#timers.delete(entry);
          timer.cancel();
        };
        const fire = (): void => {
          cancel();
          callback();
        };
        const entry = { delayMs, fire };
        const timer = clock.setTimer(delayMs, fire);
        this.#timers.add(entry);
        return { cancel };
      },
    };
    this.lease = {
      grant: (ttlSec) => this.#alive(() => keys.lease.grant(ttlSec)),
      revoke: (id) => this.#alive(() => keys.lease.revoke(id)),
      keepAliveOnce: (id) => this.#alive(() => keys.lease.keepAliveOnce(id)),
      // Each renewal waits for a timer of this program, which a test can fire.
      keepGranted: (id, ttlSec, _askedMs, listener) => {
        const thirdMs = (1000 * ttlSec) / 3;
        let renewal: { cancel(): void } | undefined;
        const timer = repeat(this.clock, thirdMs, () => {
          renewal?.cancel();
          if (!this.#hasCrashed)
            renewal = keys.lease.keepGranted(id, ttlSec, clock.monotonicMs() - thirdMs, listener);
        });
        return {
          cancel() {
            timer.cancel();
            renewal?.cancel();
          },
        };
      },
    };
  }

  waitForChange(...all: Parameters<RecipeClient['waitForChange']>): Promise<void> {
    return this.#alive(() => this.#keys.waitForChange(...all));
  }

  /** Nothing that it does reaches the server any more. */
  crash(): void {
    this.#hasCrashed = true;
  }

  /** Fires the timers that were set with this delay. @returns how many there were */
  fire(delayMs: number): number {
    const due = [...this.#timers].filter((timer) => timer.delayMs === delayMs);
    for (const { fire } of due) fire();
    return due.length;
  }

  #alive<T>(call: () => Promise<T>): Promise<T> {
    return this.#hasCrashed ? Promise.reject(localError('CLOSED', 'the program has crashed')) : call();
  }
}
