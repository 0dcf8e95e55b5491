import { memoryBackend, openStore } from '@quorate/mvcc';
import { expect, test } from 'vitest';
import { type HashAnswer, hashAt } from './hash-call.ts';

test('a hash that writes have overtaken names the revision that it is of', async () => {
  let nowMs = 0;
  const store = openStore({
    storage: { backend: memoryBackend() },
    monotonicMs: () => (nowMs += 10),
    afterPoll: (callback) => setImmediate(callback),
  });
  const put = (): void => {
    const transaction = store.begin(store.appliedIndex + 1, 1);
    transaction.put(Buffer.from('key'), Buffer.from('value'), 0n);
    transaction.commit();
  };
  const hash = (revision: number) => new Promise<HashAnswer>((done) => hashAt(store, revision, done));
  for (let count = 0; count < 500; count++) put();
  const hashing = hash(0);
  put();
  const answer = await hashing;
  expect(answer).toMatchObject({ revision: 501 });
  expect(answer).toEqual(await hash(501));
  await store.close();
});
