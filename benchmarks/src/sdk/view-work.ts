/** The work of the rows about views, and of what a user would pick instead. */
import { allKeys, type Client, op, prefix, type View } from '@quorate/client';
import { check, KEY_COUNT, type Step, VALUE, type Work } from './rows.ts';

const PUTS_PER_TXN = 100;
const READ_KEYS = 10_000;
const KEYS = Array.from({ length: KEY_COUNT }, (_, i) => `data/${i}`);

/** Writes `count` times to the keys `PATH0` to `PATH(keyCount - 1)`, in rotation. */
export async function fill(client: Client, path: string, keyCount: number, count = keyCount): Promise<void> {
  for (let first = 0; first < count; first += PUTS_PER_TXN) {
    const puts = Array.from({ length: PUTS_PER_TXN }, (_, i) =>
      op.put(`${path}${(first + i) % keyCount}`, VALUE),
    );
    await client.kv
      .txn()
      .do(...puts)
      .commit();
  }
}

export function viewWork(client: Client): Work {
  const opened = new Map<number, Promise<View>>();
  const viewOf = (keyCount: number): Promise<View> =>
    opened.getOrInsertComputed(keyCount, async () => {
      await fill(client, `${keyCount}/`, keyCount);
      return client.namespace(`${keyCount}/`).view(allKeys());
    });
  const firstKey = async (keyCount: number): Promise<Step> => {
    const view = await viewOf(keyCount);
    return async (turn) => {
      await client.kv.put(`${keyCount}/new-${turn % 100}`, VALUE);
      await view.sync();
      const [first] = view;
      return check(first?.[0] === '0');
    };
  };
  return {
    async syncedView() {
      const view = await viewOf(READ_KEYS);
      return async () => {
        await view.sync();
        let length = 0;
        for (const [, kv] of view) length += kv.text.length;
        return check(length === READ_KEYS * VALUE.length);
      };
    },
    async wholeRange() {
      await viewOf(READ_KEYS);
      return async () => {
        let length = 0;
        for (const kv of (await client.kv.range(prefix(`${READ_KEYS}/`))).kvs) length += kv.text.length;
        return check(length === READ_KEYS * VALUE.length);
      };
    },
    async cachedGet() {
      const view = await client.view(prefix('data/'));
      return async () => KEYS.reduce((count, key) => count + check(view.get(key)?.text === VALUE), 0);
    },
    firstOfLargeView: () => firstKey(200_000),
    firstOfSmallView: () => firstKey(20_000),
  };
}

/** node-redis with its client-side cache, which the server invalidates. */
export async function redisWork(endpoint: string): Promise<Work> {
  const { createClient } = await import('@redis/client');
  const client = createClient({ url: `redis://${endpoint}`, RESP: 3, clientSideCache: {} });
  await client.connect();
  return {
    async cachedGet() {
      await Promise.all(KEYS.map((key) => client.set(key, VALUE)));
      return async () => {
        let count = 0;
        for (const key of KEYS) count += check((await client.get(key)) === VALUE);
        return count;
      };
    },
  };
}
