/**
 * The proxy's clients: one for each member that the page addresses, and for each login on the page.
 *
 * Calls go to the endpoints that were given. While those do not serve, another member stands in. The client's
 * own `followMembers` would use every advertised address at once, although one such as `localhost:2379` may
 * be another cluster as seen from here.
 */
import { type Client, type ClientError, type ConnectOptions, connect } from '@quorate/client';
import { type Member, services } from '@quorate/proto';

/** Each login adds some, so the one that has been unused for longest is closed. */
const MAX_CLIENTS = 64;
const CHECK = { timeoutMs: 2000 };
const CHECK_PAUSE_MS = 1000;

export class Clients {
  readonly #options: ConnectOptions;
  /** In the order of their last use. */
  readonly #open = new Map<string, Client>();
  /** Remembered, so that a member can still be asked when the others are down. */
  #urls = new Map<bigint, readonly string[]>();
  #standIn: readonly string[] | null = null;
  /** Infinity while a check runs. */
  #nextCheckMs = 0;
  #isClosed = false;

  constructor(options: ConnectOptions) {
    this.#options = options;
  }

  /** @param member null for any */
  async get(member: bigint | null, token: string | undefined): Promise<Client> {
    if (member !== null) return this.#clientAt(await this.urlsOf(member, token), token);
    if (performance.now() >= this.#nextCheckMs) {
      this.#nextCheckMs = Number.POSITIVE_INFINITY;
      void this.#chooseStandIn(token).finally(() => {
        this.#nextCheckMs = performance.now() + CHECK_PAUSE_MS;
      });
    }
    return this.#anyMember(token);
  }

  /** @returns at least one client URL */
  async urlsOf(member: bigint, token: string | undefined): Promise<readonly string[]> {
    if (!this.#urls.get(member)?.length) await this.#readMembers(token);
    const urls = this.#urls.get(member) ?? [];
    if (urls.length === 0) throw new Error('the member has no client URL that can be used');
    return urls;
  }

  close(): void {
    this.#isClosed = true;
    for (const client of this.#open.values()) client.close();
    this.#open.clear();
  }

  #anyMember(token: string | undefined): Client {
    return this.#clientAt(this.#standIn ?? this.#options.endpoints, token);
  }

  #clientAt(endpoints: ConnectOptions['endpoints'], token: string | undefined): Client {
    if (this.#isClosed) throw new Error('the proxy is closed');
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

  async #chooseStandIn(token: string | undefined): Promise<void> {
    /** Rejects unless a member serves there, and is the expected one. */
    const check = async <Endpoints extends ConnectOptions['endpoints']>(
      at: Endpoints,
      id?: bigint,
    ): Promise<Endpoints> => {
      const { header, leader, isLearner } = await this.#clientAt(at, token).maintenance.status(CHECK);
      if (leader === 0n || isLearner || header.memberId !== (id ?? header.memberId)) throw new Error('unfit');
      return at;
    };
    await this.#readMembers(token).catch(() => {});
    try {
      await check(this.#options.endpoints);
      this.#standIn = null;
    } catch {
      const others = Array.from(this.#urls, ([id, urls]) => check(urls, id));
      this.#standIn = await Promise.any(others).catch(() => this.#standIn);
    }
  }

  /** Credentials that were meant for TLS never go to a URL without it. */
  async #readMembers(token: string | undefined): Promise<void> {
    const { tls, endpoints } = this.#options;
    const needsTls = tls !== undefined || /\b(https|unixs):/i.test(String(endpoints));
    const isUsable = (url: string): boolean => !needsTls || /^(https|unixs):/.test(url);
    const members = await listMembers(this.#anyMember(token));
    this.#urls = new Map(members.map(({ ID, clientURLs }) => [ID, clientURLs.filter(isUsable)]));
  }
}

/** A learner refuses etcd's list of members, but gives that of Quorate. */
async function listMembers(client: Client): Promise<readonly Member[]> {
  try {
    return (await client.call(services['etcdserverpb.Cluster'].MemberList, {}, 'read', CHECK)).members;
  } catch (error) {
    if ((error as ClientError).code !== 'NOT_SUPPORTED_FOR_LEARNER') throw error;
    const { members } = await client.call(services['quoratepb.Quorate'].Members, {}, 'read');
    return members.map(({ member }) => member!);
  }
}
