/** Counters, with their procedures run by the member, and by the client as against etcd. */
import type { Client, Namespace } from '@quorate/client';
import { fromStatus } from '@quorate/client/internal';
import { Counter } from '@quorate/client/recipes';
import { startTestCluster, type TestCluster } from '@quorate/testing/test-cluster';
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { Program, RUNNERS } from './program.ts';

const FAILED_PRECONDITION = 9;
const upTo = (count: number) => [...Array(count).keys()];

let cluster: TestCluster;
let client: Client;
let namespaces = 0;
beforeAll(async () => {
  cluster = await startTestCluster();
  client = cluster.connect({ callTimeoutMs: 60_000 });
});
afterAll(() => cluster.stop());

describe.each(RUNNERS)('run by %s', (runner) => {
  const programOn = (keys: Namespace) => new Program(keys, runner);
  let app: Namespace;
  beforeEach(() => {
    app = client.namespace(`app-${namespaces++}/`);
  });

  test('the keys of release 0.1 keep working', async () => {
    await app.kv.put('/quorate/counters/c', '-41');
    expect(await new Counter(programOn(app), 'c').add(2)).toBe(-39);
    expect((await app.kv.get('/quorate/counters/c'))?.text).toBe('-39');
  });

  test('a client that adds to a counter without a break keeps nobody out', async () => {
    const sums: number[][] = upTo(6).map(() => []);
    const add = async (own: number[]) => {
      const counter = new Counter(programOn(app), 'c');
      while (sums.flat().length < 60) own.push(await counter.add());
    };
    await Promise.all(sums.map(add));
    const all = sums.flat().sort((a, b) => a - b);
    expect(all).toEqual(upTo(all.length).map((i) => i + 1));
    expect(Math.min(...sums.map(({ length }) => length))).toBeGreaterThanOrEqual(5);
  });

  test('foreign keys and bad arguments get a clear error, and change nothing', async () => {
    await app.kv.put('/quorate/counters/text', 'abc');
    await app.kv.put('/quorate/counters/full', `${Number.MAX_SAFE_INTEGER}`);
    const { revision } = (await app.kv.range('any')).header;
    for (const [call, message] of [
      [() => new Counter(programOn(app), 'text').add(), 'does not hold a counter'],
      [() => new Counter(programOn(app), 'full').add(), '2^53'],
      [() => new Counter(programOn(app), 'c').add(0.5), '2^53'],
    ] as const)
      await expect(call()).rejects.toMatchObject({
        code: 'INVALID_ARGUMENT',
        message: expect.stringContaining(message),
      });
    expect((await app.kv.range('any')).header.revision).toBe(revision);
  });

  test("a counter needs only its own key's permission", async () => {
    await using secured = await startTestCluster();
    const { auth } = secured.client;
    for (const name of ['root', 'app']) {
      await auth.addUser(name, 'p');
      await auth.addRole(name);
      await auth.grantRole(name, name);
    }
    await auth.grantPermission('app', 'readwrite', '/quorate/counters/c');
    await auth.enable();
    const user = programOn(
      secured.connect({ auth: { username: 'app', password: 'p' }, callTimeoutMs: 60_000 }),
    );
    expect(await new Counter(user, 'c').add()).toBe(1);
    await expect(new Counter(user, 'other').add()).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
  });
});

test('while the cluster has an older member, the client runs the procedures, and afterwards the member', async () => {
  const keys = client.namespace('upgrade/');
  const counter = new Counter(keys, 'c');
  using unary = vi.spyOn(keys.kv.rpc, 'unary');
  unary.mockRejectedValueOnce(fromStatus(FAILED_PRECONDITION, 'etcdserver: not capable'));
  expect(await counter.add()).toBe(1);
  unary.mockClear();
  expect(await counter.add()).toBe(2);
  expect(unary.mock.calls.map(([{ name }]) => name)).toEqual(['Run']);
});
