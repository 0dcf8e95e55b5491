/**
 * The interceptor's half for streams. It stands between transport and service in both directions: messages
 * reach the service in order once they are checked, and the stream ends when its caller loses the right to
 * it.
 *
 * A stream cannot send a new token, so it keeps the identity that it was first admitted with, also after the
 * token has expired. Permissions are always those of now, and a new password or a deleted user ends it.
 *
 * A user who is over its limits is slowed in both directions, except on a stream that renews leases.
 */

import { Status, type StreamCall, type StreamHandler, type StreamListener } from '@quorate/grpc-server';
import type { AuthObserver, Grants } from '../../auth/auth-store.ts';
import type { Denial } from '../../auth/authorize.ts';
import { DomainError } from '../../errors.ts';
import type { Allowance } from '../../limits/throttle.ts';
import { type Access, ANY_USER } from '../../operation/access.ts';
import type { ObservedCalls } from '../activity/observed-calls.ts';
import { resumableStatusOf, statusOfCode, statusOfError, type WireStatus } from '../error-map.ts';
import { lengthOf } from '../parts.ts';
import { writeParts } from '../streams.ts';
import { type Admission, statusOfDenial } from './admission.ts';
import { AuthorizedCall } from './authorized-call.ts';
import type { Rule } from './policy.ts';

/** UNAVAILABLE is the code on which clients log in again and resume their watches where they were. */
export const LOG_IN_AGAIN: WireStatus = {
  status: Status.UNAVAILABLE,
  message: 'etcdserver: the credentials of this stream are no longer valid',
};

