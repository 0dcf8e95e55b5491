import { expect, test, vi } from 'vitest';
import { appliedState } from '../../../test/support/applied-state.ts';
import { applyV2Expire } from './apply.ts';
import { encodeNode, expiryKey, nodeKey, timestamp } from './layout.ts';

test('a node is not read again for each wrong expiry key, and still expires by the right one', () => {
  const { store } = appliedState();
  const transaction = store.begin(store.appliedIndex + 1, 1);
  const node = { value: 'v', expiration: timestamp(50), modifiedIndex: 4, createdIndex: 4 };
  transaction.put(nodeKey('/a'), encodeNode(node), 0n);
  for (let ms = 0; ms < 100; ms++) transaction.put(expiryKey(timestamp(ms), '/a'), Buffer.of(), 0n);
  const get = vi.spyOn(transaction, 'get');
  transaction.run(applyV2Expire(store, transaction, { kind: 'v2-expire', nowMs: 1_000 }));
  transaction.commit();
  expect(get.mock.calls.filter(([key]) => nodeKey('/a').equals(key))).toHaveLength(2);
  expect(store.get(nodeKey('/a'))).toBeNull();
});

test('a directory that is removed over many turns goes with its expiry keys, in the same order', () => {
  const [whole, suspended] = [false, true].map((suspends) => {
    const { store, apply } = appliedState({ suspends });
    const transaction = store.begin(1, 1);
    for (const [at, path] of ['/d', '/d/a', '/d/b', '/d/c'].entries()) {
      const expiration = timestamp(1_000 * at);
      transaction.put(
        nodeKey(path),
        encodeNode({ dir: true, expiration, modifiedIndex: 4, createdIndex: 4 }),
        0n,
      );
      transaction.put(expiryKey(expiration, path), Buffer.of(), 0n);
    }
    transaction.commit();
    const { events } = apply({ kind: 'v2-expire', nowMs: 500 }).events!;
    return events.filter(({ type }) => type === 'delete').map(({ encoded }) => Buffer.from(encoded));
  });
  expect(whole).toHaveLength(8);
  expect(suspended).toEqual(whole);
});
