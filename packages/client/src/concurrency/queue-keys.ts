/**
 * The keys of one lock or election: `name/LEASE`, ordered by create revision.
 *
 * The layout is that of etcd's client library, so holders of either kind wait for each other. Other keys
 * under the name are passed over.
 */

import { type Bytes, concatBytes, toBytes, toText } from '../base/bytes.ts';
import type { CallOptions } from '../base/options.ts';
import { between, type KeyRange } from '../base/range.ts';
import type { KeyValue } from '../base/response.ts';
import { isHistoryLost } from '../base/waiting.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { isContenderKey } from './contender-key.ts';

/** The values come too, since etcd 3.7 leaves out the leases if it is asked for keys only. */
const SCAN_PAGE_KEYS = 256;

/** A key of the queue, or null if there is none, and the revision at which that was read. */
export interface Found {
  readonly kv: KeyValue | null;
  readonly revision: number;
}

/** Some keys of the queue, and the revision at which they were read. */
export interface Listed {
  readonly kvs: readonly KeyValue[];
  readonly revision: number;
}

export class QueueKeys {
  /** Covers every key whose last part begins like a number. */
  readonly range: KeyRange;
  readonly client: Keyspace;
  /** It shares no memory with the name, which the caller may reuse while it waits. */
  readonly #prefix: Uint8Array;

  constructor(client: Keyspace, name: Bytes) {
    this.client = client;
    this.#prefix = concatBytes(toBytes(name), toBytes('/'));
    this.range = between(this.#keyEndingIn('-'), this.#keyEndingIn('g'));
  }

  keyOf(leaseId: bigint): Uint8Array {
    return this.#keyEndingIn(leaseId.toString(16));
  }

  /** @param kv a key in `range` */
  includes(kv: KeyValue): boolean {
    return isContenderKey(toText(kv.key.subarray(this.#prefix.length)), kv);
  }

  /** The oldest key, which is the holder's. */
  async head(call: CallOptions): Promise<Found> {
    const { kvs, revision } = await this.#first(1, 'ascend', 0, call);
    return { kv: kvs[0] ?? null, revision };
  }

  /** The newest `count` keys that were created up to `revision`, the newest first. */
  upTo(revision: number, count: number, call: CallOptions): Promise<Listed> {
    return this.#first(count, 'descend', revision, call);
  }

  #keyEndingIn(suffix: string): Uint8Array {
    return concatBytes(this.#prefix, toBytes(suffix));
  }

  /** @param maxCreateRevision 0 for no limit */
  async #first(
    limit: number,
    order: 'ascend' | 'descend',
    maxCreateRevision: number,
    call: CallOptions,
  ): Promise<Listed> {
    const { client, range } = this;
    const sorted = { limit, sortBy: 'create', order, maxCreateRevision, ...call } as const;
    const { kvs, header } = await client.kv.range(range, sorted);
    const { revision } = header;
    if (kvs.every((kv) => this.includes(kv))) return { kvs, revision };
    // Each sorted page would cost the server the whole range, so the pages go by key.
    const all: KeyValue[] = [];
    try {
      for await (const kv of client.kv.scan(range, { pageSize: SCAN_PAGE_KEYS, revision, ...call }))
        if (this.includes(kv) && (maxCreateRevision === 0 || kv.createRevision <= maxCreateRevision))
          all.push(kv);
    } catch (error) {
      if (!isHistoryLost(error)) throw error;
      return this.#first(limit, order, maxCreateRevision, call);
    }
    const sign = order === 'ascend' ? 1 : -1;
    all.sort((one, other) => sign * (one.createRevision - other.createRevision));
    return { kvs: all.slice(0, limit), revision };
  }
}
