/**
 * The authentication token: fetched on first use, shared by all calls, and replaced when the server rejects
 * it. Concurrent calls share one login.
 */
import { ClientError } from '../base/errors.ts';
import type { Credentials } from '../base/options.ts';

/** The result of one login. Compared by identity, because two logins can return the same text. */
export interface Token {
  /** Undefined when there are no credentials, or when the server has authentication disabled. */
  readonly value: string | undefined;
}

type Authenticate = (name: string, password: string) => Promise<string>;

export class TokenCache {
  /** Null when the token is fixed. */
  readonly #login: (() => Promise<string | undefined>) | null = null;
  #current: Token | null = null;
  #pending: Promise<Token> | null = null;

  constructor(credentials: Credentials | undefined, authenticate: Authenticate) {
    if (credentials === undefined) this.#current = { value: undefined };
    else if (!('token' in credentials))
      this.#login = () => authenticate(credentials.username, credentials.password);
    else if (typeof credentials.token === 'function') this.#login = credentials.token;
    else this.#current = { value: credentials.token };
  }

  get isCached(): boolean {
    return this.#current !== null;
  }

  /** The cached token, or the login that fetches one. A failed login is not cached. */
  get(): Token | Promise<Token> {
    if (this.#current) return this.#current;
    this.#pending ??= this.#fetch().finally(() => {
      this.#pending = null;
    });
    return this.#pending;
  }

  /**
   * Drops `token` if `error` says that the server rejected it. A newer token is kept, so that many calls
   * rejected together cause only one login.
   * @returns whether the request may succeed with a new token
   */
  invalidate(error: ClientError, token: Token): boolean {
    if (error.retry !== 'authenticate' || this.#login === null) return false;
    if (token === this.#current) this.#current = null;
    return true;
  }

  async #fetch(): Promise<Token> {
    try {
      this.#current = { value: await this.#login?.() };
    } catch (error) {
      if (!(error instanceof ClientError) || error.code !== 'AUTH_NOT_ENABLED') throw error;
      // If authentication is enabled later, USER_EMPTY invalidates this like any other token.
      this.#current = { value: undefined };
    }
    return this.#current;
  }
}
