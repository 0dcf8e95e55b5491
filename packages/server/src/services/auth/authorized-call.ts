/** A call as its service sees it behind the interceptor: the transport's call, and who makes it. */
import type { CallContext, Metadata, ResponseFields } from '@quorate/grpc-server';
import type { ErrorCode } from '@quorate/proto';
import type { Owner } from '@quorate/runtime';
import type { Caller } from '../../operation/access.ts';

export class AuthorizedCall<Inner extends CallContext> implements CallContext {
  declare readonly inner: Inner;
  declare caller: Caller | null;
  /** The request went through the log, so the applier's verdict is the final one. */
  declare isProposed: boolean;

  constructor(inner: Inner, caller: Caller | null) {
    this.inner = inner;
    this.caller = caller;
    this.isProposed = false;
  }

  get user(): string | undefined {
    return this.caller?.user;
  }
  get path(): string {
    return this.inner.path;
  }
  get metadata(): Metadata {
    return this.inner.metadata;
  }
  get deadlineMs(): number {
    return this.inner.deadlineMs;
  }
  get peer(): string {
    return this.inner.peer;
  }
  get peerCommonName(): string {
    return this.inner.peerCommonName;
  }
  get cancelled(): boolean {
    return this.inner.cancelled;
  }
  onCancel(listener: (reason: 'cancelled' | 'deadline') => void): void {
    this.inner.onCancel(listener);
  }
  setHeaders(fields: ResponseFields): void {
    this.inner.setHeaders(fields);
  }
  setTrailers(fields: ResponseFields): void {
    this.inner.setTrailers(fields);
  }

  /** Why a read's answer would be withheld now, or null. */
  recheck(): ErrorCode | null {
    return null;
  }
}

/** For a read that gathers its answer from several moments. Otherwise the check at its end is enough. */
export function recheck(call: CallContext): ErrorCode | null {
  return call instanceof AuthorizedCall ? call.recheck() : null;
}

/**
 * The caller to name in a proposal that is made for `call`, which hands the second check to the applier.
 * A service that forgets it proposes anonymously, and is denied while authentication is on.
 */
export function callerOf(call: Pick<CallContext, 'cancelled'>): Caller | null {
  if (!(call instanceof AuthorizedCall)) return null;
  call.isProposed = true;
  return call.caller;
}

/**
 * Like `callerOf`, for a call that goes on waiting after its proposal: its answer is checked as a read's is.
 */
export function waitingCallerOf(call: CallContext): Caller | null {
  return call instanceof AuthorizedCall ? call.caller : null;
}

/** Whose share of the memory a call takes: that of its user, or without one that of its connection. */
export function ownerOf(call: Pick<CallContext, 'peer'>): Owner {
  return (call instanceof AuthorizedCall ? call.caller?.user : undefined) ?? call.peer;
}
