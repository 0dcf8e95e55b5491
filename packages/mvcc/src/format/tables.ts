/**
 * The tables of the database. A key's head is a summary of its newest record.
 *
 *   log         revision -> record (`log-record.ts`)
 *   meta        table name, 00, key -> value (`meta-row.ts`): the caller's other replicated state, such as
 *               leases
 *   state       the store's own bookkeeping (`state.ts`)
 *   runs        the index (`../lsm/`), which derives from `log` and is flushed less often
 *
 * The index has three trees:
 *
 *   live        live key -> head (`head-entry.ts`)
 *   deleted     key -> its last tombstone, unless `live` has the key. Apart, so that current reads skip it
 *   leased      lease (8 bytes), key -> nothing
 */

import { writeUint32 } from './revision.ts';

export const TABLE_NAMES = ['runs', 'log', 'meta', 'state'] as const;

export const LOG = 'log';
export const RUNS = 'runs';
export const META = 'meta';
export const STATE = 'state';

/** What the keys of a lease begin with in the tree `leased`. */
export function leasePrefix(lease: bigint): Uint8Array {
  const prefix = new Uint8Array(8);
  writeUint32(prefix, 0, Number(BigInt.asUintN(32, lease >> 32n)));
  writeUint32(prefix, 4, Number(BigInt.asUintN(32, lease)));
  return prefix;
}
