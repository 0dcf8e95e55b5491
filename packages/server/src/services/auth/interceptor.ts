/**
 * The choke point: every handler, for gRPC and for the gateway, is reached through `intercept`.
 *
 *     request ─▶ policy.ts ─▶ access ─▶ authenticator.ts ─ allowed ─▶ service ─▶ checked again ─▶ answer
 *                                             └─ denied ─▶ admission.ts: catch up, decide again
 *
 * An allowed call of a user with limits may have to wait for its turn, and is then decided again.
 *
 * Unary calls are here, streams in `authorized-stream.ts`. Services contain no rules of their own.
 */

import type { Handler, Status, UnaryCall, UnaryHandler } from '@quorate/grpc-server';
import { metadataKeys, services } from '@quorate/proto';
import type { Denial } from '../../auth/authorize.ts';
import { CALL_BYTES } from '../../config/memory.ts';
import type { Allowance } from '../../limits/throttle.ts';
import { type Access, ANY_USER, type Caller, ROOT, withOwnKeys } from '../../operation/access.ts';
import { ObservedCalls } from '../activity/observed-calls.ts';
import { lengthOf } from '../parts.ts';
import { endIfAbandoned, fail, refuse, replyParts } from '../unary.ts';
import { Admission, statusOfDenial } from './admission.ts';
import type { Authenticator } from './authenticator.ts';
import { AuthorizedCall } from './authorized-call.ts';
import { AuthorizedStream } from './authorized-stream.ts';
import { accessRules, MAX_ANONYMOUS_BYTES, PUBLIC, type Rule } from './policy.ts';

type Route = readonly [path: string, handler: Handler];

interface Decision {
  /** As from `Authenticator.admit`, or the error of a malformed request. */
  readonly verdict: Caller | null | Denial | Error;
  /** Null if the request needs none, or was not decoded. */
  readonly access: Access | null;
}

const RANGE = services['etcdserverpb.KV'].Range.path;

/** @throws Error for a path that the policy does not know: the server does not start */
export function intercept(
  authenticator: Authenticator,
  routes: readonly Route[],
  calls: ObservedCalls = new ObservedCalls(authenticator),
): Route[] {
  const rules = accessRules(authenticator.member.limits.maxTxnOps);
  const admission = new Admission(authenticator);
  return routes.map(([path, handler]): Route => {
    const rule = rules.get(path);
    if (rule === undefined) throw new Error(`${path} has no access rule`);
    if (rule === PUBLIC) return calls.wrap([path, handler]);
    if (handler.kind === 'unary') return calls.wrap([path, interceptUnary(admission, rule, handler)]);
    return [
      path,
      { kind: 'stream', open: (call) => new AuthorizedStream(call, admission, rule, handler, calls) },
    ];
  });
}

