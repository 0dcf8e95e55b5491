/**
 * JSON Web Tokens (RFC 7519) with etcd's claims: `username`, `revision` and `exp` (sem-155).
 *
 * They need no log entry and outlive restarts. Ours have one more claim, `password_id`, which ends them with
 * the password; tokens of another issuer that holds the key are valid without it.
 */

import { jwtVerify, SignJWT } from 'jose';
import { Semaphore } from '../../concurrency/semaphore.ts';
import type { JwtOptions } from '../../config/auth.ts';
import { DomainError } from '../../errors.ts';
import type { ServedMember } from '../../member/views.ts';
import { type Caller, NO_PASSWORD_ID } from '../../operation/access.ts';
import type { Identity, TokenProvider } from './tokens.ts';

/** Verified tokens that are remembered, so that a signature is not checked for every request. */
const MAX_REMEMBERED = 20_000;
/** Tokens this long are refused unread; one signed with RSA-4096 has under 1,000 characters. */
const MAX_TOKEN_LENGTH = 16_384;
const MAX_PARALLEL_SIGNATURES = 4;

/** RFC 7515, 7.1. Other spellings of one token would each be remembered. */
const COMPACT_FORM = /^[\w-]+\.[\w-]+\.[\w-]+$/;

export class JwtTokens implements TokenProvider {
  readonly #member: Pick<ServedMember, 'env' | 'auth'>;
  readonly #options: JwtOptions;
  readonly #verified = new Map<string, Identity & { readonly expiresMs: number }>();
  /** After a failover, all calls of a client bring the same unknown token at once. */
  readonly #verifying = new Map<string, Promise<void>>();
  /** Signatures are computed in libuv's pool, where a flood of them must not queue ahead of the WAL. */
  readonly #pool = new Semaphore(MAX_PARALLEL_SIGNATURES);

  constructor(member: Pick<ServedMember, 'env' | 'auth'>, options: JwtOptions) {
    this.#member = member;
    this.#options = options;
  }

  async issue({ user, passwordId }: Caller): Promise<string> {
    const { algorithm, signingKey, ttlMs } = this.#options;
    if (signingKey === null) throw new DomainError('VERIFY_ONLY_KEY');
    const { env, auth } = this.#member;
    const token = new SignJWT({ username: user, revision: auth.revision, password_id: passwordId })
      .setProtectedHeader({ alg: algorithm, typ: 'JWT' })
      .setExpirationTime(Math.ceil((env.wallMs() + ttlMs) / 1000));
    return this.#pool.run(() => token.sign(signingKey));
  }

  lookUp(token: string): Identity | null {
    const identity = this.#verified.get(token);
    return identity !== undefined && this.#member.env.wallMs() < identity.expiresMs ? identity : null;
  }

  async verify(token: string): Promise<void> {
    if (token.length >= MAX_TOKEN_LENGTH || !COMPACT_FORM.test(token)) return;
    const running =
      this.#verifying.get(token) ?? this.#check(token).finally(() => this.#verifying.delete(token));
    this.#verifying.set(token, running);
    return running;
  }

  async #check(token: string): Promise<void> {
    const { algorithm, verifyingKey } = this.#options;
    const rules = { algorithms: [algorithm], currentDate: new Date(this.#member.env.wallMs()) };
    const result = await this.#pool.run(() => jwtVerify(token, verifyingKey, rules)).catch(() => null);
    if (result === null) return;
    const { username: user, revision, exp, aud, password_id: passwordId = NO_PASSWORD_ID } = result.payload;
    // A token that names an audience was made for another service (RFC 7519, 4.1.3).
    if (typeof user !== 'string' || user === '' || exp === undefined || aud !== undefined) return;
    if (!isCount(revision) || !isCount(passwordId)) return;
    if (this.#verified.size >= MAX_REMEMBERED) this.#verified.delete(this.#verified.keys().next().value!);
    this.#verified.set(token, { user, passwordId, revision, expiresMs: exp * 1000 });
  }
}

/** Another issuer may name the largest 64-bit revision, so that its tokens never go stale. */
function isCount(claim: unknown): claim is number {
  return Number.isInteger(claim) && (claim as number) >= 0;
}
