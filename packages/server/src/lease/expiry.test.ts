import { SimEnv } from '@quorate/testing';
import { expect, test } from 'vitest';
import type { Env } from '../env.ts';
import { EXPIRY_LIMITS, Expiry } from './expiry.ts';
import { HASH_KEY_BYTES, LeaseTable } from './lease-table.ts';

/** A leader on which a revocation takes `commitMs`. Its leases have a TTL of one second. */
function setUp(commitMs: number, keysPerLease = 1) {
  const env = new SimEnv();
  const leases = new LeaseTable(env.randomBytes(HASH_KEY_BYTES));
  const expiry = new Expiry(
    env as unknown as Env,
    EXPIRY_LIMITS,
    leases,
    (lease, done) =>
      env.setTimer(commitMs, () => {
        leases.delete(lease);
        done();
      }),
    () => keysPerLease,
  );
  expiry.start([]);
  let id = 0n;
  const grant = (count: number): void => {
    for (let i = 0; i < count; i++)
      expiry.add(leases.add({ id: ++id, ttlSec: 1, remainingSec: 0, grantIndex: 1 }));
  };
  return { env, leases, grant };
}

test.each([1, 50])('expiry keeps up with 10,000 grants a second when a commit takes %d ms', (commitMs) => {
  const { env, leases, grant } = setUp(commitMs);
  for (let nowMs = 0; nowMs < 3_000; nowMs += commitMs) {
    grant(10 * commitMs);
    env.advance(commitMs);
  }
  expect(leases.size).toBeLessThan(12_000);
});

test('earlier grants do not speed a mass expiry up', () => {
  const { env, leases, grant } = setUp(1);
  grant(3_000);
  env.advance(1_100);
  expect(leases.size).toBeGreaterThan(2_000);
});

test('grants earn few revocations of leases with many keys', () => {
  const { env, leases, grant } = setUp(50, 100);
  grant(3_000);
  env.advance(1_010);
  grant(500);
  env.advance(100);
  expect(3_500 - leases.size).toBeLessThan(200);
});
