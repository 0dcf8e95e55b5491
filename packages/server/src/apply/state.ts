/** The parts of the state that log entries change. */

import type { Store } from '@quorate/mvcc';
import type { AuthStore } from '../auth/auth-store.ts';
import type { CertificateRegister } from '../certificates/register.ts';
import type { Failpoint } from '../failures/failpoints.ts';
import type { KeyLeases } from '../lease/key-leases.ts';
import type { LeaseState } from '../lease/lessor.ts';
import type { Quotas } from '../limits/quotas.ts';
import type { UserLimits } from '../limits/user-limits.ts';
import type { Members } from '../membership/members.ts';
import type { Alarms } from './alarms.ts';
import type { Move } from './move.ts';
import type { StateHash } from './state-hash.ts';
import type { StoredSettings } from './stored-settings.ts';

export interface ReplicatedState {
  readonly store: Store;
  readonly leases: LeaseState;
  readonly auth: AuthStore;
  readonly alarms: Alarms;
  readonly members: Members;
  /** Running hash of every entry's effects. Absent if nothing compares it. */
  readonly stateHash?: StateHash;
}

/** What a definition's `apply` may use. The applier makes the parts that it is not given. */
export interface OperationState extends ReplicatedState {
  readonly certificates: CertificateRegister;
  readonly quotas: Quotas;
  readonly userLimits: UserLimits;
  readonly settings: StoredSettings;
  readonly move: Move;
  readonly keyLeases: KeyLeases;
  readonly failpoint: Failpoint;
}
