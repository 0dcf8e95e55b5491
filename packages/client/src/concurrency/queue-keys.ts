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

export class QueueKeys {
  /** Covers every key whose last part begins like a number. */
  readonly range: KeyRange;
  private readonly client: Keyspace;
  /** It shares no memory with the name, which the caller may reuse while it waits. */
  private readonly prefix: Uint8Array;

  constructor(client: Keyspace, name: Bytes) {
    this.client = client;
    this.prefix = concatBytes(toBytes(name), toBytes('/'));
    this.range = between(this.keyEndingIn('-'), this.keyEndingIn('g'));
  }

  keyOf(leaseId: bigint): Uint8Array {
    return this.keyEndingIn(leaseId.toString(16));
  }

  /** @param kv a key in `range` */
  includes(kv: KeyValue): boolean {
    return isContenderKey(toText(kv.key.subarray(this.prefix.length)), kv);
  }

  /** The oldest key, which is the holder's. */
  head(call: CallOptions): Promise<Found> {
    return this.first('ascend', 0, call);
  }

  /** The key directly ahead of the one that was created at `revision`. */
  before(revision: number, call: CallOptions): Promise<Found> {
    return this.first('descend', revision - 1, call);
  }

  private keyEndingIn(suffix: string): Uint8Array {
    return concatBytes(this.prefix, toBytes(suffix));
  }

  /** @param maxCreateRevision 0 for no limit */
  private async first(
    order: 'ascend' | 'descend',
    maxCreateRevision: number,
    call: CallOptions,
  ): Promise<Found> {
    const { client, range } = this;
    const sorted = { limit: 1, sortBy: 'create', order, maxCreateRevision, ...call } as const;
    const { kvs, header } = await client.kv.range(range, sorted);
    const { revision } = header;
    if (kvs[0] === undefined || this.includes(kvs[0])) return { kv: kvs[0] ?? null, revision };
    // Each sorted page would cost the server the whole range, so the pages go by key.
    const sign = order === 'ascend' ? 1 : -1;
    let best: KeyValue | null = null;
    try {
      for await (const kv of client.kv.scan(range, { pageSize: SCAN_PAGE_KEYS, revision, ...call })) {
        if (!this.includes(kv) || (maxCreateRevision > 0 && kv.createRevision > maxCreateRevision)) continue;
        if (best === null || sign * kv.createRevision < sign * best.createRevision) best = kv;
      }
    } catch (error) {
      if (!isHistoryLost(error)) throw error;
      return this.first(order, maxCreateRevision, call);
    }
    return { kv: best, revision };
  }
}
