/**
 * What a request touches, as data: the input of `authorize.ts`.
 *
 * `../apply/access.ts` derives it for operations, and `../services/auth/policy.ts` for every method.
 */

/** As on the wire: an empty `rangeEnd` means the one key, a single zero byte means "from `key` on". */
export interface WireRange {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

/** Who makes a request. It travels with the log entry, so that every member reaches the same verdict. */
export interface Caller {
  readonly user: string;
  /** `User.passwordId` at the time of the login, or `NO_PASSWORD_ID`. */
  readonly passwordId: number;
}

/** Marks a caller who is known by a certificate, which a change of password does not revoke. */
export const NO_PASSWORD_ID = 0;

export type Requirement =
  | ({ readonly kind: 'read' | 'write' } & WireRange)
  /** Every key that is attached to the lease at the time of the check. */
  | { readonly kind: 'read-lease' | 'write-lease'; readonly id: bigint }
  | { readonly kind: 'read-all-leases' }
  | { readonly kind: 'be-user' | 'have-role'; readonly name: string };

/** The caller must be known, and meet all of these. The root role meets every requirement. */
export type Access = readonly Requirement[];

/** Name of the administrator, and of the role that makes one. */
export const ROOT = 'root';
export const ANY_USER: Access = [];
export const ROOT_ONLY: Access = [{ kind: 'have-role', name: ROOT }];

const SINGLE_KEY = new Uint8Array(0);

export function read(key: Uint8Array, rangeEnd: Uint8Array = SINGLE_KEY): Requirement & WireRange {
  return { kind: 'read', key, rangeEnd };
}

export function write(key: Uint8Array, rangeEnd: Uint8Array = SINGLE_KEY): Requirement {
  return { kind: 'write', key, rangeEnd };
}

export function withOwnKeys(requirement: Requirement): Requirement {
  if (!('key' in requirement)) return requirement;
  const { kind, key, rangeEnd } = requirement;
  return {
    kind,
    key: Buffer.from(key),
    rangeEnd: rangeEnd.length === 0 ? SINGLE_KEY : Buffer.from(rangeEnd),
  };
}

/** The key that a call is about: the first that it writes, or else the first that it reads. */
export function firstKey(access: Access): Uint8Array | null {
  const need = access.find(({ kind }) => kind === 'write') ?? access.find(({ kind }) => kind === 'read');
  return need !== undefined && 'key' in need ? need.key : null;
}
