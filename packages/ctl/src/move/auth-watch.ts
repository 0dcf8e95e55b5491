/**
 * Keeps asking a fenced etcd for the revision of its users and roles, for as long as it answers. The fence
 * does not stop their changes, and etcd cannot be asked for them once it is gone.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { hasCode } from '@quorate/client/tools';
import type { AuthState, Source } from './source.ts';

/** With several calls under way, one is usually committed together with a change, and answered as early. */
const PARALLEL_CALLS = 4;
/** A call to a member that is dying must not keep the others from being asked. */
const CALL_TIMEOUT_MS = 2_000;
const RETRY_MS = 5;
/** It differs from every real one, and the next answer replaces it. */
const UNKNOWN_REVISION = -1n;

export const isSameAuth = (a: AuthState, b: AuthState): boolean =>
  a.authEnabled === b.authEnabled && a.authRevision === b.authRevision;

export class AuthWatch implements Disposable {
  /** The newest state that etcd has told. */
  latest: AuthState;
  readonly #ended = new AbortController();

  constructor(source: Source, known: AuthState) {
    this.latest = known;
    const { signal } = this.#ended;
    const ask = async (): Promise<void> => {
      while (!signal.aborted) {
        try {
          const state = await source.authState({ signal, timeoutMs: CALL_TIMEOUT_MS });
          if (state.authRevision >= this.latest.authRevision) this.latest = state;
        } catch (error) {
          // Only a change of users makes etcd refuse one that it has just accepted, and hides the revision.
          if (hasCode(error, 'AUTH_FAILED', 'PERMISSION_DENIED'))
            this.latest = { ...this.latest, authRevision: UNKNOWN_REVISION };
          await sleep(RETRY_MS);
        }
      }
    };
    for (let count = 0; count < PARALLEL_CALLS; count++) void ask();
  }

  [Symbol.dispose](): void {
    this.#ended.abort();
  }
}
