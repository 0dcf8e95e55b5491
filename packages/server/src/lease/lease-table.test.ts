import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { HASH_KEY_BYTES, Lease, LeaseTable } from './lease-table.ts';
import { spreadExpiries } from './spread.ts';

const record = (id: bigint, grantIndex = 1) => ({ id, ttlSec: 9e9, remainingSec: 7, grantIndex });
const COLLIDING = new Uint8Array(HASH_KEY_BYTES);
const SPREADING = COLLIDING.map((_, at) => Math.imul(at, 0x9e3779b1) >>> 24);

it.each([
  ['spread', SPREADING],
  ['collide', COLLIDING],
])('holds what a map holds while it reuses slots, if ids %s', async (_, hashKey) => {
  const anyId = fc.oneof(fc.bigInt(-20n, 20n), fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n));
  await fc.assert(
    fc.property(fc.array(anyId, { maxLength: 400, size: 'max' }), (ids) => {
      const table = new LeaseTable(hashKey);
      const model = new Map<bigint, number>();
      for (const [index, id] of ids.entries()) {
        if (model.delete(id)) table.delete(table.get(id)!);
        else {
          table.add(record(id, index));
          model.set(id, index);
        }
      }
      expect(table.size).toBe(model.size);
      expect(ids.map((id) => table.get(id)?.grantIndex)).toEqual(ids.map((id) => model.get(id)));
      expect([...table.values()].map(({ id }) => id).sort()).toEqual([...model.keys()].sort());
    }),
  );
});

it('leases and references to them last while the table grows', () => {
  const table = new LeaseTable(SPREADING);
  const indexes = Array.from({ length: 5_000 }, (_, index) => index);
  const leases = indexes.map((index) => table.add(record(BigInt(-index), index)));
  for (const lease of leases) lease.expiryMs = -lease.grantIndex;
  for (const lease of leases) if (lease.grantIndex % 3 === 0) table.delete(lease);
  const kept = indexes.filter((index) => index % 3 !== 0);
  expect(indexes.filter((index) => table.get(BigInt(-index))?.grantIndex === index)).toEqual(kept);
  expect([...table.values()].map(({ grantIndex }) => grantIndex)).toEqual(kept);
  expect([...table.idsByExpiry()]).toEqual(kept.map((index) => BigInt(-index)).reverse());
});

it('a reference to a deleted lease does not reach the next one with its id and slot', () => {
  const table = new LeaseTable(SPREADING);
  const old = table.add(record(1n));
  old.expiryMs = old.pendingCheckpoint = 5;
  table.delete(old);
  const next = table.add(record(1n));
  expect([next.slot, next.exists, old.exists]).toEqual([old.slot, true, false]);
  expect([next.ttlSec, next.remainingSec, next.expiryMs, next.pendingCheckpoint]).toEqual([
    9e9,
    7,
    Infinity,
    0,
  ]);
  expect(() => old.ttlSec).toThrow('a deleted lease is not used');
});

function tableOf(expiriesMs: readonly number[]): LeaseTable {
  const table = new LeaseTable(SPREADING);
  for (const [id, expiryMs] of expiriesMs.entries()) table.add(record(BigInt(id))).expiryMs = expiryMs;
  return table;
}

it('lists ids by expiry, and equal ones in the order of their slots', async () => {
  const anyTime = fc.oneof(fc.constantFrom(-1, -0, 0, 1, Infinity), fc.double({ noNaN: true }));
  await fc.assert(
    fc.property(fc.array(anyTime, { maxLength: 100, size: 'max' }), (times) => {
      const expected = [...times.keys()].sort((one, other) => times[one]! - times[other]! || 0);
      expect([...tableOf(times).idsByExpiry()]).toEqual(expected.map(BigInt));
    }),
  );
});

it('spreading reads each expiry once', () => {
  const table = tableOf([12_500, 10_000, 10_900, 10_000, 10_200, 10_000]);
  const leases = [...table.values()];
  const reads = vi.spyOn(Lease.prototype, 'expiryMs', 'get');
  spreadExpiries(table, [0, 1, 2, 3, 4, 5], 2);
  expect(reads).toHaveBeenCalledTimes(leases.length);
  reads.mockRestore();
  expect(leases.map(({ expiryMs }) => expiryMs)).toEqual([12_500, 10_000, 12_000, 10_000, 11_000, 11_000]);
});
