/**
 * Keeps a write out of the log if it would not fit into memory. One revision is applied in one piece, so it
 * would end all members at once, and again at each restart. The same goes for one that would take for ever.
 *
 * This is an estimate from the local store, and no part of the state machine.
 */
import type { KeyRange, Store } from '@quorate/mvcc';
import type { TxnStep } from '../../apply/operations.ts';
import { keyRange } from '../../apply/range.ts';
import type { MemberLimits } from '../../config/member-config.ts';

/** Measured with short keys and a watcher: the head, its undo row, the tombstone and the event. */
const BYTES_PER_KEY = 500;
/** An estimate, of those in the memtables, their flushes and a watch's response. */
const KEY_COPIES = 8;
/** Of a value that `ignore_value` keeps: read from the store, in the memtable, in its flush, and in LMDB. */
const VALUE_COPIES = 4;

/** The compares of one txn may visit this many keys, which takes seconds, and the whole store a few times. */
const MAX_COMPARED_KEYS = 4_000_000;
const MAX_COMPARED_STORES = 4;
/** What a range counts by itself. That also bounds the time for counting their keys here. */
const KEYS_PER_RANGE = 250;

const ALL_KEYS: KeyRange = { key: Uint8Array.of(0), end: Uint8Array.of(0) };

type Sizes = Pick<Store, 'get' | 'rangeSync' | 'keyBytes' | 'keyBytesBound' | 'sizes'>;

/** What a small request can make large. */
interface Amplifiers {
  readonly deletedRanges: KeyRange[];
  readonly comparedRanges: KeyRange[];
  /** The keys of puts with `ignore_value`. */
  readonly rewrittenKeys: Uint8Array[];
}

export class WriteTooLargeError extends Error {
  override readonly name = 'WriteTooLargeError';
}

function tooMuchMemory(verb: 'delete' | 'put', bytes: number, maxBytes: number): WriteTooLargeError {
  return new WriteTooLargeError(
    `the ${verb} needs more memory than --memory-limit allows (${bytes} vs. ${maxBytes}): ${verb} fewer keys at a time`,
  );
}

/** @throws WriteTooLargeError, and what reading the store does */
export function checkWriteSize(store: Sizes, step: TxnStep, limits: MemberLimits): void {
  const { deletedRanges, comparedRanges, rewrittenKeys } = amplifiersOf(step, {
    deletedRanges: [],
    comparedRanges: [],
    rewrittenKeys: [],
  });
  if (comparedRanges.length > MAX_COMPARED_STORES) checkCompares(store, comparedRanges);
  if (deletedRanges.length > 0) checkDeletes(store, deletedRanges, limits);
  checkRewrites(store, rewrittenKeys, limits);
}

function countKeys(store: Sizes, range: KeyRange): number {
  return store.rangeSync({ ...range, revision: 0, limit: 0, countOnly: true }).count;
}

/** Nested txns can hold tens of thousands of compares, and nothing is applied until the last has run. */
function checkCompares(store: Sizes, ranges: KeyRange[]): void {
  const storeKeys = countKeys(store, ALL_KEYS);
  const maxKeys = MAX_COMPARED_KEYS + MAX_COMPARED_STORES * storeKeys;
  let keys = ranges.length * KEYS_PER_RANGE;
  if (keys + ranges.length * storeKeys <= maxKeys) return;
  for (const range of ranges) if (keys <= maxKeys) keys += countKeys(store, range);
  if (keys > maxKeys) throw new WriteTooLargeError(`the transaction compares more than ${maxKeys} keys`);
}

function checkDeletes(
  store: Sizes,
  ranges: KeyRange[],
  { maxCallBytes, maxRequestBytes }: MemberLimits,
): void {
  const { totalBytes } = store.sizes();
  // Only the keys' exact length needs a walk. None is longer than a request, nor are all larger than the
  // store.
  const mostBytes = (keys: number): number =>
    keys * BYTES_PER_KEY +
    KEY_COPIES * Math.min(keys * maxRequestBytes, totalBytes, store.keyBytesBound(keys));
  // A key is deleted only once. So if all of them would fit, one count does for any number of ranges.
  if (ranges.length > 1 && mostBytes(countKeys(store, ALL_KEYS)) <= maxCallBytes) return;
  const counts = ranges.map((range) => countKeys(store, range));
  if (counts.reduce((sum, keys) => sum + mostBytes(keys), 0) <= maxCallBytes) return;
  let bytes = counts.reduce((sum, keys) => sum + keys * BYTES_PER_KEY, 0);
  for (const range of ranges) if (bytes <= maxCallBytes) bytes += KEY_COPIES * store.keyBytes(range);
  if (bytes > maxCallBytes) throw tooMuchMemory('delete', bytes, maxCallBytes);
}

function checkRewrites(
  store: Sizes,
  keys: Uint8Array[],
  { maxCallBytes, maxRequestBytes }: MemberLimits,
): void {
  // One value came in one request, which any limit has room for.
  if (keys.length <= 1 || keys.length * VALUE_COPIES * maxRequestBytes <= maxCallBytes) return;
  let bytes = 0;
  for (const key of keys) {
    const record = store.get(key);
    bytes += VALUE_COPIES * (record?.encoded.length ?? 0);
    record?.release?.();
    if (bytes > maxCallBytes) throw tooMuchMemory('put', bytes, maxCallBytes);
  }
}

/** All branches count, and a key once for each step that names it. That also bounds the walk. */
function amplifiersOf(step: TxnStep, found: Amplifiers): Amplifiers {
  if (step.kind === 'txn') {
    for (const { key, rangeEnd } of step.compare)
      if (rangeEnd.length > 0) found.comparedRanges.push(keyRange(key, rangeEnd));
    for (const nested of step.success) amplifiersOf(nested, found);
    for (const nested of step.failure) amplifiersOf(nested, found);
  } else if (step.kind === 'delete-range' && step.rangeEnd.length > 0) {
    found.deletedRanges.push(keyRange(step.key, step.rangeEnd));
  } else if (step.kind === 'put' && step.ignoreValue) found.rewrittenKeys.push(step.key);
  return found;
}
