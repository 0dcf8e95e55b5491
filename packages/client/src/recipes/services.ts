/** Registers and finds service instances. The keys are described in `service-records.ts`. */

import { sha256 } from '@noble/hashes/sha2.js';
import { checkOptions, is, type Rules } from '../base/check-options.ts';
import { ClientError, isRefusal, localError } from '../base/errors.ts';
import { ABORT_RULES, type AbortOptions } from '../base/options.ts';
import { type KeyRange, prefix } from '../base/range.ts';
import { compare, op } from '../kv/txn.ts';
import {
  discard,
  type RecipeClient,
  renew,
  SESSION_RULES,
  type SessionOptions,
  WAIT_RULES,
  Wait,
  type WaitOptions,
} from './client.ts';
import type { Registration } from './instance.ts';
import {
  type InstanceFilter,
  type Listing,
  type ListingReader,
  listedRange,
  readListing,
} from './listing.ts';
import { isIpAddress, Label, RegistrationSchema } from './schemas.ts';
import { parseServiceKey, SERVICES_PREFIX, serviceKey } from './service-records.ts';
import { validate } from './validation.ts';

const FILTER_RULES: Rules<InstanceFilter> = { tags: is.strings, all: is.boolean };

/** Registers the instances of services, and finds the healthy ones. */
export class ServiceRegistry {
  readonly #client: RecipeClient;
  readonly #read: ListingReader;

  /** @param read replaced by a member, whose HTTP callers share their reads */
  constructor(client: RecipeClient, read: ListingReader = readListing) {
    this.#client = client;
    this.#read = read;
  }

  /**
   * Adds an instance, or replaces the one with the same name and id.
   * @throws ClientError INVALID_ARGUMENT, also if no TTL, session or check could ever detect its death
   */
  async register(
    registration: Registration,
    options: SessionOptions = {},
  ): Promise<{ name: string; id: string }> {
    const client = this.#client;
    const { session } = checkOptions(options, SESSION_RULES);
    const fields = validate(RegistrationSchema, registration);
    const { name, address, port, ttlSec, check } = fields;
    if ((ttlSec ?? session ?? check) === undefined)
      throw localError('INVALID_ARGUMENT', 'an instance needs a TTL, a session or a check');
    if (ttlSec !== undefined && session !== undefined)
      throw localError('INVALID_ARGUMENT', 'an instance cannot have both a TTL and a session');
    if (check !== undefined && client.keyPrefix?.length)
      throw localError('INVALID_ARGUMENT', 'the cluster runs no health checks within a namespace');
    const id = fields.id ?? defaultId(address.toLowerCase(), port);
    const lease = ttlSec === undefined ? (session?.leaseId ?? 0n) : (await client.lease.grant(ttlSec)).id;
    try {
      await client.kv.put(instanceKey(name, id), JSON.stringify(fields), { lease });
    } catch (error) {
      // If the put did happen, a revocation would delete the instance that it has replaced, too.
      if (ttlSec !== undefined && error instanceof ClientError && isRefusal(error))
        await discard(client, lease);
      throw error;
    }
    return { name, id };
  }

  /** Restarts the instance's TTL. @returns false if the instance is gone and has to register again */
  async heartbeat(name: string, id: string): Promise<boolean> {
    const kv = await this.#client.kv.get(instanceKey(name, id));
    return kv !== null && (kv.lease === 0n || renew(this.#client, kv.lease));
  }

  /** @returns false if there was no such instance */
  async deregister(name: string, id: string): Promise<boolean> {
    return (await this.#client.kv.delete(instanceKey(name, id))).deleted > 0;
  }

  /** The names of all services that have an instance, healthy or not. */
  async names(): Promise<string[]> {
    const names = new Set<string>();
    for await (const kv of this.#client.kv.scan(prefix(SERVICES_PREFIX), { keysOnly: true })) {
      const key = parseServiceKey(kv.name);
      if (key?.kind === 'instances') names.add(key.name);
    }
    return [...names].sort();
  }

  /** The passing instances of a service, ordered by id. The read is linearizable. */
  async list(name: string, filter: InstanceFilter = {}): Promise<Listing> {
    return (await this.#read(this.#client.kv, name, checkOptions(filter, FILTER_RULES))).listing;
  }

  /** Like `list`, but waits until the list differs from `version` or the time runs out. */
  async poll(name: string, version: string, options: InstanceFilter & WaitOptions = {}): Promise<Listing> {
    checkOptions(options, { ...FILTER_RULES, ...WAIT_RULES });
    const wait = new Wait(this.#client, options);
    const range = listedRange(name);
    // A function of its own, because a suspended one keeps its variables, and thousands may wait.
    const readNews = async () => {
      const { listing, count } = await wait.read(() => this.#read(this.#client.kv, name, options));
      const isNews = listing.version !== version || wait.isOver;
      return { news: isNews ? listing : null, count, revision: listing.revision };
    };
    for (;;) {
      const { news, count, revision } = await readNews();
      if (news !== null) return news;
      await this.#whileUnchanged(range, count, revision, wait);
    }
  }

  /** Every waiter rechecks every few seconds, so that must not fetch and parse all the records. */
  async #whileUnchanged(range: KeyRange, count: number, since: number, wait: Wait): Promise<void> {
    for (let revision = since; ;) {
      await wait.forChange(range, revision);
      if (wait.isOver) return;
      // The comparison notices a put, and the count a delete.
      const { responses, header } = await wait.read(() =>
        this.#client.kv
          .txn()
          .if(compare.modRevision(range, '<', revision + 1))
          .do(op.get(range, { countOnly: true }))
          .commit(),
      );
      if (responses[0]?.kind !== 'range' || responses[0].count !== count) return;
      // After a restore from a backup, an older revision does not show that a record is the same.
      if (header.revision < revision) return;
      revision = header.revision;
    }
  }

  /**
   * Yields the list now and after each change. A slow consumer skips to the latest one.
   * It outlasts an outage, during which it yields nothing.
   */
  async *watch(
    name: string,
    options: InstanceFilter & AbortOptions = {},
  ): AsyncGenerator<Listing, never, void> {
    checkOptions(options, { ...FILTER_RULES, ...ABORT_RULES });
    for (let version = ''; ;) {
      const listing = await this.poll(name, version, options);
      version = listing.version;
      yield listing;
    }
  }
}

function defaultId(address: string, port: number): string {
  if (isIpAddress(address)) return `ip-${address.replace(/[.:]/g, '-')}-${port}`;
  // A host name may be too long for a label, and `a.b` must not replace `a-b`.
  return `host-${sha256(new TextEncoder().encode(address)).subarray(0, 8).toHex()}-${port}`;
}

function instanceKey(name: string, id: string): string {
  return serviceKey(validate(Label, name), 'instances', validate(Label, id));
}
