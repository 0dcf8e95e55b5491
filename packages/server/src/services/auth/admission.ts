/**
 * The slow path of a check: what happens between a first denial and the final one.
 *
 * The member may be behind: the login or the grant that the client relies on was acknowledged by another
 * member a moment ago. So it catches up with its leader and decides again (sem-154). A JWT that is seen for
 * the first time has its signature checked here, too, and so are the keys of many leases.
 */

import { type CallContext, Status } from '@quorate/grpc-server';
import { services } from '@quorate/proto';
import type { Denial } from '../../auth/authorize.ts';
import { CALL_BYTES } from '../../config/memory.ts';
import { DomainError } from '../../errors.ts';
import { statusOfCode, type WireStatus } from '../error-map.ts';
import { checkCall } from '../guard.ts';
import type { Authenticator } from './authenticator.ts';
import type { Rule } from './policy.ts';

const WATCH = services['etcdserverpb.Watch'].Watch.path;
const LIST_LEASES = services['etcdserverpb.Lease'].LeaseLeases.path;

export class Admission {
  readonly authenticator: Authenticator;

  constructor(authenticator: Authenticator) {
    this.authenticator = authenticator;
  }

  /**
   * @param obstacle why the request cannot run yet, or null
   * @param done called once: with null when it is time for the final verdict
   */
  settle(
    call: CallContext,
    requestBytes: number,
    obstacle: () => Denial | 'unconfirmed' | null,
    done: (error: Error | null) => void,
  ): void {
    const { member } = this.authenticator;
    const refusal = checkCall(call, member);
    // The user is not known yet, so the connection is the owner.
    const held = member.memory.denied_calls.open(call.peer);
    if (refusal !== null || !held.tryResize(requestBytes + CALL_BYTES)) {
      done(new DomainError(refusal ?? 'TOO_MANY_REQUESTS'));
      return;
    }
    const finish = (error: Error | null): void => {
      held.release();
      done(member.ended ? new DomainError('SERVER_STOPPED') : error);
    };
    const onCaughtUp = (error: Error | null): void =>
      error === null ? this.#prepareVerdict(call, () => finish(null)) : finish(error);
    const catchUp = (): void => {
      const found = member.ended ? null : obstacle();
      // Clients answer the other denials by logging in again, so those need not wait for an election. A
      // denied watch just ends.
      const canWait =
        member.leader !== 0n ||
        call.path === WATCH ||
        found === 'unconfirmed' ||
        found === 'PERMISSION_DENIED';
      if (found !== null && canWait) member.confirmRead(call.deadlineMs, onCaughtUp);
      else finish(null);
    };
    const prepare = (): void => this.#prepareVerdict(call, catchUp);
    const verifying = this.authenticator.verifyToken(call);
    if (verifying === undefined) prepare();
    else verifying.then(prepare).catch((error: Error) => member.abort(error));
  }

  #prepareVerdict(call: CallContext, decide: () => void): void {
    if (call.path === LIST_LEASES) this.authenticator.scanAllLeases(call, decide);
    else decide();
  }
}

/** Locks and elections pass on the text of an error without its code (sem-200). */
const WITHOUT_CODES = /^\/v3(lock|election)pb\./;

/** @param request null if it was denied without being decoded */
export function statusOfDenial(
  denial: Denial,
  path: string,
  rule: Rule,
  request: Uint8Array | null,
): WireStatus {
  const { status, message } = statusOfCode((request && rule.validate?.(request)) ?? denial);
  return { status: WITHOUT_CODES.test(path) ? Status.UNKNOWN : status, message };
}
