/** The proxy's clients: one for each member that the page addresses, and for each login on the page. */
import { type Client, type ConnectOptions, connect } from '@quorate/client';

/** Each login adds some, so the one that has been unused for longest is closed. */
const MAX_CLIENTS = 64;

export class Clients {
  readonly #options: ConnectOptions;
  /** In the order of their last use. */
  readonly #open = new Map<string, Client>();
  /** Remembered, so that a member can still be asked when the others are down. */
  #urls = new Map<bigint, readonly string[]>();

  constructor(options: ConnectOptions) {
    this.#options = options;
  }

  /** @param member null for any */
  async get(member: bigint | null, token: string | undefined): Promise<Client> {
    const endpoints = member === null ? this.#options.endpoints : await this.urlsOf(member, token);
    const name = JSON.stringify([endpoints, token]);
    const client =
      this.#open.get(name) ?? connect({ ...this.#options, endpoints, ...(token && { auth: { token } }) });
    this.#open.delete(name);
    this.#open.set(name, client);
    if (this.#open.size > MAX_CLIENTS) {
      const [oldName, oldest] = this.#open.entries().next().value!;
      this.#open.delete(oldName);
      oldest.close();
    }
    return client;
  }

  /** @returns at least one client URL. Credentials that were meant for TLS never go to a URL without it. */
  async urlsOf(member: bigint, token: string | undefined): Promise<readonly string[]> {
    if (!this.#urls.get(member)?.length) {
      const { members } = await (await this.get(null, token)).cluster.memberList({ serializable: true });
      this.#urls = new Map(members.map(({ id, clientUrls }) => [id, clientUrls]));
    }
    const { tls, endpoints } = this.#options;
    const needsTls = tls !== undefined || /\b(https|unixs):/i.test(String(endpoints));
    const urls = (this.#urls.get(member) ?? []).filter((url) => !needsTls || /^(https|unixs):/.test(url));
    if (urls.length === 0) throw new Error('the member has no client URL that can be used');
    return urls;
  }

  close(): void {
    for (const client of this.#open.values()) client.close();
    this.#open.clear();
  }
}
