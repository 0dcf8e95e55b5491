/**
 * Says which keys under `NAME/` contend for a lock or an election. Clients and members must agree on it.
 */

/** The length of a lease id that a server has chosen, in hexadecimal. */
const CHOSEN_ID = /^[0-9a-f]{14,16}$/;

/**
 * A key contends if it is named after the lease that it is attached to. Other keys under the name
 * are data, or belong to a lock with a longer name.
 * @param suffix what follows `NAME/`
 */
export function isContenderKey(
  suffix: string,
  { lease, version }: { lease: bigint; version: number },
): boolean {
  if (lease === 0n) return false;
  // Go's client and the Lock service write the id in hexadecimal, and npm's `etcd3` in decimal.
  if (suffix === lease.toString(16) || suffix === lease.toString()) return true;
  if (suffix === BigInt.asUintN(64, lease).toString(16)) return true;
  // A leader that resumes with a new session, as Go's `ResumeElection` does, moves its key to that lease.
  return version > 1 && CHOSEN_ID.test(suffix);
}
