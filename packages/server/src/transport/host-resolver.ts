/**
 * Limits DNS lookups for peers.
 *
 * A lookup occupies one of libuv's four pool threads until it completes, so a hanging name server could block
 * them all. Lookups of one name are therefore shared, and their total is limited. The socket is given the
 * result, and does not resolve the name again.
 */
import { ADDRCONFIG, type LookupAddress, lookup } from 'node:dns';
import { isIP } from 'node:net';

/** Leaves one pool thread for other work. */
const MAX_LOOKUPS = 3;

/** There are no addresses after an error, or if the host needs no lookup. */
export type LookupDone = (error: Error | null, addresses?: LookupAddress[]) => void;
export type Lookup = (host: string, done: LookupDone) => void;

/** Asks as a socket would. */
const systemLookup: Lookup = (host, done) => lookup(host, { all: true, hints: ADDRCONFIG }, done);

export class HostResolver {
  readonly #lookup: Lookup;
  /** Callbacks by host name, for both running and queued lookups. */
  readonly #waiters = new Map<string, LookupDone[]>();
  /** Host names whose lookup has not started. */
  #waiting: string[] = [];
  #running = 0;

  constructor(lookup: Lookup = systemLookup) {
    this.#lookup = lookup;
  }

  /** @param done called synchronously for an IP address or `localhost`; a lookup cannot be cancelled */
  find(host: string, done: LookupDone): void {
    if (host === 'localhost' || host === '' || isIP(host.replace(/%.*$/, '')) !== 0) {
      done(null);
      return;
    }
    const others = this.#waiters.get(host);
    if (others !== undefined) {
      others.push(done);
      return;
    }
    this.#waiters.set(host, [done]);
    this.#waiting.push(host);
    this.#run();
  }

  #run(): void {
    while (this.#running < MAX_LOOKUPS && this.#waiting.length > 0) {
      const host = this.#waiting.shift()!;
      this.#running++;
      this.#lookup(host, (error, addresses) => {
        this.#running--;
        const waiters = this.#waiters.get(host) ?? [];
        this.#waiters.delete(host);
        this.#run();
        for (const done of waiters) done(error, addresses);
      });
    }
  }
}