export class AuthorizedStream
  extends AuthorizedCall<StreamCall>
  implements StreamCall, StreamListener, AuthObserver
{
  /** Set by a service that holds several permissions to read on one stream, to `check` each of them again. */
  onPermissionsReduced: (() => void) | null = null;
  readonly #admission: Admission;
  readonly #rule: Rule;
  readonly #calls: ObservedCalls;
  readonly #service: StreamListener;
  readonly #stopObserving: () => void;
  readonly #cancelListeners: ((reason: 'cancelled') => void)[] = [];
  /** What arrived behind a message that waits for its verdict; null is the half-close. */
  #held: (Uint8Array | null)[] | null = null;
  /** What the stream as a whole needs; null until a request has been admitted. */
  #standingAccess: Access | null = null;
  #checkedGrants: Grants | null = null;
  /** Whether the last write asked the service to wait although the transport had room. */
  #isHeldBack = false;
  /** Each gives up a wait for the caller's allowance. */
  #cancelReadWait: (() => void) | undefined;
  #cancelWriteWait: (() => void) | undefined;
  #isPausedByService = false;
  #isEnded = false;
  #isAborted = false;

  constructor(
    inner: StreamCall,
    admission: Admission,
    rule: Rule,
    handler: StreamHandler,
    calls: ObservedCalls,
  ) {
    super(inner, null);
    this.#calls = calls;
    this.#admission = admission;
    this.#rule = rule;
    this.#stopObserving = admission.authenticator.member.auth.observers.add(this);
    inner.onCancel(() => this.#release());
    this.#service = handler.open(this);
  }

  /** @returns why the caller may not have `access` now, or null */
  check(access: Access): Denial | null {
    const { authenticator } = this.#admission;
    if (this.caller !== null) return authenticator.authorize(this.caller, access);
    const verdict = authenticator.admit(this.inner, access);
    if (typeof verdict === 'string') return verdict;
    this.caller = verdict;
    return null;
  }

  onMessage(message: Uint8Array): void {
    if (this.#isEnded) return;
    const { member } = this.#admission.authenticator;
    if (this.#held !== null) this.#held.push(message);
    else if (member.ended) this.#abort(statusOfCode('SERVER_STOPPED'));
    else if (this.#standingAccess === null) this.#admit(message);
    // A stream of answers to one request takes no second one.
    else if (this.#rule.kind === 'read') return;
    else if (member.auth.isRestricted) this.#admit(message);
    else this.#pass(message);
  }

  onHalfClose(): void {
    if (this.#held !== null) this.#held.push(null);
    else if (!this.#isEnded) this.#service.onHalfClose();
  }

  onChange(): void {
    const { auth } = this.#admission.authenticator.member;
    if (!auth.isEnabled) this.#checkedGrants = null;
    if (!auth.isRestricted || this.#standingAccess === null) return;
    const denial = this.check(this.#standingAccess);
    if (denial !== null) {
      this.#abort(denial === 'PERMISSION_DENIED' ? statusOfCode(denial) : LOG_IN_AGAIN);
      return;
    }
    const grants = auth.isEnabled ? auth.grantsOf(this.caller!.user) : null;
    if (grants === null || mayReadLess(grants, this.#checkedGrants)) this.onPermissionsReduced?.();
    this.#checkedGrants = grants;
  }

  override get cancelled(): boolean {
    return this.#isAborted || this.inner.cancelled;
  }

  override onCancel(listener: (reason: 'cancelled' | 'deadline') => void): void {
    if (this.#isAborted) listener('cancelled');
    else {
      this.#cancelListeners.push(listener);
      this.inner.onCancel(listener);
    }
  }

  get queuedBytes(): number {
    return this.inner.queuedBytes;
  }

  write(message: Uint8Array): boolean {
    const allowance = this.#allowance();
    allowance?.spend(message.length);
    if (this.#calls.isObserved) this.#calls.onStreamResponse(this, message.length);
    return this.#mayGoOn(this.inner.write(message), allowance);
  }

  writeParts(parts: readonly Uint8Array[], onSent?: () => void): boolean {
    const allowance = this.#allowance();
    allowance?.spend(lengthOf(parts));
    if (this.#calls.isObserved) this.#calls.onStreamResponse(this, lengthOf(parts));
    return this.#mayGoOn(writeParts(this.inner, parts, onSent), allowance);
  }

  /** Whether the caller has had more bytes than its limit allows. The next `onDrain` waits for that too. */
  get isOverdrawn(): boolean {
    return this.#allowance()?.isOverdrawn === true;
  }

  #mayGoOn(hasRoom: boolean, allowance: Allowance | null): boolean {
    this.#isHeldBack = hasRoom && allowance?.isOverdrawn === true;
    return hasRoom && !this.#isHeldBack;
  }

  #allowance(): Allowance | null {
    const { throttle } = this.#admission.authenticator.member;
    return this.#rule.kind === 'messages' ? null : throttle.allowanceOf(this.caller);
  }

  onDrain(listener: () => void): void {
    const whenRepaid = (): void => {
      const allowance = this.#isEnded ? null : this.#allowance();
      if (allowance?.isOverdrawn) this.#cancelWriteWait = allowance.waitForStream(0, listener);
      else listener();
    };
    this.#cancelWriteWait?.();
    // The listener must not run within this call, however soon the bytes are repaid.
    if (this.#isHeldBack) this.#admission.authenticator.member.env.afterPoll(whenRepaid);
    else this.inner.onDrain(whenRepaid);
  }

  end(status?: Status, message?: string): void {
    if (this.#isAborted) return;
    this.#release();
    this.inner.end(status, message);
  }

  pause(): void {
    this.#isPausedByService = true;
    this.inner.pause();
  }

  resume(): void {
    this.#isPausedByService = false;
    if (this.#held === null) this.inner.resume();
  }

  #admit(message: Uint8Array): void {
    this.#admission.authenticator.touchToken(this.inner);
    let access: Access | null;
    try {
      access = this.#rule.access(message);
    } catch (error) {
      this.#abort(statusOfError(error as Error));
      return;
    }
    if (access === null) this.#pass(message);
    else if (this.check(access) === null && this.#allowance()?.tryTake(message.length) !== false)
      this.#deliver(message, access);
    else this.#holdUntilSettled(message, access);
  }

  #deliver(message: Uint8Array, access: Access): void {
    const { auth } = this.#admission.authenticator.member;
    // Nothing has been admitted under earlier grants.
    if (this.#standingAccess === null && auth.isEnabled && this.caller !== null)
      this.#checkedGrants = auth.grantsOf(this.caller.user);
    this.#standingAccess = this.#rule.kind === 'read' ? access : ANY_USER;
    this.#pass(message);
  }

  #pass(message: Uint8Array): void {
    if (this.#calls.isObserved) this.#calls.onStreamRequest(this, message, null);
    this.#service.onMessage(message);
  }

  #holdUntilSettled(message: Uint8Array, access: Access): void {
    const held: (Uint8Array | null)[] = [];
    this.#held = held;
    this.inner.pause();
    const decide = (error: Error | null): void => {
      if (this.#isEnded) return;
      const denial = error === null ? this.check(access) : null;
      if (denial !== null && this.#calls.isObserved)
        this.#calls.onStreamRequest(this, message, statusOfCode(denial));
      if (error instanceof DomainError && error.code === 'TOO_MANY_REQUESTS')
        this.#abort(resumableStatusOf(error));
      else if (error !== null) this.#abort(statusOfError(error));
      else if (denial === null) this.#deliver(message, access);
      else if (this.#rule.kind === 'watch') this.#service.onMessage(message);
      else this.#abort(statusOfDenial(denial, this.path, this.#rule, message));
      this.#held = null;
      for (const next of held) {
        if (next === null) this.onHalfClose();
        else this.onMessage(next);
      }
      if (this.#held === null && !this.#isPausedByService && !this.#isEnded) this.inner.resume();
    };
    const decideInTurn = (error: Error | null): void => {
      const allowance = error === null && !this.#isEnded ? this.#allowance() : null;
      if (allowance === null) decide(error);
      else this.#cancelReadWait = allowance.waitForStream(message.length, () => decide(this.#stopped()));
    };
    // In a turn of its own: resuming the transport from within its delivery would nest deliveries.
    this.#admission.authenticator.member.env.afterPoll(() =>
      this.#admission.settle(this.inner, message.length, () => this.check(access), decideInTurn),
    );
  }

  #stopped(): DomainError | null {
    return this.#admission.authenticator.member.ended ? new DomainError('SERVER_STOPPED') : null;
  }

  /** Ends the stream over the head of its service, to which it looks as if the client had cancelled. */
  #abort({ status, message }: WireStatus): void {
    this.end(status, message);
    this.#isAborted = true;
    for (const listener of this.#cancelListeners.splice(0)) listener('cancelled');
  }

  #release(): void {
    this.#isEnded = true;
    this.#stopObserving();
    this.#cancelReadWait?.();
    this.#cancelWriteWait?.();
  }
}

/** @param before null if unknown */
function mayReadLess(now: Grants, before: Grants | null): boolean {
  if (now === before || now.isRoot) return false;
  return before === null || before.isRoot || !now.readable.includes(before.readable);
}
