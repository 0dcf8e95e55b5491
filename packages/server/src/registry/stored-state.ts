/**
 * Reads what a pass of the reconciler needs. Whoever registers a service can store anything under its prefix,
 * so large values are neither kept nor allowed to fail the read.
 */
import {
  between,
  ClientError,
  KeyValue,
  parseRecord,
  parseServiceKey,
  prefix,
  SERVICES_PREFIX,
  serviceKey,
  toInstance,
} from '@quorate/client/internal';
import type { Instance, RecipeClient } from '@quorate/client/recipes';
import { ManagedRecord, SKYDNS_PREFIX } from './skydns.ts';

export const PREFIXES = [prefix(SERVICES_PREFIX), prefix(SKYDNS_PREFIX)];
const MAX_PAGE_KEYS = 128;
const PAGE_BYTES = 4 * 1024 * 1024;
/** Several times any key or value that the reconciler writes. */
const MAX_DERIVED_BYTES = 8 * 1024;
const NO_VALUE = new Uint8Array(0);

type Reader = Pick<RecipeClient['kv'], 'range'>;

export interface StoredState {
  readonly revision: number;
  readonly instances: readonly Instance[];
  /** By name. Only derived records have their values. */
  readonly records: ReadonlyMap<string, KeyValue>;
  /** The names of the derived records. */
  readonly derived: ReadonlySet<string>;
}

export async function readStoredState(kv: Reader): Promise<StoredState> {
  const { revision } = (await kv.range(SERVICES_PREFIX)).header;
  const instances: Instance[] = [];
  const records = new Map<string, KeyValue>();
  const derived = new Set<string>();
  for await (const record of scan(kv, revision)) {
    if (record.key.length > MAX_DERIVED_BYTES) continue;
    const { name } = record;
    const key = name.startsWith(SERVICES_PREFIX) ? parseServiceKey(name) : null;
    const isDerived = key === null ? isManagedDnsRecord(record) : key.kind !== 'instances';
    records.set(name, copyOf(record, isDerived && record.value.length <= MAX_DERIVED_BYTES));
    if (isDerived) derived.add(name);
    if (key?.kind !== 'instances') continue;
    // In key order, `health` has come before `instances`.
    const instance = toInstance(
      key.name,
      key.id,
      record,
      records.get(serviceKey(key.name, 'health', key.id)),
    );
    if (instance !== null) instances.push(instance);
  }
  return { revision, instances, records, derived };
}

function isManagedDnsRecord(record: KeyValue): boolean {
  return record.name.startsWith(SKYDNS_PREFIX) && parseRecord(ManagedRecord, record) !== null;
}

/** The original would keep its whole page alive. */
function copyOf({ key, value, modRevision }: KeyValue, withValue: boolean): KeyValue {
  return new KeyValue({
    key: Uint8Array.from(key),
    value: withValue ? Uint8Array.from(value) : NO_VALUE,
    modRevision: BigInt(modRevision),
    createRevision: 0n,
    version: 0n,
    lease: 0n,
  });
}

/** Sizes each page by the values of the last, and halves one that does not fit into the memory of a call. */
async function* scan(kv: Reader, revision: number): AsyncGenerator<KeyValue> {
  let limit = MAX_PAGE_KEYS / 8;
  for (let { key, end } of PREFIXES) {
    for (let hasMore = true; hasMore;) {
      try {
        const page = await kv.range(between(key, end), { revision, limit });
        yield* page.kvs;
        const largest = Math.max(1, ...page.kvs.map(({ value }) => value.length));
        limit = Math.min(2 * limit, MAX_PAGE_KEYS, Math.ceil(PAGE_BYTES / largest));
        hasMore = page.more;
        if (hasMore) key = Buffer.concat([page.kvs.at(-1)!.key, Uint8Array.of(0)]);
      } catch (error) {
        if (limit === 1 || !(error instanceof ClientError) || error.status !== 'RESOURCE_EXHAUSTED')
          throw error;
        limit = Math.ceil(limit / 2);
      }
    }
  }
}
