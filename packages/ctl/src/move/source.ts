/**
 * The etcd that is being left, through its public API.
 *
 * The fence is a CORRUPT alarm. It is a log entry, so it holds on all members and over restarts. Unlike
 * NOSPACE, it also stops deletes, compactions, and the revocation and expiry of leases. It does not stop
 * reads, watches, keep-alives or changes of users.
 */
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type CallOptions, type Client, ClientError, type Header, type Member } from '@quorate/client/core';
import { hasCode } from '@quorate/client/tools';
import {
  AlarmRequest_AlarmAction as Action,
  AlarmType,
  type MoveResponse,
  type MoveRow,
  services,
} from '@quorate/proto';
import { loadOfflineApi } from '../commands/offline.ts';
import { download } from '../commands/snapshot.ts';

const { Range } = services['etcdserverpb.KV'];
const { LeaseLeases, LeaseTimeToLive } = services['etcdserverpb.Lease'];
const { Alarm } = services['etcdserverpb.Maintenance'];
const PARALLEL_CALLS = 64;
const MAX_LISTINGS = 10;
const REFUSALS = new Set(['INVALID_ARGUMENT', 'PERMISSION_DENIED', 'UNAUTHENTICATED']);

export type AuthState = Pick<MoveResponse, 'authEnabled' | 'authRevision'>;

export class Source {
  /** Those of `--from`. */
  readonly givenUrls: readonly string[];
  client: Client;
  readonly #connect: (urls: readonly string[]) => Promise<Client>;
  #urls: readonly string[];
  /** The granted TTLs of the leases that were listed last. etcd tells them only one by one. */
  #ttls = new Map<bigint, bigint>();

  constructor(
    client: Client,
    urls: readonly string[],
    connect: (urls: readonly string[]) => Promise<Client>,
  ) {
    this.client = client;
    this.givenUrls = urls;
    this.#urls = urls;
    this.#connect = connect;
  }

