import { expect, test } from 'vitest';
import { EncodedRange } from './encoded-range.ts';
import { RangeCache } from './range-cache.ts';

const bytes = (text: string): Buffer => Buffer.from(text, 'latin1');

/** An encoded range of one record with so many bytes of value. */
function encodedOf(key: string, valueBytes = 0): EncodedRange {
  const field = (tag: number, value: Uint8Array): Buffer => {
    const length: number[] = [];
    let rest = value.length;
    for (; rest >= 128; rest >>>= 7) length.push((rest & 127) | 128);
    return Buffer.concat([Buffer.from([tag, ...length, rest]), value]);
  };
  const keyValue = Buffer.concat([field(0x0a, bytes(key)), field(0x2a, Buffer.alloc(valueBytes))]);
  const record = field(0x12, keyValue);
  return new EncodedRange(record, Uint32Array.from([0, record.length]));
}

function read(rangeCache: RangeCache, key: string, times: number): boolean {
  let due = false;
  for (let i = 0; i < times; i++) due = rangeCache.recordRead(rangeCache.span(rangeCache.find(bytes(key))));
  return due;
}

function cacheable(rangeCache: RangeCache, low: string, high: string): void {
  rangeCache.split(rangeCache.find(bytes(low)), bytes(low), bytes(high));
  rangeCache.span(rangeCache.find(bytes(low))).keys = rangeCache.maxKeys;
}

function boundaries(rangeCache: RangeCache): string[] {
  return Array.from({ length: rangeCache.spanCount }, (_, i) =>
    Buffer.from(rangeCache.from(i)).toString('latin1'),
  );
}

test('a span is cut out of what lies around it, within its bounds', () => {
  const rangeCache = new RangeCache(1 << 20, 256, 5);
  cacheable(rangeCache, 'm', 'p');
  expect(boundaries(rangeCache)).toEqual(['', 'm', 'p']);
  // Bounds that overlap the neighbouring ranges are clamped.
  rangeCache.split(rangeCache.find(bytes('c')), bytes(''), bytes('z'));
  rangeCache.split(rangeCache.find(bytes('x')), bytes('p'), null);
  expect(boundaries(rangeCache)).toEqual(['', 'm', 'p']);
  expect([0, 1, 2].map((i) => rangeCache.span(i).cacheable)).toEqual([true, true, true]);
  expect(['', 'lz', 'm', 'oz', 'p', 'zz'].map((key) => rangeCache.find(bytes(key)))).toEqual([
    0, 0, 1, 1, 2, 2,
  ]);
});

test('the third read since the last change makes an encoded range due, and only of what was cut out', () => {
  const rangeCache = new RangeCache(1 << 20, 256, 5);
  expect(read(rangeCache, 'n', 5)).toBe(false);
  cacheable(rangeCache, 'm', 'p');
  rangeCache.changed(bytes('n'), 6);
  expect(read(rangeCache, 'n', 2)).toBe(false);
  rangeCache.changed(bytes('o'), 7);
  expect(read(rangeCache, 'n', 2)).toBe(false);
  expect(read(rangeCache, 'n', 1)).toBe(true);
});

test('a change drops the encoded range of its span and of no other', () => {
  const rangeCache = new RangeCache(1 << 20, 256, 5);
  cacheable(rangeCache, 'a', 'm');
  cacheable(rangeCache, 'm', 'p');
  rangeCache.store(rangeCache.find(bytes('a')), encodedOf('a'), null, 5);
  rangeCache.store(rangeCache.find(bytes('n')), encodedOf('n'), null, 5);
  rangeCache.changed(bytes('b'), 6);
  expect(rangeCache.span(rangeCache.find(bytes('a')))).toMatchObject({
    encoded: null,
    changedAt: 6,
    reads: 0,
  });
  expect(rangeCache.span(rangeCache.find(bytes('n')))).toMatchObject({ changedAt: 5 });
  expect(rangeCache.span(rangeCache.find(bytes('n'))).encoded).not.toBeNull();
  expect([rangeCache.count, rangeCache.bytes]).toEqual([1, encodedOf('n').size]);
});