function interceptUnary(admission: Admission, rule: Rule, handler: UnaryHandler): UnaryHandler {
  const { authenticator } = admission;
  const { member } = authenticator;
  const { auth } = member;
  const isRead = rule.kind === 'read';

  /** @param hasWaited the call has been counted against its user's limits already */
  function run(
    request: Uint8Array,
    call: UnaryCall,
    caller: Caller | null,
    access: Access | null,
    hasWaited = false,
  ): void {
    // The member's own registry calls under the empty name, and is no user.
    if (caller?.user) member.env.scheduler?.noteUser(caller.user);
    const allowance = member.throttle.allowanceOf(caller);
    if (allowance !== null && !hasWaited && !allowance.tryTake(request.length))
      runInTurn(request, call, caller!, allowance);
    else if (caller === null && !isRead) handler.handle(request, call);
    else {
      const rechecker = isRead ? authenticator : null;
      handler.handle(request, new AuthorizedUnaryCall(call, caller, rechecker, access, allowance));
    }
  }

  function runInTurn(borrowed: Uint8Array, call: UnaryCall, { user }: Caller, allowance: Allowance): void {
    const request = Buffer.from(borrowed);
    const held = member.memory.waiting_calls.tryReserve(user, request.length + CALL_BYTES);
    // A call for which there is no room cannot wait at all.
    allowance.wait(request.length, held === null ? 0 : call.deadlineMs, (error) => {
      held?.release();
      if (error === null) runWhenSettled(request, call, true);
      // etcd's Go client, which sends this header, repeats a write only after the text of this code.
      else if (call.path !== RANGE && call.metadata.get(metadataKeys.clientApiVersion) !== undefined)
        refuse(call, 'MEMBER_JOINING');
      else fail(call, error);
    });
  }

  /** Returns why a request is denied without being decoded, or null. */
  function denialUnread(request: Uint8Array, call: UnaryCall): Denial | null {
    const verdict = request.length > MAX_ANONYMOUS_BYTES ? authenticator.admit(call, ANY_USER) : null;
    return typeof verdict === 'string' ? verdict : null;
  }

  /** Decodes on every call: an `Access` can be 30 times the size of its request, too much to retain. */
  function decide(request: Uint8Array, call: UnaryCall): Decision {
    const denial = denialUnread(request, call);
    if (denial !== null) return { verdict: denial, access: null };
    let access: Access | null;
    try {
      access = rule.access(request);
    } catch (error) {
      return { verdict: error as Error, access: null };
    }
    return { verdict: authenticator.admit(call, access), access };
  }

  function runWhenSettled(request: Uint8Array, call: UnaryCall, hasWaited = false): void {
    const obstacle = () => {
      const { verdict } = decide(request, call);
      return typeof verdict === 'string' ? verdict : rule.kind === 'confirmed' ? 'unconfirmed' : null;
    };
    admission.settle(call, request.length, obstacle, (error) => {
      if (error !== null) return fail(call, error);
      if (endIfAbandoned(call)) return;
      const { verdict, access } = decide(request, call);
      if (verdict instanceof Error) return fail(call, verdict);
      if (typeof verdict !== 'string') return run(request, call, verdict, access, hasWaited);
      const { status, message } = statusOfDenial(verdict, call.path, rule, access === null ? null : request);
      call.fail(status, message);
    });
  }

  return {
    kind: 'unary',
    handle(borrowed, call) {
      let access: Access | null = null;
      // Once root exists, authentication may be on although this member has not heard of it yet.
      const mustConfirm = rule.kind === 'confirmed' && auth.users.has(ROOT);
      if (auth.isRestricted || mustConfirm) {
        if (member.ended) return refuse(call, 'SERVER_STOPPED');
        if (denialUnread(borrowed, call) !== null) return runWhenSettled(Buffer.from(borrowed), call);
        try {
          access = rule.access(borrowed);
          // Its keys are views into the request, and a read needs them after this turn.
          if (isRead && access !== null) access = access.map(withOwnKeys);
        } catch (error) {
          return fail(call, error as Error);
        }
      }
      const verdict = authenticator.admit(call, access);
      if (typeof verdict === 'string' || mustConfirm) runWhenSettled(Buffer.from(borrowed), call);
      else run(borrowed, call, verdict, access);
    },
  };
}

/** Withholds the answer to a read whose caller lost the permission while it ran (sem-152). */
class AuthorizedUnaryCall extends AuthorizedCall<UnaryCall> implements UnaryCall {
  /** Null: the call is no read. */
  readonly #authenticator: Authenticator | null;
  /** Null: authentication was off when the call began. */
  readonly #access: Access | null;
  /** Null: the caller has no limits. */
  readonly #allowance: Allowance | null;

  constructor(
    inner: UnaryCall,
    caller: Caller | null,
    authenticator: Authenticator | null,
    access: Access | null,
    allowance: Allowance | null,
  ) {
    super(inner, caller);
    this.#authenticator = authenticator;
    this.#access = access;
    this.#allowance = allowance;
  }

  get isBackedUp(): boolean {
    return this.inner.isBackedUp === true;
  }

  reply(response: Uint8Array): void {
    this.#allowance?.spend(response.length);
    const denial = this.recheck();
    if (denial !== null) refuse(this.inner, denial);
    else this.inner.reply(response);
  }

  replyParts(parts: readonly Uint8Array[], onSent?: () => void): void {
    this.#allowance?.spend(lengthOf(parts));
    const denial = this.recheck();
    if (denial !== null) refuse(this.inner, denial);
    else replyParts(this.inner, parts, onSent);
  }

  /** An error is an answer too: which branch of a transaction failed tells how its compares came out. */
  fail(status: Status, message: string): void {
    const denial = this.recheck();
    if (denial !== null) refuse(this.inner, denial);
    else this.inner.fail(status, message);
  }

  override recheck(): Denial | 'SERVER_STOPPED' | null {
    const authenticator = this.#authenticator;
    const access = this.#access;
    if (authenticator === null || this.isProposed || !authenticator.member.auth.isRestricted) return null;
    if (authenticator.member.ended) return 'SERVER_STOPPED';
    // Clients repeat a read after this error, and the repetition is checked from the start.
    return access === null ? 'AUTH_OLD_REVISION' : authenticator.authorize(this.caller, access);
  }
}
