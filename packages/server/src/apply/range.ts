/**
 * Range semantics, shared by reads and txns: `rangeOptions` says what to read from the store, and
 * `shapeRange` sorts and limits the result.
 *
 * The store filters, and picks the first few records of any order. It reads one extra
 * record to determine `more` (sem-025, sem-027). A sort target without an order sorts
 * ascending, before the limit is applied; etcd differs (`docs/compatibility.md`).
 */
import {
  inBatches,
  type KeyRange,
  type KeyRecord,
  type PageOptions,
  type RangeOptions,
  type RangeResult,
  type Rank,
  runToEnd,
  type Steps,
  sortInSteps,
} from '@quorate/mvcc';
import {
  EMPTY_BYTES,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
  WireWriter,
} from '@quorate/proto';
import type { RangeOperation } from './kv-types.ts';
import type { RangeOutcome } from './results.ts';

/** A page is sent as it is. Other records, and those of some txns, are copied into the response. */
export const COPIES_OF_RECORDS = 2;

/** An empty `rangeEnd` selects the single key; one zero byte means no upper bound (sem-020, sem-021). */
export function keyRange(key: Uint8Array, rangeEnd: Uint8Array): KeyRange {
  return { key, end: rangeEnd.length === 0 ? null : rangeEnd };
}

/** A key as a string of one character per byte, which sorts like the key and can index a Map. */
export function keyText(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1');
}

/** How the store tells a reader that its result is getting large. */
export type Growth = Pick<PageOptions, 'onLarge' | 'defersOnLarge'>;

export function rangeOptions(request: RangeOperation, maxBytes?: number, growth?: Growth): RangeOptions {
  const sorts = !request.countOnly && isSorted(request);
  const rankBy = sorts ? limitRankOf(request) : undefined;
  const limit = request.limit <= 0 ? 0 : request.limit + 1;
  const { key, end } = keyRange(request.key, request.rangeEnd);
  return {
    key,
    end,
    revision: request.revision,
    limit,
    filter: !request.countOnly && isFiltered(request) ? passesFilters.bind(null, request) : undefined,
    rankBy,
    maxBytes,
    onLarge: growth?.onLarge,
    defersOnLarge: growth?.defersOnLarge,
    countOnly: request.countOnly,
    // Values that decide the order must be read, and are dropped afterwards.
    keysOnly: request.keysOnly && request.sortTarget !== SortTarget.VALUE,
  };
}

/** Whether the response is all records in key order, which the store can return already encoded. */
export function isPage(request: RangeOperation): boolean {
  return request.rangeEnd.length > 0 && !request.countOnly && !isSorted(request) && !isFiltered(request);
}

export function rangePageOptions(request: RangeOperation, maxBytes?: number, growth?: Growth): PageOptions {
  const { key, end } = keyRange(request.key, request.rangeEnd);
  const { revision, limit, keysOnly } = request;
  return {
    key,
    end,
    revision,
    limit,
    keysOnly,
    maxBytes,
    onLarge: growth?.onLarge,
    defersOnLarge: growth?.defersOnLarge,
  };
}

/** Sorts and limits what the store returned. */
export function* shapeRangeInSteps(request: RangeOperation, result: RangeResult): Steps<RangeOutcome> {
  let { records } = result;
  if (isSorted(request)) records = yield* sortRecords(request, records);
  const more = request.limit > 0 && records.length > request.limit;
  if (more) records = records.slice(0, request.limit);
  if (request.keysOnly && request.sortTarget === SortTarget.VALUE)
    records = yield* inBatches(records, (batch) => batch.map(withoutValue));
  return { kind: 'range', records, count: result.count, more, revision: result.revision };
}

export function shapeRange(request: RangeOperation, result: RangeResult): RangeOutcome {
  const { records, count, revision } = result;
  // A plain get has nothing to shape and is too frequent to pay for a generator.
  if (records.length <= 1 && !request.keysOnly) {
    return { kind: 'range', records, count, more: false, revision };
  }
  return runToEnd(shapeRangeInSteps(request, result));
}

function withoutValue(record: KeyRecord): KeyRecord {
  if (record.value.length === 0) return record;
  const { key, createRevision, modRevision, sub, version, lease, tombstone } = record;
  // Five fields, each with a tag and a varint of at most ten bytes.
  const writer = new WireWriter(key.length + 55);
  writer.delimited(0x0a, key);
  writer.numberField(0x10, createRevision);
  writer.numberField(0x18, modRevision);
  writer.numberField(0x20, version);
  writer.bigintField(0x30, lease);
  const encoded = writer.buffer.subarray(0, writer.position);
  return { key, createRevision, modRevision, sub, version, lease, tombstone, value: EMPTY_BYTES, encoded };
}

export function isFiltered(request: RangeOperation): boolean {
  return (
    request.minModRevision !== 0 ||
    request.maxModRevision !== 0 ||
    request.minCreateRevision !== 0 ||
    request.maxCreateRevision !== 0
  );
}

/** Inclusive bounds; zero means no bound, negative ones are taken as given (sem-031). */
export function passesFilters(request: RangeOperation, record: KeyRecord): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  if (minModRevision !== 0 && record.modRevision < minModRevision) return false;
  if (maxModRevision !== 0 && record.modRevision > maxModRevision) return false;
  if (minCreateRevision !== 0 && record.createRevision < minCreateRevision) return false;
  if (maxCreateRevision !== 0 && record.createRevision > maxCreateRevision) return false;
  return true;
}

/** Whether the order is another than that of the keys. */
export function isSorted({ sortTarget, sortOrder }: RangeOperation): boolean {
  if (sortTarget === SortTarget.KEY) return sortOrder === SortOrder.DESCEND;
  return sortTarget === SortTarget.VALUE || sortTarget in ranks;
}

/** Takes them in key order, in which ties stay even when descending (sem-026). */
function* sortRecords(request: RangeOperation, records: readonly KeyRecord[]): Steps<KeyRecord[]> {
  if (request.sortTarget === SortTarget.KEY) return records.toReversed();
  const rank = rankOf(request);
  if (typeof rank === 'function') return yield* sortInSteps(records, (a, b) => rank(a, 0) - rank(b, 0));
  const sign = request.sortOrder === SortOrder.DESCEND ? -1 : 1;
  // A record decodes its value anew each time.
  const rows = yield* inBatches(records, (batch) => batch.map((record) => ({ record, value: record.value })));
  const sorted = yield* sortInSteps(rows, (a, b) => sign * Buffer.compare(a.value, b.value));
  return sorted.map(({ record }) => record);
}

/** The store finds the last keys without visiting the others. */
function limitRankOf(request: RangeOperation): RangeOptions['rankBy'] {
  return request.sortTarget === SortTarget.KEY ? 'highest-key' : rankOf(request);
}

function rankOf({ sortTarget, sortOrder }: RangeOperation): RangeOptions['rankBy'] {
  if (sortTarget === SortTarget.VALUE)
    return sortOrder === SortOrder.DESCEND ? 'highest-value' : 'lowest-value';
  const rank = ranks[sortTarget];
  return rank && sortOrder === SortOrder.DESCEND ? (record, position) => -rank(record, position) : rank;
}

const ranks: Readonly<Record<number, Rank>> = {
  [SortTarget.KEY]: (_, position) => position + 1,
  [SortTarget.VERSION]: (record) => record.version,
  [SortTarget.CREATE]: (record) => record.createRevision,
  [SortTarget.MOD]: (record) => record.modRevision,
};
