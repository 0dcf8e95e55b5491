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
import { type Client, ClientError, type Header } from '@quorate/client/core';
import { AlarmRequest_AlarmAction as Action, AlarmType, type MoveRow, services } from '@quorate/proto';
import { loadOfflineApi } from '../commands/offline.ts';
import { download } from '../commands/snapshot.ts';

const { Range } = services['etcdserverpb.KV'];
const { LeaseLeases } = services['etcdserverpb.Lease'];
const { Alarm } = services['etcdserverpb.Maintenance'];
const PARALLEL_CALLS = 64;
const MAX_LISTINGS = 10;
const REFUSALS = new Set(['INVALID_ARGUMENT', 'PERMISSION_DENIED', 'UNAUTHENTICATED']);

export class Source {
  readonly client: Client;
  /** The granted TTLs of the leases that were listed last. etcd tells them only one by one. */
  #ttls = new Map<bigint, bigint>();

  constructor(client: Client) {
    this.client = client;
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

  /** The granted TTL of every lease. */
  async leases(): Promise<ReadonlyMap<bigint, bigint>> {
    const ttls = new Map<bigint, bigint>();
    const ids = (await this.#leaseIds()).values();
    const work = async (): Promise<void> => {
      for (const id of ids) {
        const ttl = this.#ttls.get(id) ?? BigInt((await this.client.lease.timeToLive(id)).grantedSec);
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
    const gone = new AbortController();
    const check = (): void => void (this.client.connection.state === 'failed' && gone.abort());
    const stop = this.client.onConnectionChange(check);
    try {
      check();
      await this.read(0, gone.signal);
      return true;
    } catch (error) {
      if (gone.signal.aborted) return false;
      // A refusal of the credentials is an answer too.
      if (error instanceof ClientError && REFUSALS.has(error.status)) return true;
      throw new Error('etcd neither answers nor is gone; stop or start all of its members', { cause: error });
    } finally {
      stop();
    }
  }
}

export function hasCode(error: unknown, code: ClientError['code']): boolean {
  return error instanceof ClientError && error.code === code;
}