  /** From now on, etcd is asked at these too, and counts as serving while one of them does. */
  async include(urls: readonly string[]): Promise<void> {
    const all = [...new Set([...this.#urls, ...urls])];
    if (all.length > this.#urls.length) [this.#urls, this.client] = [all, await this.#connect(all)];
  }

  async members(): Promise<readonly Member[]> {
    return (await this.client.cluster.memberList()).members;
  }

  /** The id of the member that answers at `url`, or null if none does. */
  async memberAt(url: string): Promise<bigint | null> {
    const client = await this.#connect([url]).catch(() => null);
    if (client === null) return null;
    try {
      const status = await unlessGone(client, (signal) => client.maintenance.status({ signal }));
      return status?.header.memberId ?? null;
    } catch {
      return null;
    } finally {
      await client.close();
    }
  }

  async authState(options?: CallOptions): Promise<AuthState> {
    const { enabled, authRevision } = await this.client.auth.status(options);
    return { authEnabled: enabled, authRevision: BigInt(authRevision) };
  }

  /** A linearizable read. @param revision fails with COMPACTED if that one is gone */
  async read(
    revision = 0,
    signal?: AbortSignal,
  ): Promise<Pick<Header, 'clusterId' | 'memberId' | 'revision'>> {
    const request = { key: Uint8Array.of(0), countOnly: true, revision };
    const { header } = await this.client.call(Range, request, 'read', signal && { signal });
    return { clusterId: header!.clusterId, memberId: header!.memberId, revision: Number(header!.revision) };
  }

  /** The oldest readable revision between the two. No cheap call tells it, so it is searched for. */
  async oldestRevision(from: number, to: number): Promise<number> {
    let [low, high] = [from, to];
    for (let at = low; low < high; at = Math.floor((low + high) / 2)) {
      try {
        await this.read(at);
        high = at;
      } catch (error) {
        if (!hasCode(error, 'COMPACTED')) throw error;
        low = at + 1;
      }
    }
    return low;
  }

  /** Makes `leases` ask for each TTL again, since a lease may have been granted anew under its id. */
  forgetTtls(): void {
    this.#ttls = new Map();
  }

  /** The granted TTL of every lease. */
  async leases(): Promise<ReadonlyMap<bigint, bigint>> {
    const ttls = new Map<bigint, bigint>();
    const ids = (await this.#leaseIds()).values();
    const work = async (): Promise<void> => {
      for (const id of ids) {
        const ttl =
          this.#ttls.get(id) ?? (await this.client.call(LeaseTimeToLive, { ID: id }, 'read')).grantedTTL;
        if (ttl > 0n) ttls.set(id, ttl);
      }
    };
    await Promise.all(Array.from({ length: PARALLEL_CALLS }, work));
    this.#ttls = ttls;
    return ttls;
  }

  /** A member lists its leases however far behind it is, so only one that has just served a read counts. */
  async #leaseIds(): Promise<bigint[]> {
    const current = new Set<bigint>();
    for (let attempt = 0; attempt < MAX_LISTINGS; attempt++) {
      const reads = await Promise.all(this.client.connection.endpoints.map(() => this.read()));
      for (const { memberId } of reads) current.add(memberId);
      const { header, leases } = await this.client.call(LeaseLeases, {}, 'read');
      if (current.has(header!.memberId)) return leases.map(({ ID }) => ID);
    }
    throw new Error("no member of etcd that is up to date lists its leases; name the members' own addresses");
  }

  /** Only a snapshot has the hashes of the passwords. */
  async authRows(signal: AbortSignal): Promise<MoveRow[]> {
    const { withScratchFolder, readAuthRows } = await loadOfflineApi();
    return withScratchFolder(join(tmpdir(), 'quorate-move-'), async (folder) => {
      const path = join(folder, 'etcd.db');
      await using file = await open(path, 'wx', 0o600);
      await download(this.client.maintenance.snapshot({ signal }), file);
      return await readAuthRows(path);
    });
  }

  /** It is sent once: a repeated copy could arrive after the fence has been lifted. */
  async fence(id: bigint): Promise<void> {
    await this.client.call(
      Alarm,
      { action: Action.ACTIVATE, memberID: id, alarm: AlarmType.CORRUPT },
      'write',
    );
  }

  /** Only for the fence of a cutover that can no longer open the copy. */
  async lift(id: bigint): Promise<void> {
    const request = { action: Action.DEACTIVATE, memberID: id, alarm: AlarmType.CORRUPT };
    await this.client.call(Alarm, request, 'read');
  }

  /**
   * True if it answers, and false if no endpoint takes connections.
   * @throws Error if neither holds, since a slow etcd would answer later
   */
  async isServing(): Promise<boolean> {
    try {
      return (await unlessGone(this.client, (signal) => this.read(0, signal))) !== null;
    } catch (error) {
      // A refusal of the credentials is an answer too.
      if (isRefusal(error)) return true;
      const problem = `etcd neither answers nor is gone (connected: ${this.connectedUrls.join(', ') || 'none'})`;
      throw new Error(`${problem}; stop or start all of its members`, { cause: error });
    }
  }

  get connectedUrls(): string[] {
    const { endpoints } = this.client.connection;
    return endpoints.filter(({ state }) => state === 'connected').map(({ endpoint }) => endpoint);
  }
}

/** Resolves with null as soon as none of the client's endpoints takes connections. */
async function unlessGone<T>(client: Client, call: (signal: AbortSignal) => Promise<T>): Promise<T | null> {
  const gone = new AbortController();
  const check = (): void => void (client.connection.state === 'failed' && gone.abort());
  const stop = client.onConnectionChange(check);
  try {
    check();
    return await call(gone.signal);
  } catch (error) {
    if (gone.signal.aborted) return null;
    throw error;
  } finally {
    stop();
  }
}

function isRefusal(error: unknown): boolean {
  return error instanceof ClientError && REFUSALS.has(error.status);
}