test('an unchanged range is known to be so from the last change on', () => {
  const rangeCache = new RangeCache(1 << 20, 256, 5);
  cacheable(rangeCache, 'm', 'p');
  rangeCache.changed(bytes('n'), 9);
  expect(rangeCache.unchangedSince(5, bytes('a'), bytes('m'))).toBe(true);
  expect(rangeCache.unchangedSince(4, bytes('a'), bytes('m'))).toBe(false);
  expect(rangeCache.unchangedSince(8, bytes('a'), bytes('m\0'))).toBe(false);
  expect(rangeCache.unchangedSince(9, bytes('a'), null)).toBe(true);
  expect(rangeCache.unchangedSince(8, bytes('p'), null)).toBe(true);
});

test('the encoded range used longest ago goes first, for one that is read over twice as often', () => {
  const size = encodedOf('a', 1000).size;
  const rangeCache = new RangeCache(2 * size, 256, 5);
  for (const key of ['a', 'b', 'c']) cacheable(rangeCache, key, `${key}z`);
  for (const key of ['a', 'b']) {
    expect(read(rangeCache, key, 3)).toBe(true);
    rangeCache.store(rangeCache.find(bytes(key)), encodedOf(key, 1000), null, 5);
  }
  // "a" was used longest ago, and half as often as "c" is read now.
  expect(read(rangeCache, 'c', 6)).toBe(false);
  expect(read(rangeCache, 'c', 1)).toBe(true);
  rangeCache.store(rangeCache.find(bytes('c')), encodedOf('c', 1000), null, 5);
  expect(['a', 'b', 'c'].map((key) => rangeCache.span(rangeCache.find(bytes(key))).encoded !== null)).toEqual(
    [false, true, true],
  );
  expect(rangeCache.bytes).toBe(2 * size);
});

test.each([
  { reread: ['a'], kept: ['a', 'c'] },
  { reread: ['a', 'b'], kept: ['b', 'c'] },
])('a new encoded range leaves $kept if $reread were read again', ({ reread, kept }) => {
  const rangeCache = new RangeCache(2 * encodedOf('a').size, 256, 5);
  const store = (key: string) => rangeCache.store(rangeCache.find(bytes(key)), encodedOf(key), null, 5);
  const keys = ['a', 'b', 'c'];
  for (const key of keys) cacheable(rangeCache, key, `${key}z`);
  store('a');
  store('b');
  for (const key of reread) read(rangeCache, key, 1);
  store('c');
  expect(keys.filter((key) => rangeCache.span(rangeCache.find(bytes(key))).encoded !== null)).toEqual(kept);
});

test('what nobody reads any more loses its place after a while', () => {
  const size = encodedOf('a', 1000).size;
  const rangeCache = new RangeCache(size, 256, 5);
  for (const key of ['a', 'b']) cacheable(rangeCache, key, `${key}z`);
  read(rangeCache, 'a', 500);
  rangeCache.store(rangeCache.find(bytes('a')), encodedOf('a', 1000), null, 5);
  let reads = 1;
  while (!read(rangeCache, 'b', 1)) expect(++reads).toBeLessThan(200);
  expect(reads).toBeGreaterThan(10);
});

test('spans that are read in turn do not replace each other', () => {
  const rangeCache = new RangeCache(2 * encodedOf('a').size, 256, 5);
  const keys = [...'abcdefghijklmnopqrstuvwxyz'];
  const stored: string[] = [];
  for (const key of keys) cacheable(rangeCache, key, `${key}z`);
  for (let round = 0; round < 100; round++) {
    for (const key of keys) {
      if (!read(rangeCache, key, 1)) continue;
      rangeCache.store(rangeCache.find(bytes(key)), encodedOf(key), null, 5);
      stored.push(key);
    }
  }
  expect(stored).toEqual(['a', 'b']);
});

test('a read of one large record counts in full', () => {
  const rangeCache = new RangeCache(1 << 20, 256, 5);
  cacheable(rangeCache, 'a', 'b');
  rangeCache.recordLength(rangeCache.span(1), 1, 200_000);
  expect(read(rangeCache, 'a', 3)).toBe(true);
});

