import { addToCounter, parseCounter } from '@quorate/procedures';
import type { CounterAdd } from '@quorate/proto';
import { toBytes } from '../base/bytes.ts';
import { checkOptions } from '../base/check-options.ts';
import { localError } from '../base/errors.ts';
import { ABORT_RULES, type AbortOptions } from '../base/options.ts';
import { hasCode, throwIfAborted, unlessAborted } from '../base/waiting.ts';
import { contend } from '../keyspace/contention.ts';
import type { Op } from '../kv/txn.ts';
import { op } from '../kv/txn.ts';
import { callRun } from '../rpc/run-on-member.ts';
import { type RecipeClient, Wait } from './client.ts';
import { Line } from './line.ts';
import { checkName } from './names.ts';
import { checkRefusal, commitDecision, decideInClient } from './run-procedure.ts';

/** A caller that dies in line holds up the others for this long. */
const WAITER_TTL_SEC = 3;

/** A linearizable integer that starts at 0, stored as decimal text. */
export class Counter {
  readonly #client: RecipeClient;
  readonly #key: string;

  constructor(client: RecipeClient, name: string) {
    this.#client = client;
    this.#key = `/quorate/counters/${checkName(name)}`;
  }

  /** The current value. */
  async get(): Promise<number> {
    const count = parseCounter((await this.#client.kv.get(this.#key))?.text ?? '0');
    if (count === null) throw localError('INVALID_ARGUMENT', `${this.#key} does not hold a counter`);
    return count;
  }

  /**
   * Concurrent additions are served in the order of their arrival. An addition that fails with CANCELLED has
   * not happened.
   * @returns the new value
   * @throws ClientError INVALID_ARGUMENT unless `delta` and the sum are safe integers
   */
  async add(delta = 1, options: AbortOptions = {}): Promise<number> {
    const { signal } = checkOptions(options, ABORT_RULES);
    if (!Number.isSafeInteger(delta))
      throw localError('INVALID_ARGUMENT', 'a counter holds integers of magnitude below 2^53');
    throwIfAborted(signal);
    const client = this.#client;
    const key = this.#key;
    const add = { delta: BigInt(delta) };
    const response = await callRun(client.kv.rpc, { key: toBytes(key), add });
    checkRefusal(key, response?.refusal);
    if (response !== null) return Number(response.sum);
    return contend(client, key, signal, () =>
      this.#addInLine(add, signal).catch((error: unknown) => {
        // A user who may write only the counter's own key competes without a place in the line.
        if (hasCode(error, 'PERMISSION_DENIED')) return this.#addInClient(add, signal);
        if (hasCode(error, 'LEASE_NOT_FOUND')) return null;
        throw error;
      }),
    );
  }

  /** @returns the sum, or null, without effect, if another caller was faster */
  async #addInClient(
    add: CounterAdd,
    signal: AbortSignal | undefined,
    ...alongside: readonly Op[]
  ): Promise<number | null> {
    const { kv } = this.#client;
    const decision = await decideInClient(kv, this.#key, addToCounter(add), { signal });
    if (decision === null) return null;
    checkRefusal(this.#key, decision.result.refusal);
    return (await commitDecision(kv, this.#key, decision, {}, ...alongside)) === null
      ? null
      : decision.result.sum!;
  }

  /** A caller that finds others waiting, or loses to another, waits for its turn. So none is kept out. */
  async #addInLine(add: CounterAdd, signal: AbortSignal | undefined): Promise<number> {
    const client = this.#client;
    const line = new Line(client, `${this.#key}/waiters/`, WAITER_TTL_SEC);
    const wait = new Wait(client, { signal });
    try {
      for (;;) {
        const standing = await unlessAborted(() => line.read(), signal);
        if (standing.ahead === 0) {
          const leaving = standing.isInLine ? [op.delete(line.key)] : [];
          const sum = await this.#addInClient(add, signal, ...leaving);
          if (sum !== null) return sum;
        }
        if (!standing.isInLine) await line.join(standing);
        else if (standing.predecessor !== null) await wait.forChange(standing.predecessor, standing.revision);
      }
    } finally {
      void line.leave();
    }
  }
}
