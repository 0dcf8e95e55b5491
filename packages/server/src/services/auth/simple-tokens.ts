/**
 * Simple tokens: sixteen random letters, a dot, and the index of the log entry that issued them (sem-153).
 *
 * The entry tells every member of the token, but carries only a digest of the letters: nobody can log in with
 * what a log or a backup holds. Each member keeps its tokens in memory and counts their idle time by itself.
 */

import { createHash } from 'node:crypto';
import type { AuthObserver, LoginObserver } from '../../auth/auth-store.ts';
import type { ServedMember } from '../../member/views.ts';
import type { Caller } from '../../operation/access.ts';
import type { TokenProvider } from './tokens.ts';

interface Session {
  readonly index: number;
  readonly caller: Caller;
  readonly secretDigest: string;
  /** Known from its first use on this member. */
  token: string | null;
  expiresMs: number;
}

type TokenMember = Pick<ServedMember, 'env' | 'auth' | 'propose'>;

/** Beyond this a user loses the half of its tokens that was idle longest; their clients log in again. */
export const MAX_TOKENS_PER_USER = 50_000;

const LETTERS = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';
const SECRET_LETTERS = 16;
const TOKEN = /^([A-Za-z]{16})\.([1-9]\d{0,15})$/;

export class SimpleTokens implements TokenProvider, AuthObserver, LoginObserver {
  readonly #member: TokenMember;
  readonly #ttlMs: number;
  readonly #byIndex = new Map<number, Session>();
  readonly #byUser = new Map<string, Set<Session>>();
  /** Saves the digest on all but the first use. */
  readonly #byToken = new Map<string, Session>();
  #nextSweepMs = 0;

  /** @param ttlMs how long a token lives without being used */
  constructor(member: TokenMember, ttlMs: number) {
    this.#member = member;
    this.#ttlMs = ttlMs;
    member.auth.observers.add(this);
    member.auth.loginObservers.add(this);
  }

  issue(caller: Caller, deadlineMs: number): Promise<string> {
    // Four bytes a letter make the bias of the remainder negligible.
    const words = new Uint32Array(Uint8Array.from(this.#member.env.randomBytes(4 * SECRET_LETTERS)).buffer);
    const secret = Array.from(words, (word) => LETTERS[word % LETTERS.length]).join('');
    return new Promise((resolve, reject) => {
      this.#member.propose(
        { kind: 'login', secretDigest: digestOf(secret) },
        0,
        deadlineMs,
        (error, outcome) =>
          outcome?.kind === 'login' ? resolve(`${secret}.${outcome.index}`) : reject(error),
        caller,
      );
    });
  }

  lookUp(token: string): Caller | null {
    const session = this.#byToken.get(token) ?? this.#firstUse(token);
    const nowMs = this.#member.env.monotonicMs();
    if (session === undefined || session.expiresMs <= nowMs) return null;
    session.expiresMs = nowMs + this.#ttlMs;
    return session.caller;
  }

  loginIndexOf(token: string): number | undefined {
    return this.#byToken.get(token)?.index;
  }

  onLogout(loginIndex: number): void {
    const session = this.#byIndex.get(loginIndex);
    if (session !== undefined) this.#drop(session);
  }

  onLogin(index: number, caller: Caller, digest: Uint8Array): void {
    const nowMs = this.#member.env.monotonicMs();
    if (nowMs >= this.#nextSweepMs) {
      this.#nextSweepMs = nowMs + this.#ttlMs;
      for (const session of this.#byIndex.values()) if (session.expiresMs <= nowMs) this.#drop(session);
    }
    const secretDigest = Buffer.from(digest).toString('latin1');
    const session = { index, caller, secretDigest, token: null, expiresMs: nowMs + this.#ttlMs };
    const sessions = this.#byUser.get(caller.user) ?? new Set();
    this.#byUser.set(caller.user, sessions.add(session));
    this.#byIndex.set(index, session);
    if (sessions.size <= MAX_TOKENS_PER_USER) return;
    const byIdleTime = [...sessions].sort((a, b) => a.expiresMs - b.expiresMs);
    for (const idle of byIdleTime.slice(0, MAX_TOKENS_PER_USER / 2)) this.#drop(idle);
  }

  /** Tokens end with their password, with their user, and when authentication is disabled (sem-135). */
  onChange(isReplaced: boolean): void {
    const { isEnabled, users } = this.#member.auth;
    for (const [name, sessions] of this.#byUser) {
      const [oldest] = sessions;
      if (isEnabled && !isReplaced && users.get(name)?.passwordId === oldest!.caller.passwordId) continue;
      for (const session of sessions) this.#drop(session);
    }
  }

  #firstUse(token: string): Session | undefined {
    const [, secret, index] = TOKEN.exec(token) ?? [];
    const session = this.#byIndex.get(Number(index));
    if (session === undefined || session.secretDigest !== digestOf(secret!).toString('latin1'))
      return undefined;
    session.token = token;
    this.#byToken.set(token, session);
    return session;
  }

  #drop(session: Session): void {
    const sessions = this.#byUser.get(session.caller.user)!;
    sessions.delete(session);
    if (sessions.size === 0) this.#byUser.delete(session.caller.user);
    this.#byIndex.delete(session.index);
    if (session.token !== null) this.#byToken.delete(session.token);
  }
}

function digestOf(secret: string): Buffer {
  return createHash('sha256').update(secret).digest();
}
