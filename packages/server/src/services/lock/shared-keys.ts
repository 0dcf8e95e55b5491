/**
 * Calls with the same name and lease share one key (sem-201), and one that gives up deletes it (sem-203).
 * The store does not show who uses a key, so the calls through this member tell each other here.
 */
import { KeyMap } from '@quorate/mvcc';
import { keyText } from '../../apply/range.ts';

export class SharedKey {
  users = 0;
  /** The create revision with which a call was last told that it holds the lock. */
  heldRevision = 0;
  #leaving = 0;
  #blocked: (() => void)[] = [];

  /** Whether a call that has given up may yet delete the key. */
  get inCleanup(): boolean {
    return this.#leaving > 0;
  }

  beginCleanup(): void {
    this.#leaving += 1;
  }

  endCleanup(): void {
    this.#leaving -= 1;
    if (!this.inCleanup) for (const resume of this.#blocked.splice(0)) resume();
  }

  /** Calls back once the cleanups in progress have ended. */
  afterCleanup(resume: () => void): void {
    this.#blocked.push(resume);
  }
}

/** The keys of the open calls, with reference counts. */
export class SharedKeys {
  readonly #byKey = new KeyMap<SharedKey>();

  /** Each call must be paired with `release`. */
  use(key: Uint8Array): SharedKey {
    const name = keyText(key);
    const shared = this.#byKey.get(name) ?? new SharedKey();
    this.#byKey.set(name, shared);
    shared.users += 1;
    return shared;
  }

  release(key: Uint8Array, shared: SharedKey): void {
    shared.users -= 1;
    if (shared.users === 0) this.#byKey.delete(keyText(key));
  }
}
