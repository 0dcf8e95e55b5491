/**
 * One caller's place in a line of waiters. Each has a leased key in the line's folder, and those keys sort in
 * the order of arrival. A waiter watches only the one before it, so a change costs the same in any line.
 *
 * The line decides who goes next, and no more. Nothing is lost if two waiters both think that they are first.
 */
import { toBytes } from '../base/bytes.ts';
import type { Timer } from '../base/clock.ts';
import { between, type KeySelector, keyAfter, prefix } from '../base/range.ts';
import type { TxnResult } from '../base/response.ts';
import { compare, type Op, op } from '../kv/txn.ts';
import { clockOf, countRead, discard, keysRead, type RecipeClient, renew } from './client.ts';

export interface Standing {
  /** How many are ahead. A caller that is not in line comes after all who are. */
  readonly ahead: number;
  readonly isInLine: boolean;
  /** Changes when the waiter before this one leaves, or this one is woken. Null unless it has one. */
  readonly predecessor: KeySelector | null;
  readonly revision: number;
}

export class Line {
  /** The name of this caller's key in the folder. It is empty before `join`. */
  place = '';
  readonly #client: RecipeClient;
  readonly #folder: string;
  readonly #ttlSec: number;
  #ticket = '';
  #lease = 0n;
  #renewal: Timer | undefined;

  /** @param ttlSec how long a waiter that has died keeps its place */
  constructor(client: RecipeClient, folder: string, ttlSec: number) {
    this.#client = client;
    this.#folder = folder;
    this.#ttlSec = ttlSec;
  }

  get key(): string {
    return this.#folder + this.place;
  }

  /** @param others are read at the same revision, and come first in the result */
  async read(...others: readonly Op[]): Promise<Standing & { readonly result: TxnResult }> {
    const folder = this.#folder;
    const { key, place } = this;
    const end = keyAfter(toBytes(key));
    const own =
      place === ''
        ? op.get(prefix(folder), { countOnly: true })
        : op.get(between(folder, end), { order: 'descend', limit: 2, keysOnly: true });
    const result = await this.#client.kv
      .txn()
      .do(...others, own)
      .commit();
    const last = keysRead(result, others.length);
    const isInLine = last[0]?.name === key;
    const before = last[isInLine ? 1 : 0];
    return {
      ahead: countRead(result, others.length) - (isInLine ? 1 : 0),
      isInLine,
      predecessor: before === undefined ? null : between(before.key, end),
      revision: result.header.revision,
      result,
    };
  }

  /** It is safe to repeat, and a caller whose key has expired gets its old position back. */
  async join({ revision }: Standing): Promise<void> {
    const client = this.#client;
    // Everybody who is in line has raised the revision. The sign sorts before the names that 0.1 gave.
    this.#ticket ||= `+${String(revision).padStart(16, '0')}`;
    if (this.#lease === 0n || !(await renew(client, this.#lease))) {
      const askedMs = clockOf(client).monotonicMs();
      this.#lease = (await client.lease.grant(this.#ttlSec)).id;
      this.place = `${this.#ticket}-${this.#lease}`;
      this.#renewal?.cancel();
      this.#renewal = client.lease.keepGranted(this.#lease, this.#ttlSec, askedMs);
    }
    await client.kv.put(this.key, '', { lease: this.#lease });
  }

  /** Wakes those of the next `count` waiters that have not been woken before. */
  async wakeNext(count: number): Promise<void> {
    const { kv } = this.#client;
    const behind = between(keyAfter(toBytes(this.key)), prefix(this.#folder).end);
    const { kvs } = await kv.range(behind, { limit: count, keysOnly: true });
    const touches = kvs
      .filter(({ version }) => version === 1)
      .map(({ key }) => {
        const touch = kv.txn().if(compare.version(key, '=', 1));
        return op.txn(touch.do(op.put(key, '', { ignoreLease: true })));
      });
    const waking = kv.txn().do(...touches);
    if (touches.length > 0) await waking.commit();
  }

  /** It never fails, because the key expires by itself. */
  async leave(): Promise<void> {
    this.#renewal?.cancel();
    if (this.#lease !== 0n) await discard(this.#client, this.#lease);
  }
}
