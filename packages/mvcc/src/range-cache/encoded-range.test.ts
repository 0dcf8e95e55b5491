import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { compareBytes } from '../bytes.ts';
import { keyValueBytes, writeKeyValue } from '../format/key-value.ts';
import { EncodedRange } from './encoded-range.ts';
import { PageBuilder } from './page-builder.ts';
import { PagePool } from './page-pool.ts';

const seed = Number(process.env.QUORATE_SEED ?? 20261121);

function encodedOf(keys: readonly Uint8Array[]): { encoded: EncodedRange; records: Buffer[] } {
  const page = new PageBuilder(new PagePool());
  const starts: number[] = [];
  for (const key of keys) {
    const value = new Uint8Array(key.length * 7);
    const record = new Uint8Array(keyValueBytes(key.length, 2, 3, 1, value.length, 0n));
    writeKeyValue(record, 0, key, 2, 3, 1, value, 0n);
    starts.push(page.bytes);
    page.record(record, 0, record.length);
  }
  starts.push(page.bytes);
  const bytes = Buffer.concat(page.finish());
  const records = keys.map((_, i) => bytes.subarray(starts[i]!, starts[i + 1]!));
  return { encoded: new EncodedRange(bytes, Uint32Array.from(starts)), records };
}

test(`a search in an encoded range finds what a look at each key would (seed ${seed})`, async () => {
  const prefix = fc.constantFrom('', 'a', 'a\0', '/registry/pods/');
  const rest = fc.uint8Array({ minLength: 1, maxLength: 6 }).map((bytes) => bytes.map((b) => b % 3));
  const key = fc.tuple(prefix, rest).map(([p, r]) => Buffer.concat([Buffer.from(p), r]));
  const keys = fc.uniqueArray(key, { maxLength: 20, selector: (k) => k.toString('hex') });
  const wanted = fc.oneof(key, prefix.map(Buffer.from), fc.uint8Array({ maxLength: 8 }));
  await fc.assert(
    fc.property(keys, fc.array(wanted, { minLength: 1, maxLength: 10 }), (unordered, asked) => {
      const ordered = unordered.toSorted(compareBytes);
      const { encoded, records } = encodedOf(ordered);
      expect(encoded.count).toBe(ordered.length);
      ordered.forEach((k, i) => {
        expect(compareBytes(encoded.key(i), k)).toBe(0);
        expect(encoded.lowerBound(k)).toBe(i);
      });
      for (const k of asked) {
        const at = ordered.filter((other) => compareBytes(other, k) < 0).length;
        expect(encoded.lowerBound(k)).toBe(at);
        expect(Buffer.concat(records.slice(at)).equals(encoded.slice(at, encoded.count))).toBe(true);
      }
    }),
    { seed, numRuns: 400 },
  );
});

test('a large slice is the same view each time, and no other slice is', () => {
  const { encoded, records } = encodedOf([1, 2, 3, 4].map((byte) => Buffer.alloc(10_000, byte)));
  expect(encoded.slice(1, 3)).toBe(encoded.slice(1, 3));
  for (const [first, end] of [
    [1, 4],
    [2, 4],
    [1, 3],
  ] as const)
    expect(Buffer.concat(records.slice(first, end)).equals(encoded.slice(first, end))).toBe(true);
});
