/**
 * The one function that decides whether a caller may do something.
 *
 * It depends on replicated state alone. The interceptor asks it before a request runs and again before a read
 * is answered; the applier asks it at the place that a write has in the log.
 */
import type { Store } from '@quorate/mvcc';
import { type Access, type Caller, NO_PASSWORD_ID, type Requirement, read } from '../operation/access.ts';
import type { AllLeasesCheck } from './all-leases-check.ts';
import type { AuthStore, Grants } from './auth-store.ts';
import type { KeyRanges } from './key-ranges.ts';
import { scanLease } from './lease-scan.ts';
import { isRegistryAccess, REGISTRY_CALLER } from './registry-caller.ts';

export type Denial =
  'USER_EMPTY' | 'USER_NOT_FOUND' | 'INVALID_AUTH_TOKEN' | 'AUTH_OLD_REVISION' | 'PERMISSION_DENIED';

export interface AuthorizationState {
  readonly auth: AuthStore;
  readonly store: Pick<Store, 'leaseKeys'>;
  /** The applier has none, since no write needs it. */
  readonly allLeases?: AllLeasesCheck;
}

const ALL_KEYS = read(Uint8Array.of(0), Uint8Array.of(0));

/**
 * Costs one binary search for each range, and a `scanLease` for each lease that `access` names.
 * @param caller null for a request without credentials
 * @returns why the caller may not, or null
 */
export function authorize(state: AuthorizationState, caller: Caller | null, access: Access): Denial | null {
  if (!state.auth.isEnabled) return null;
  if (caller === null) return 'USER_EMPTY';
  if (caller.user === REGISTRY_CALLER.user) return isRegistryAccess(access) ? null : 'PERMISSION_DENIED';
  const grants = state.auth.grantsOf(caller.user);
  if (caller.passwordId !== NO_PASSWORD_ID && caller.passwordId !== grants.user?.passwordId)
    return 'INVALID_AUTH_TOKEN';
  if (grants.isRoot) return null;
  for (const requirement of access) {
    if (meets(state, grants, requirement)) continue;
    return grants.user === null && 'name' in requirement ? 'USER_NOT_FOUND' : 'PERMISSION_DENIED';
  }
  return null;
}

function meets(state: AuthorizationState, grants: Grants, requirement: Requirement): boolean {
  switch (requirement.kind) {
    case 'read':
      return grants.readable.covers(requirement);
    case 'write':
      return grants.writable.covers(requirement);
    case 'read-lease':
      return coversLease(state, grants.readable, requirement.id);
    case 'write-lease':
      return coversLease(state, grants.writable, requirement.id);
    case 'read-all-leases':
      return readsEverything(grants) || (state.allLeases?.covers(grants.readable) ?? false);
    case 'be-user':
      return grants.user?.name === requirement.name;
    case 'have-role':
      return grants.user?.roles.includes(requirement.name) ?? false;
  }
}

export function readsEverything({ isRoot, readable }: Grants): boolean {
  return isRoot || readable.covers(ALL_KEYS);
}

function coversLease({ store }: AuthorizationState, ranges: KeyRanges, id: bigint): boolean {
  return ranges.covers(ALL_KEYS) || scanLease(store, ranges, id);
}
