/** Reads the instances of one service. */
import { sha256 } from '@noble/hashes/sha2.js';
import { between, type KeyRange } from '../base/range.ts';
import type { RangeResult } from '../base/response.ts';
import type { Kv } from '../kv/kv.ts';
import type { RangeOptions } from '../kv/request.ts';
import type { Instance } from './instance.ts';
import { Label } from './schemas.ts';
import { parseServiceKey, serviceKey, toInstance } from './service-records.ts';
import { validate } from './validation.ts';

export interface InstanceFilter {
  /** Only instances that have all of these tags. */
  readonly tags?: readonly string[];
  /** Include failing and pending instances. */
  readonly all?: boolean;
}

export interface Listing {
  /** An opaque digest of `instances`, equal on all members. */
  readonly version: string;
  /** The store's revision when the list was read. */
  readonly revision: number;
  readonly instances: readonly Instance[];
}

export interface ListingRead {
  readonly listing: Listing;
  /** Of all records in `listedRange`. */
  readonly count: number;
}

/** Must be linearizable. */
export type ListingReader = (kv: Kv, name: string, filter: InstanceFilter) => Promise<ListingRead>;

export async function readListing(
  kv: Kv,
  name: string,
  filter: InstanceFilter,
  options?: RangeOptions,
): Promise<ListingRead> {
  const records = await kv.range(listedRange(name), options);
  return { listing: toListing(name, records, filter), count: records.count };
}

/** `health/` and `instances/`, which are adjacent. */
export function listedRange(name: string): KeyRange {
  return between(serviceKey(validate(Label, name), 'health', ''), serviceKey(name, 'instances', '~'));
}

function toListing(
  name: string,
  { kvs, header }: RangeResult,
  { tags = [], all = false }: InstanceFilter,
): Listing {
  const records = new Map(kvs.map((kv) => [kv.name, kv]));
  const instances = kvs
    .flatMap((kv) => {
      const key = parseServiceKey(kv.name);
      if (key?.kind !== 'instances') return [];
      return toInstance(name, key.id, kv, records.get(serviceKey(name, 'health', key.id))) ?? [];
    })
    .filter((each) => (all || each.status === 'passing') && tags.every((tag) => each.tags.includes(tag)));
  // Browsers lack node:crypto, and Web Crypto works on other threads, which the simulator cannot drive.
  const version = sha256(new TextEncoder().encode(JSON.stringify(instances)))
    .subarray(0, 12)
    .toHex();
  return { version, revision: header.revision, instances };
}
