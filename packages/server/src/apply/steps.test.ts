import type { KeyRecord, RangeResult } from '@quorate/mvcc';
import { runToEnd, sortInSteps } from '@quorate/mvcc';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { RangeOperation } from './operations.ts';
import { shapeRange, shapeRangeInSteps } from './range.ts';

describe('sortInSteps', () => {
  test('sorts as the built-in one does, ties included', async () => {
    await fc.assert(
      fc.property(fc.array(fc.integer({ min: 0, max: 50 }), { maxLength: 6_000, size: 'max' }), (numbers) => {
        const items = numbers.map((number, index) => ({ number, index }));
        const order = (a: { number: number }, b: { number: number }) => a.number - b.number;
        expect(runToEnd(sortInSteps(items, order))).toEqual(items.toSorted(order));
      }),
      { numRuns: 30 },
    );
  });
});

describe('the shortcut for single records changes no result', () => {
  // Any filter turns the shortcut off, so most are unset.
  const small = fc.oneof({ weight: 9, arbitrary: fc.constant(0) }, fc.integer({ min: -1, max: 9 }));
  const operation = fc.record({
    kind: fc.constant('range' as const),
    key: fc.constant(Uint8Array.of(1)),
    rangeEnd: fc.constant(Uint8Array.of(0)),
    limit: fc.integer({ min: -1, max: 30 }),
    revision: fc.constant(0),
    sortOrder: fc.integer({ min: 0, max: 2 }),
    sortTarget: fc.integer({ min: 0, max: 4 }),
    serializable: fc.boolean(),
    keysOnly: fc.boolean(),
    countOnly: fc.constant(false),
    minModRevision: small,
    maxModRevision: small,
    minCreateRevision: small,
    maxCreateRevision: small,
  });
  const record = fc
    .record({
      key: fc.uint8Array({ minLength: 1, maxLength: 3 }),
      createRevision: fc.integer({ min: 1, max: 8 }),
      modRevision: fc.integer({ min: 1, max: 8 }),
      version: fc.integer({ min: 1, max: 4 }),
      lease: fc.bigInt({ min: 0n, max: 2n }),
      value: fc.uint8Array({ maxLength: 2 }),
    })
    .map((fields): KeyRecord => ({ ...fields, sub: 0, tombstone: false, encoded: new Uint8Array(1) }));

  test('sem-025 sem-027 sem-030 sem-031 for every sort, filter and limit', async () => {
    await fc.assert(
      fc.property(operation, fc.array(record, { maxLength: 2 }), (request, unsorted) => {
        const records = unsorted.toSorted((a, b) => Buffer.compare(a.key, b.key));
        const result: RangeResult = { records, count: records.length, revision: 9 };
        expect(runToEnd(shapeRangeInSteps(request as RangeOperation, result))).toEqual(
          shapeRange(request as RangeOperation, result),
        );
      }),
    );
  });
});
