/**
 * Lets `top` and the audit log see the calls that pass the point of authorization, denied ones too. While
 * nobody observes, a call costs one comparison.
 */

import { type CallContext, Status, type UnaryCall, type UnaryHandler } from '@quorate/grpc-server';
import { Listeners } from '../../concurrency/listeners.ts';
import type { Access } from '../../operation/access.ts';
import type { Authenticator } from '../auth/authenticator.ts';
import { AuthorizedCall } from '../auth/authorized-call.ts';
import { accessRules, MAX_ANONYMOUS_BYTES, PUBLIC, type Rule } from '../auth/policy.ts';
import type { WireStatus } from '../error-map.ts';
import { lengthOf } from '../parts.ts';
import { type Route, replyParts } from '../unary.ts';

/** A unary call, or one request on a stream. Its bytes are valid only while `CallObserver.begin` runs. */
export interface BegunCall {
  readonly path: string;
  /** Null if it was too large to decode for an unknown caller. */
  readonly request: Uint8Array | null;
  readonly requestBytes: number;
  /** Null for a public method. */
  readonly kind: Rule['kind'] | null;
  /** What it touches. Empty if that is nothing, or is not known. */
  readonly access: Access;
}

export interface Author {
  /** Empty for none. */
  readonly user: string;
  readonly peer: string;
}

export interface EndedCall extends Author, WireStatus {
  /** Its first part. Empty after an error, and on a stream. */
  readonly response: Uint8Array;
  readonly responseBytes: number;
  readonly elapsedMs: number;
}

export interface CallObserver {
  /** Whether it needs the gets that connection threads could answer by themselves. */
  readonly seesReads: boolean;
  /** @returns what to call once, at the end of the call */
  begin(call: BegunCall): (end: EndedCall) => void;
  /** A stream has sent a response. */
  sent?(stream: ObservedStream, bytes: number): void;
}

export interface ObservedStream extends Pick<CallContext, 'path' | 'peer'> {
  readonly caller: { readonly user: string } | null;
}

const NOTHING: Access = [];
const NO_RESPONSE = new Uint8Array(0);
const OK: WireStatus = { status: Status.OK, message: '' };

export class ObservedCalls {
  /** Reports that `seesReads` may have changed. */
  readonly changed: Listeners<void> = new Listeners<void>();
  readonly #authenticator: Authenticator;
  readonly #rules: ReadonlyMap<string, Rule | typeof PUBLIC>;
  #observers: readonly CallObserver[] = [];

  constructor(authenticator: Authenticator) {
    this.#authenticator = authenticator;
    this.#rules = accessRules(authenticator.member.limits.maxTxnOps);
  }

  get isObserved(): boolean {
    return this.#observers.length > 0;
  }

  get seesReads(): boolean {
    return this.#observers.some(({ seesReads }) => seesReads);
  }

  /** @returns what removes it. It is still told the end of the calls that it has seen begin. */
  add(observer: CallObserver): () => void {
    this.#set([...this.#observers, observer]);
    return () => this.#set(this.#observers.filter((other) => other !== observer));
  }

  #set(observers: readonly CallObserver[]): void {
    this.#observers = observers;
    this.changed.emit();
  }

  /** The user whose valid credentials the call has, whatever those allow. Empty for none. */
  userOf(call: CallContext): string {
    return this.#authenticator.identify(call)?.user ?? '';
  }

  /** Streams report themselves, since only `AuthorizedStream` knows the verdict on each request. */
  wrap([path, handler]: Route): Route {
    if (handler.kind !== 'unary') return [path, handler];
    const handle: UnaryHandler['handle'] = (request, call) =>
      handler.handle(request, this.#observers.length === 0 ? call : this.#observe(request, call));
    return [path, { kind: 'unary', handle }];
  }

  /** @param denial null if the request was admitted */
  onStreamRequest(
    stream: CallContext & ObservedStream,
    request: Uint8Array,
    denial: WireStatus | null,
  ): void {
    const user = stream.caller?.user ?? this.userOf(stream);
    const end = { ...(denial ?? OK), response: NO_RESPONSE, responseBytes: 0, elapsedMs: 0 };
    this.report(this.#describe(stream.path, request, user), { ...end, user, peer: stream.peer });
  }

  onStreamResponse(stream: ObservedStream, bytes: number): void {
    for (const observer of this.#observers) observer.sent?.(stream, bytes);
  }

  /** Shows the observers a call that has ended. */
  report(call: BegunCall, end: EndedCall): void {
    for (const observer of this.#observers) observer.begin(call)(end);
  }

  #observe(request: Uint8Array, call: UnaryCall): UnaryCall {
    const { env } = this.#authenticator.member;
    const startedMs = env.monotonicMs();
    // The call itself may end the user's token, and this member may not have heard of a new one yet.
    const user = this.userOf(call);
    const begun = this.#describe(call.path, request, user);
    const ends = this.#observers.map((observer) => observer.begin(begun));
    return new ReportingCall(call, ({ status, message }, response, responseBytes) => {
      const elapsedMs = env.monotonicMs() - startedMs;
      const author = { user: user || this.userOf(call), peer: call.peer };
      const end = { status, message, response, responseBytes, elapsedMs, ...author };
      for (const onEnd of ends.splice(0)) onEnd(end);
    });
  }

  #describe(path: string, bytes: Uint8Array, user: string): BegunCall {
    const isKnown = user !== '' || !this.#authenticator.member.auth.isEnabled;
    const request = isKnown || bytes.length <= MAX_ANONYMOUS_BYTES ? bytes : null;
    const rule = this.#rules.get(path) ?? PUBLIC;
    const kind = rule === PUBLIC ? null : rule.kind;
    let access = NOTHING;
    try {
      if (rule !== PUBLIC && request !== null) access = rule.access(request) ?? NOTHING;
    } catch {
      // The call fails for its malformed request, and is reported with that error.
    }
    return { path, request, requestBytes: bytes.length, kind, access };
  }
}

type OnEnd = (status: WireStatus, response: Uint8Array, responseBytes: number) => void;

/** It reports before it answers, because the transport then owns the response. */
class ReportingCall extends AuthorizedCall<UnaryCall> implements UnaryCall {
  readonly #onEnd: OnEnd;

  constructor(inner: UnaryCall, onEnd: OnEnd) {
    super(inner, null);
    this.#onEnd = onEnd;
  }

  get isBackedUp(): boolean {
    return this.inner.isBackedUp === true;
  }

  reply(response: Uint8Array): void {
    this.#onEnd(OK, response, response.length);
    this.inner.reply(response);
  }

  replyParts(parts: readonly Uint8Array[], onSent?: () => void): void {
    this.#onEnd(OK, parts[0] ?? NO_RESPONSE, lengthOf(parts));
    replyParts(this.inner, parts, onSent);
  }

  fail(status: Status, message: string): void {
    this.#onEnd({ status, message }, NO_RESPONSE, 0);
    this.inner.fail(status, message);
  }
}
