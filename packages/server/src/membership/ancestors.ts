/**
 * The ids of the clusters that this one was restored from, directly or through others. A restore gives a
 * cluster a new id, and these let it recognise the backups of its own past.
 */
import type { Store, StoreBuilder } from '@quorate/mvcc';
import { decodeId, encodeId } from './ids.ts';

/** Its keys are the ids, and its values are empty. Only a restore writes to it. */
export const ANCESTORS_TABLE = 'quorate_ancestors';

export function addAncestor(builder: Pick<StoreBuilder, 'putMeta'>, clusterId: bigint): void {
  builder.putMeta(ANCESTORS_TABLE, encodeId(clusterId), new Uint8Array(0));
}

export function ancestorsOf(store: Pick<Store, 'scanMeta'>): bigint[] {
  const ids: bigint[] = [];
  store.scanMeta(ANCESTORS_TABLE, (key) => ids.push(decodeId(key)) > 0);
  return ids;
}
