/**
 * Who owns which shard, and who should. The keys are `NAME/COUNT/replicas/LEASE` and
 * `NAME/COUNT/owners/SHARD`, each attached to its replica's lease.
 *
 * Older replicas get the shards that are left over from an even division. A replica's share therefore never
 * grows when another comes, and never shrinks when another goes, so no more shards move than must.
 */
import { prefix } from '../../base/range.ts';
import type { KeyValue } from '../../base/response.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { namesUnder } from '../names.ts';

export interface ShardsStatus {
  readonly name: string;
  readonly count: number;
  /** The oldest first. */
  readonly replicas: readonly { readonly lease: bigint; readonly shards: readonly number[] }[];
  /** How many shards have no owner just now. */
  readonly unowned: number;
}

export const SHARDS_PREFIX = '/quorate/shards/';
/** Each replica reads all keys after a change. */
export const MAX_SHARDS = 4_096;

export class Layout {
  /** Their leases, the oldest first. */
  readonly replicas: readonly bigint[];
  /** The key of each shard that has an owner. */
  readonly owners: (KeyValue | undefined)[];

  /** @param kvs all keys under `path` */
  constructor(path: string, count: number, kvs: readonly KeyValue[]) {
    const byName = new Map(kvs.map((kv) => [kv.name, kv]));
    this.owners = Array.from({ length: count }, (_, shard) => byName.get(ownerKey(path, shard)));
    this.replicas = kvs
      .filter(({ name, lease }) => name === replicaKey(path, lease))
      .sort((one, other) => one.createRevision - other.createRevision)
      .map(({ lease }) => lease);
  }

  /** @param lease undefined for the shards without an owner */
  shardsOf(lease: bigint | undefined): number[] {
    return this.owners.flatMap((owner, shard) => (owner?.lease === lease ? [shard] : []));
  }

  /** How many shards the replica should own. */
  shareOf(lease: bigint): number {
    return Math.ceil((this.owners.length - this.replicas.indexOf(lease)) / this.replicas.length);
  }

  /** The free shards that the replica should claim. All replicas divide them alike, so few claims collide. */
  claimsOf(lease: bigint): number[] {
    const owned = Map.groupBy(this.owners, (owner) => owner?.lease);
    const lackOf = (each: bigint): number => Math.max(0, this.shareOf(each) - (owned.get(each)?.length ?? 0));
    const skipped = this.replicas
      .slice(0, this.replicas.indexOf(lease))
      .reduce((sum, each) => sum + lackOf(each), 0);
    return this.shardsOf(undefined).slice(skipped, skipped + lackOf(lease));
  }
}

export function replicaKey(path: string, lease: bigint): string {
  return `${path}/replicas/${lease.toString(16)}`;
}

export function ownerKey(path: string, shard: number): string {
  return `${path}/owners/${shard}`;
}

/** The sets of shards that have a replica. */
export async function listShards(client: Keyspace): Promise<ShardsStatus[]> {
  const sets: ShardsStatus[] = [];
  for await (const name of namesUnder(client, SHARDS_PREFIX)) {
    const folder = `${SHARDS_PREFIX}${name}/`;
    const { kvs } = await client.kv.range(prefix(folder));
    const count = Number.parseInt(kvs[0]?.name.slice(folder.length) ?? '', 10);
    if (!(count > 0 && count <= MAX_SHARDS)) continue;
    const layout = new Layout(folder + count, count, kvs);
    const replicas = layout.replicas.map((lease) => ({ lease, shards: layout.shardsOf(lease) }));
    sets.push({ name, count, replicas, unowned: layout.shardsOf(undefined).length });
  }
  return sets;
}
