/** Reads of views after `sync` must be linearizable with the puts and deletes of all clients. */
import { allKeys, connect } from '@quorate/client';
import { type SearchModel, type SearchOperation, searchLinearization } from '@quorate/testing';
import { onTestFinished } from 'vitest';
import { eventually } from './support.ts';
import { type Bed, now, type Workload } from './workload.ts';

/** The search needs short histories, so the callers move to a new key after this many writes. */
const WRITES_PER_KEY = 6;

/** A null value stands for a key that does not exist. */
interface Access {
  readonly kind: 'read' | 'write';
  readonly value: string | null;
}

const REGISTER: SearchModel<{ value: string | null }, Access> = {
  initial: { value: null },
  apply: (state, { kind, value }) => (kind === 'write' || value === state.value ? { value } : null),
  applyUnknown: (state, { value }) => [state, { value }],
  fingerprint: ({ value }) => `${value}`,
};

/**
 * One view follows each member alone, and one has all endpoints, so that it reads and watches on different
 * ones.
 */
export async function syncedViewWorkload({ client, random, producers }: Bed): Promise<Workload> {
  const endpoints = client.connection.endpoints.map(({ endpoint }) => endpoint);
  const readers = [...endpoints, endpoints].map((own) => connect({ endpoints: own, callTimeoutMs: 2_500 }));
  onTestFinished(() => {
    for (const reader of readers) reader.close();
  });
  const views = await Promise.all(
    readers.map((reader) => eventually(() => reader.namespace('synced/').view(allKeys()))),
  );
  const { kv } = client.namespace('synced/');
  const histories: SearchOperation<Access>[][] = [];
  const seen = { syncedReads: 0, syncedDeletes: 0 };
  let writes = 0;

  async function write(key: number): Promise<void> {
    const value = random.chance(0.3) ? null : `${writes}`;
    const call = {
      operation: { kind: 'write' as const, value },
      callNs: now(),
      returnNs: null as number | null,
    };
    histories[key] = [...(histories[key] ?? []), call];
    await (value === null ? kv.delete(`${key}`) : kv.put(`${key}`, value));
    call.returnNs = now();
  }
  async function read(view: (typeof views)[number], key: number): Promise<void> {
    const callNs = now();
    await view.sync();
    const value = view.get(`${key}`)?.text ?? null;
    if (value === null && histories[key]!.some(({ operation }) => operation.value !== null))
      seen.syncedDeletes++;
    histories[key]!.push({ operation: { kind: 'read', value }, callNs, returnNs: now() });
    seen.syncedReads++;
  }
  // A view is most likely to be behind right after a write.
  producers.add(views.length, async (worker) => {
    const key = Math.floor(writes++ / WRITES_PER_KEY);
    await write(key);
    await Promise.all([read(views[worker]!, key), read(views[random.int(views.length)]!, key)]);
  });
  return {
    coverage: () => seen,
    async drained() {
      for (const view of views) await view.sync();
    },
    check: () =>
      histories
        .filter((history) => !searchLinearization(REGISTER, history).linearizable)
        .map((history) => `reads after sync are not linearizable: ${JSON.stringify(history)}`),
  };
}