test('short reads take longer to replace an encoded range', () => {
  const readsToReplace = (keys: number): number => {
    const rangeCache = new RangeCache(encodedOf('a').size, 256, 5);
    for (const key of ['a', 'b']) cacheable(rangeCache, key, `${key}z`);
    read(rangeCache, 'a', 500);
    rangeCache.store(rangeCache.find(bytes('a')), encodedOf('a'), null, 5);
    rangeCache.recordLength(rangeCache.span(rangeCache.find(bytes('b'))), keys, 0);
    return Array.from({ length: 5_000 }).findIndex(() => read(rangeCache, 'b', 1));
  };
  expect(readsToReplace(1)).toBeGreaterThan(6 * readsToReplace(256));
});

test('an encoded range that is larger than all may be is not kept', () => {
  const rangeCache = new RangeCache(1000, 256, 5);
  cacheable(rangeCache, 'a', 'b');
  rangeCache.store(rangeCache.find(bytes('a')), encodedOf('a', 2000), null, 5);
  expect([rangeCache.count, rangeCache.bytes]).toEqual([0, 0]);
});

test('without room for encoded ranges nothing is ever due', () => {
  const rangeCache = new RangeCache(0, 256, 5);
  cacheable(rangeCache, 'a', 'b');
  expect(read(rangeCache, 'a', 10)).toBe(false);
});

test('the number of spans is bounded, and encoded ranges outlive that spans without one are joined', () => {
  const rangeCache = new RangeCache(1 << 20, 256, 5);
  const key = (i: number): string => `k${String(i).padStart(6, '0')}`;
  cacheable(rangeCache, 'a', 'b');
  rangeCache.store(rangeCache.find(bytes('a')), encodedOf('a'), null, 5);
  let max = 0;
  for (let i = 0; i < 20_000; i++) {
    cacheable(rangeCache, key(i), `${key(i)}~`);
    rangeCache.changed(bytes(key(i)), 6 + i);
    max = Math.max(max, rangeCache.spanCount);
  }
  expect(max).toBeLessThanOrEqual(1 << 14);
  expect(max).toBeGreaterThan((1 << 14) - 3);
  expect(rangeCache.span(rangeCache.find(bytes('a'))).encoded).not.toBeNull();
  // A merged range takes the latest change revision of its parts.
  expect(rangeCache.unchangedSince(6, bytes(key(0)), bytes(key(1)))).toBe(false);
  const found = boundaries(rangeCache);
  expect(found).toEqual(found.toSorted());
});

test('so are the bytes of their first keys', () => {
  const rangeCache = new RangeCache(1 << 20, 256, 5);
  const key = (i: number): string => `k${100 + i}`.padEnd(200_000);
  for (let i = 0; i < 100; i++) cacheable(rangeCache, key(i), `${key(i)}~`);
  expect(boundaries(rangeCache).join('').length).toBeLessThan(9 << 20);
});

test('if cached spans alone reach that bound, all are joined, and no entry is taken for the whole', () => {
  const rangeCache = new RangeCache(1 << 20, 256, 5);
  const key = (i: number): string => `k${100 + i}`.padEnd(200_000);
  let count = 0;
  do {
    rangeCache.store(count, encodedOf('a'), bytes(key(count)), 5);
    rangeCache.split(++count, bytes(''), null);
  } while (rangeCache.spanCount > 1 && count < 100);
  expect([rangeCache.spanCount, rangeCache.span(0).encoded, rangeCache.bytes]).toEqual([1, null, 0]);
});

test('spans that only writes still visit are merged, and keep their latest change', () => {
  const cache = new RangeCache(1_000, 8, 1);
  const key = (byte: number) => Uint8Array.of(byte);
  cache.split(0, key(1), key(2));
  expect(cache.spanCount).toBe(3);
  for (let write = 0; write < 1 << 14; write++) cache.changed(key(1), 5);
  expect(cache.spanCount).toBe(1);
  expect(cache.unchangedSince(4, key(1), key(2))).toBe(false);
});
