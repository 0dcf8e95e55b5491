/**
 * Limits DNS lookups, as for peers and health checks.
 *
 * A lookup occupies one of libuv's four pool threads until it completes, so a hanging name server could block
 * them all. Lookups of one name are therefore shared, and their total is limited. The socket is given the
 * result, and does not resolve the name again.
 *
 * A caller waits only for a limited time, so that it can try another URL. It then gets the answer of the
 * name's previous lookup, if any (as in RFC 8767). So a name server that is always slow still serves a retry.
 */
import { ADDRCONFIG, type LookupAddress, lookup } from 'node:dns';
import { isIP } from 'node:net';
import type { Env } from '../env.ts';

/** Leaves one pool thread for other work. */
const MAX_LOOKUPS = 3;
/** Names may come from clients, so only the latest ones are remembered. */
const MAX_REMEMBERED_HOSTS = 50_000;

/** There are no addresses after an error, or if the host needs no lookup. */
export type LookupDone = (error: Error | null, addresses?: LookupAddress[]) => void;
export type Lookup = (host: string, done: LookupDone) => void;

/** Asks as a socket would. */
const systemLookup: Lookup = (host, done) => lookup(host, { all: true, hints: ADDRCONFIG }, done);

export class HostResolver {
  readonly #env: Env;
  readonly #lookup: Lookup;
  /** Callbacks by host name, for both running and queued lookups. */
  readonly #waiters = new Map<string, Set<LookupDone>>();
  /** By host name, if its latest lookup succeeded. */
  readonly #lastAddresses = new Map<string, LookupAddress[]>();
  /** Host names whose lookup has not started. */
  readonly #waiting = new Set<string>();
  readonly #maxLookups: number;
  #running = 0;

  constructor(env: Env, lookup: Lookup = systemLookup, maxLookups = MAX_LOOKUPS) {
    this.#maxLookups = maxLookups;
    this.#env = env;
    this.#lookup = lookup;
  }

  /** @param done called synchronously for an IP address, `localhost`, or the empty host of a Unix socket */
  find(host: string, timeoutMs: number, done: LookupDone): void {
    if (host === 'localhost' || host === '' || isIP(host.replace(/%.*$/, '')) !== 0) {
      done(null);
      return;
    }
    const waiters = this.#waitersFor(host);
    const waiter: LookupDone = (error, addresses) => {
      timer.cancel();
      done(error, addresses);
    };
    const timer = this.#env.setTimer(timeoutMs, () => {
      waiters.delete(waiter);
      if (waiters.size === 0 && this.#waiting.delete(host)) this.#waiters.delete(host);
      const addresses = this.#lastAddresses.get(host);
      done(addresses === undefined ? new Error(`no address for ${host} in time`) : null, addresses);
    });
    waiters.add(waiter);
    this.#run();
  }

  /**
   * Queues a lookup unless there is one. Once begun it cannot be cancelled, so it may outlast its waiters.
   */
  #waitersFor(host: string): Set<LookupDone> {
    let waiters = this.#waiters.get(host);
    if (waiters === undefined) {
      waiters = new Set();
      this.#waiters.set(host, waiters);
      this.#waiting.add(host);
    }
    return waiters;
  }

  #run(): void {
    for (const host of this.#waiting) {
      if (this.#running >= this.#maxLookups) return;
      this.#waiting.delete(host);
      this.#running++;
      this.#lookup(host, (error, addresses) => {
        this.#running--;
        this.#lastAddresses.delete(host);
        if (addresses !== undefined) this.#lastAddresses.set(host, addresses);
        if (this.#lastAddresses.size > MAX_REMEMBERED_HOSTS)
          this.#lastAddresses.delete(this.#lastAddresses.keys().next().value!);
        const waiters = this.#waiters.get(host) ?? [];
        this.#waiters.delete(host);
        this.#run();
        for (const done of waiters) done(error, addresses);
      });
    }
  }
}
