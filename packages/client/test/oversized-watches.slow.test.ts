/** A message that is too large ends a whole stream. It must end only the watch that it belongs to. */
import { getEventListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { findEtcd, type ServerProcess, startEtcd, startQuorate } from '@quorate/testing';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { type Client, connect, type Watch } from '../src/index.ts';

const MiB = 2 ** 20;

async function values(watch: Watch): Promise<string[]> {
  const seen: string[] = [];
  for await (const { kv } of watch.events()) {
    if (kv.text === 'end') break;
    seen.push(kv.text);
  }
  return seen;
}

/** Checks that other watches see each write once, from before `disturb` until after it. */
async function besideOthers(client: Client, disturb: () => Promise<void>): Promise<void> {
  const watches = Array.from({ length: 9 }, () => client.watch('small'));
  await Promise.all(watches.map((watch) => watch.created));
  const written: string[] = [];
  let isOver = false;
  async function write(): Promise<void> {
    while (!isOver) await client.kv.put('small', `${written.push(`${written.length + 1}`)}`);
    await client.kv.put('small', 'end');
  }
  const disturbed = disturb().finally(() => {
    isOver = true;
  });
  const [seen] = await Promise.all([Promise.all(watches.map(values)), write(), disturbed]);
  expect(seen).toEqual(watches.map(() => written));
}

describe.each([
  { name: 'Quorate', start: startQuorate },
  ...(findEtcd() === null ? [] : [{ name: 'etcd', start: startEtcd }]),
])('on $name, other watches outlast', ({ start }) => {
  let server: ServerProcess;
  beforeAll(async () => {
    server = await start();
  });
  afterAll(() => server?.stop());

  test.each([
    { limit: 'client', maxSendBytes: 2 * MiB, fromServer: false },
    { limit: 'server', maxSendBytes: 4 * MiB, fromServer: true },
  ])('a request above the limit of the $limit', async ({ maxSendBytes, fromServer }) => {
    await using client = connect({ endpoints: server.endpoint, maxSendBytes });
    await besideOthers(client, () =>
      expect(client.watch('k'.repeat(3 * MiB)).created).rejects.toMatchObject({
        code: 'MESSAGE_TOO_LARGE',
        fromServer,
      }),
    );
  });

  test('a response that is too large', async () => {
    await using client = connect({ endpoints: server.endpoint, maxReceiveBytes: MiB });
    const guilty = client.watch('large');
    await besideOthers(client, async () => {
      await client.kv.put('large', 'v'.repeat(MiB));
      await expect(values(guilty)).rejects.toThrow('larger than max');
    });
    expect(getEventListeners(client.rpc.closed, 'abort')).toEqual([]);
  });

  test('the search, whose streams are then free for other calls', async () => {
    const narrow = await start({ flags: ['--max-concurrent-streams=4'] });
    onTestFinished(() => narrow.stop());
    await using client = connect({ endpoints: narrow.endpoint, maxReceiveBytes: MiB, callTimeoutMs: 1_000 });
    const patient = { establishTimeoutMs: Infinity };
    const [timeoutMs, count] = [20_000, 15];
    const others = Array.from({ length: count }, () => client.watch('small', patient));
    const guilty = client.watch('large', patient);
    await guilty.created;
    await client.kv.put('small', 'before', { timeoutMs });
    await client.kv.put('large', 'v'.repeat(MiB), { timeoutMs });
    const failure = values(guilty).catch((error: Error) => error.message);
    await client.kv.put('small', 'during', { timeoutMs });
    expect(await Promise.race([failure, sleep(timeoutMs, 'stuck', { ref: false })])).toContain(
      'larger than max',
    );
    await client.kv.put('small', 'end', { timeoutMs });
    expect(await Promise.all(others.map(values))).toEqual(Array(count).fill(['before', 'during']));
  });

  test('a move to another stream, and still get progress reports and end with the client', async () => {
    await using client = connect({ endpoints: server.endpoint, maxSendBytes: 4 * MiB });
    const quiet = client.watch('quiet');
    await quiet.created;
    const moved = quiet[Symbol.asyncIterator]();
    await expect(client.watch('k'.repeat(3 * MiB)).created).rejects.toThrow('larger than max');
    // etcd reports progress only once the resumed watch has begun and has caught up, which an event proves.
    const { header } = await client.kv.put('quiet', '1');
    expect((await moved.next()).value.events).toHaveLength(1);
    client.requestWatchProgress();
    expect((await moved.next()).value).toMatchObject({ header: { revision: header.revision }, events: [] });
    client.close();
    await expect(moved.next()).rejects.toMatchObject({ code: 'CLOSED' });
  });
});
