/**
 * A limit on calls that all programs share. A sliding window decides, and `shared-writes.ts` gathers the
 * calls.
 */

import { isValidRate, type Rate } from '@quorate/procedures';
import { checkOptions, is, type Rules } from '../../base/check-options.ts';
import { localError } from '../../base/errors.ts';
import { prefix } from '../../base/range.ts';
import { traced } from '../../base/tracer.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { checkName, namesUnder } from '../names.ts';
import { change, type RateDecision, type RateOptions } from './shared-writes.ts';

export interface RateLimiterStatus {
  readonly name: string;
  /** How many of its keys have been used recently. */
  readonly keys: number;
}

const RATE_LIMITS_PREFIX = '/quorate/rate-limits/';
const RATE_RULES: Rules<Rate> = { limit: is.number, perMs: is.number, fixed: is.boolean };
const RULES: Rules<RateOptions> = { cost: is.count, signal: is.signal, timeoutMs: is.number };

/** Admits at most `limit` calls for each key within any `perMs`, counted over all programs. */
export class RateLimiter {
  readonly #client: Keyspace;
  readonly #name: string;
  readonly #folder: string;
  readonly #rate: Rate;

  /** @internal */
  constructor(client: Keyspace, name: string, rate: Rate) {
    const { limit, perMs, fixed = false } = checkOptions(rate, RATE_RULES);
    if (!isValidRate(limit, perMs))
      throw localError(
        'INVALID_ARGUMENT',
        'limit and perMs are whole numbers from 1, up to 2^32 - 1 and to a year',
      );
    this.#client = client;
    this.#name = checkName(name);
    // Each length of window has its own key, since a write for a short one would drop what a longer one
    // still counts.
    this.#folder = `${RATE_LIMITS_PREFIX}${name}/${fixed ? 'fixed' : perMs}/`;
    this.#rate = { limit, perMs, fixed };
  }

  /**
   * Counts one call for `key`, if there is room for all of its cost. A refused call is not counted. After an
   * error whose outcome is unknown, it may have been.
   */
  take(key = '', options: RateOptions = {}): Promise<RateDecision> {
    return this.#change('take', key, options);
  }

  /**
   * Takes back the newest admission of `key`, as for a request that should not count after all. This client's
   * later calls of `take` see it, even if nobody has awaited it.
   */
  async refund(key = '', options: RateOptions = {}): Promise<void> {
    await this.#change('refund', key, options);
  }

  /** Forgets all admissions of `key`. */
  async reset(key = ''): Promise<void> {
    await this.#client.kv.delete(this.#pathOf(key));
  }

  async #change(verb: 'take' | 'refund', key: string, options: RateOptions): Promise<RateDecision> {
    const [client, rate, path] = [this.#client, this.#rate, this.#pathOf(key)];
    const { cost = 1, signal, timeoutMs } = checkOptions(options, RULES);
    if (cost < 1 || cost > rate.limit)
      throw localError(
        'INVALID_ARGUMENT',
        `the cost must be from 1 to the limit of ${rate.limit}, got ${cost}`,
      );
    return traced(client.rpc.settings.tracer, { kind: 'rate-limit', name: this.#name }, (traceparent) =>
      change(client, path, { verb, rate, cost, signal, timeoutMs, traceparent }),
    );
  }

  #pathOf(key: string): string {
    if (typeof key === 'string') return this.#folder + key;
    throw localError(
      'INVALID_ARGUMENT',
      `the key of a rate limit must be a string, got a value of type ${typeof key}`,
    );
  }
}

/** The rate limiters that have been used recently. */
export async function listRateLimiters(client: Keyspace): Promise<RateLimiterStatus[]> {
  const limiters: RateLimiterStatus[] = [];
  for await (const name of namesUnder(client, RATE_LIMITS_PREFIX))
    limiters.push({ name, keys: await client.kv.count(prefix(`${RATE_LIMITS_PREFIX}${name}/`)) });
  return limiters;
}
