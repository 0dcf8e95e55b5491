import { expect, test, vi } from 'vitest';
import { fromStatus } from '../../packages/client/src/base/errors.ts';
import {
  Barrier,
  Counter,
  createSequentialKey,
  Queue,
  type RecipeClient,
  ServiceRegistry,
} from '../../packages/client/src/recipes/index.ts';

/** A client whose server runs no procedures, and never answers anything else. */
function frozenClient() {
  const ask = vi.fn(() => new Promise(() => {}));
  const txn = { if: () => txn, do: () => txn, commit: ask };
  const rpc = { unary: () => Promise.reject(fromStatus(12, 'unknown service')) };
  return { ask, client: { kv: { get: ask, range: ask, txn: () => txn, rpc } } as unknown as RecipeClient };
}

const calls: [string, (client: RecipeClient, signal: AbortSignal) => Promise<unknown>][] = [
  ['a barrier', (client, signal) => new Barrier(client, 'b').wait({ signal })],
  ['a counter', (client, signal) => new Counter(client, 'c').add(1, { signal })],
  ['a sequential key', (client, signal) => createSequentialKey(client, 'k', '', { signal })],
  ['a queue', (client, signal) => new Queue(client, 'q').take({ signal })],
  ['a service', (client, signal) => new ServiceRegistry(client).watch('s', { signal }).next()],
];

test.each(calls)('an abort ends the read of %s', async (_, call) => {
  const { client, ask } = frozenClient();
  const aborter = new AbortController();
  const pending = call(client, aborter.signal);
  await vi.waitFor(() => expect(ask).toHaveBeenCalled());
  aborter.abort();
  await expect(pending).rejects.toMatchObject({ code: 'CANCELLED' });
});

test.each(calls)('after an abort, %s is not read', async (_, call) => {
  const { client, ask } = frozenClient();
  await expect(call(client, AbortSignal.abort())).rejects.toMatchObject({ code: 'CANCELLED' });
  expect(ask).not.toHaveBeenCalled();
});
