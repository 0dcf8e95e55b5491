/**
 * Whether a member calls from an address that its certificate names, by etcd's rules: the address is listed,
 * a listed name resolves to it, or its reverse lookup gives a listed name. A certificate without any
 * subject alternative name passes.
 */
import type { X509Certificate } from 'node:crypto';
import { lookup, lookupService, reverse } from 'node:dns/promises';
import { alternativeNames, coversHost } from '@quorate/go-compat/tls';

export interface Resolver {
  addressesOf(name: string): Promise<readonly string[]>;
  namesOf(address: string): Promise<readonly string[]>;
}

export const systemResolver: Resolver = {
  addressesOf: async (name) => (await lookup(name, { all: true })).map(({ address }) => address),
  // DNS gives every PTR record; the system's resolver gives one name, but knows other sources too.
  namesOf: (address) => reverse(address).catch(async () => [(await lookupService(address, 0)).hostname]),
};

export class CallerAddressCheck {
  readonly #resolver: Resolver;
  /** Members redial quickly, so lookups would pile up behind a slow name server unless they are shared. */
  readonly #lookups = new Map<string, Promise<readonly string[]>>();

  constructor(resolver: Resolver) {
    this.#resolver = resolver;
  }

  /**
   * Resolves with the first match, without waiting for the other lookups. A failed lookup matches nothing.
   */
  async matches(certificate: X509Certificate, address: string): Promise<boolean> {
    if (coversHost(certificate, address)) return true;
    const names = alternativeNames(certificate, 'DNS');
    if (names.length === 0) return alternativeNames(certificate, 'IP Address').length === 0;

    const isListed = (found: string): boolean => {
      const host = found.toLowerCase().replace(/\.$/, '');
      return names.some((name) => (name.startsWith('*.') ? host.endsWith(name.slice(1)) : host === name));
    };
    const attempts = names
      .filter((name) => !name.startsWith('*.'))
      .map(async (name) => (await this.#lookUp('addressesOf', name)).includes(address));
    attempts.push(this.#lookUp('namesOf', address).then((found) => found.some(isListed)));
    return new Promise((resolve) => {
      const settled = attempts.map(async (attempt) => {
        if (await attempt) resolve(true);
      });
      void Promise.allSettled(settled).then(() => resolve(false));
    });
  }

  #lookUp(query: keyof Resolver, subject: string): Promise<readonly string[]> {
    const key = `${query} ${subject}`;
    const answer =
      this.#lookups.get(key) ?? this.#resolver[query](subject).finally(() => this.#lookups.delete(key));
    this.#lookups.set(key, answer);
    return answer;
  }
}
