/** The real `PasswordHasher`: bcrypt on the threads of libuv's pool. */
import { createRequire } from 'node:module';
import { availableParallelism } from 'node:os';
import type { PasswordHasher } from '../auth/passwords.ts';

/** Go ignores what follows, such as the newline of a hash that was made in a shell. */
const HASH_BYTES = 60;

/** Loaded on first use: most members never see a password. */
const bcrypt = (): typeof import('@node-rs/bcrypt') => createRequire(import.meta.url)('@node-rs/bcrypt');

/** @param cost base-2 logarithm of the rounds of new hashes, 4 to 31 */
export function bcryptHasher(cost: number): PasswordHasher {
  return {
    // One core stays with the event loop, and half of the pool's four threads with the WAL and DNS.
    concurrency: availableParallelism() > 2 ? 2 : 1,
    hash: async (password) => Buffer.from(await bcrypt().hash(password, { cost, version: '2a' })),
    verify: (password, hash) => bcrypt().verify(password, hash.subarray(0, HASH_BYTES)),
  };
}
