import { checkOptions } from '../check-options.ts';
import { localError } from '../errors.ts';
import { ABORT_RULES, type AbortOptions } from '../options.ts';
import type { KeyValue } from '../response.ts';
import { compare, op } from '../txn.ts';
import { unlessAborted } from '../waiting.ts';
import type { RecipeClient } from './client.ts';
import { contend } from './contention.ts';
import { Name } from './schemas.ts';
import { validate } from './validation.ts';

/** A linearizable integer that starts at 0, stored as decimal text. */
export class Counter {
  private readonly client: RecipeClient;
  private readonly key: string;

  constructor(client: RecipeClient, name: string) {
    this.client = client;
    this.key = `/quorate/counters/${validate(Name, name)}`;
  }

  /** The current value. */
  async get(): Promise<number> {
    return countOf(await this.client.kv.get(this.key));
  }

  /**
   * @returns the new value
   * @throws ClientError INVALID_ARGUMENT unless `delta` and the sum are safe integers
   */
  async add(delta = 1, options: AbortOptions = {}): Promise<number> {
    checkOptions(options, ABORT_RULES);
    const { client, key } = this;
    return contend(client, key, options.signal, async () => {
      const current = await unlessAborted(() => client.kv.get(key), options.signal);
      const sum = countOf(current) + delta;
      if (!Number.isSafeInteger(delta) || !Number.isSafeInteger(sum))
        throw localError('INVALID_ARGUMENT', 'a counter holds integers of magnitude below 2^53');
      const result = await client.kv
        .txn()
        .if(compare.modRevision(key, '=', current?.modRevision ?? 0))
        .do(op.put(key, String(sum)))
        .commit();
      return result.succeeded ? sum : null;
    });
  }
}

function countOf(kv: KeyValue | null): number {
  if (kv === null) return 0;
  if (/^-?\d+$/.test(kv.text) && Number.isSafeInteger(Number(kv.text))) return Number(kv.text);
  throw localError('INVALID_ARGUMENT', `${kv.name} does not hold a counter`);
}
