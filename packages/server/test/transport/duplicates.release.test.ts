/**
 * Copies of a member's data folder, with real files and the real peer port. The simulator tries all orders.
 */
import { cpSync, existsSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '@quorate/testing';
import { expect, onTestFinished, test, vi } from 'vitest';
import { b64, call, type HttpServer, startHttpServer } from '../support/http-server.ts';

const PATIENCE = { timeout: 60_000, interval: 20 };
const ELSEWHERE = 3;
const IS_COPY = "is a copy of a member's data folder";

const put = ({ port }: HttpServer, key: string) =>
  vi.waitFor(async () => expect((await call(port, 'kv/put', { key: b64(key) })).status).toBe(200), PATIENCE);

async function cluster() {
  const root = mkdtempSync(join(tmpdir(), 'quorate-copies-'));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const ports = await freePorts(4);
  const url = (n: number) => `http://127.0.0.1:${ports[n]}`;
  const folder = (name: string) => join(root, name);
  const refusals: unknown[] = [];
  async function start(n: number, data = `m${n}`, at = n, flags = {}): Promise<HttpServer> {
    const server = await startHttpServer(
      {
        name: `m${n}`,
        'data-dir': folder(data),
        'listen-peer-urls': url(at),
        'initial-advertise-peer-urls': url(n),
        'initial-cluster': [0, 1, 2].map((each) => `m${each}=${url(each)}`).join(),
        'heartbeat-interval': '20',
        'election-timeout': '300',
        ...flags,
      },
      {
        log: (_level, message, fields) => void (message === 'refused a peer' && refusals.push(fields?.code)),
      },
    );
    onTestFinished(() => server.stop());
    return server;
  }
  const members = [await start(0), await start(1), await start(2)];
  for (const member of members) await put(member, 'first');
  /** Of the member m2. Its store is at rest, but the member may run. */
  async function copy(to = 'copy'): Promise<void> {
    const { member } = members[2]!.server;
    if (!member.ended) await new Promise((done) => member.store.flush(done));
    cpSync(folder('m2'), folder(to), { recursive: true });
  }
  const isSeenByAll = () =>
    vi.waitFor(() => {
      const { memberId } = members[2]!.server.member;
      for (const { server } of members.slice(0, 2))
        expect(server.member.network.connectedSince(memberId)).not.toBeNull();
    }, PATIENCE);
  return { members, start, copy, folder, refusals, isSeenByAll };
}

const endOf = async (starting: Promise<HttpServer>) =>
  (await starting.then(({ server }) => server.stopped).catch((error) => error))?.message;

test.each(['hot', 'cold'])('a %s copy ends beside its original, and never counts again', async (how) => {
  const { members, start, copy, folder, isSeenByAll } = await cluster();
  if (how === 'cold') await members[2]!.stop();
  await copy();
  if (how === 'cold') members[2] = await start(2);
  await isSeenByAll();
  expect(await endOf(start(2, 'copy', ELSEWHERE))).toContain(IS_COPY);
  await expect(start(2, 'copy', ELSEWHERE)).rejects.toThrow(IS_COPY);
  await put(members[2]!, 'after');
  const { member } = members[1]!.server;
  await vi.waitFor(
    () => expect([...member.guard.sightings.values()]).toMatchObject([{ kind: 'copy' }]),
    PATIENCE,
  );

  // One witness alone is enough, after its restart, and even with the copy at the original's address.
  await Promise.all(members.map((each) => each.stop()));
  rmSync(folder('copy/copy'));
  await start(1);
  expect(await endOf(start(2, 'copy'))).toContain(IS_COPY);
  await put(await start(2), 'last');

  expect(existsSync(folder('m2/copy'))).toBe(false);
});

test('a copy that stood in for its stopped original ends when that returns, which catches up', async () => {
  const { members, start, copy } = await cluster();
  await members[2]!.stop();
  await copy();
  const moved = await start(2, 'copy', ELSEWHERE);
  await put(moved, 'through the copy');

  const original = await start(2);
  expect((await moved.server.stopped)?.message).toContain(IS_COPY);
  await put(original, 'through the original');
  expect(original.server.member.store.revision).toBeGreaterThanOrEqual(6);
});

test('an older folder gives no majority, and is let in once the others have gone on without it', async () => {
  const { members, start, copy, folder, refusals, isSeenByAll } = await cluster();
  await members[2]!.stop();
  await copy('older');
  members[2] = await start(2);
  await isSeenByAll();
  await members[1]!.stop();
  await put(members[0]!, 'that m1 lacks');
  await Promise.all([members[0]!.stop(), members[2].stop()]);

  renameSync(folder('m2'), folder('newer'));
  const [witness, older] = [await start(1), await start(2, 'older')];
  await vi.waitFor(
    () => expect(refusals.filter((code) => code === 'PEER_DUPLICATE')).not.toEqual([]),
    PATIENCE,
  );
  expect(witness.server.member.network.connectedSince(older.server.member.memberId)).toBeNull();

  await start(0);
  await put(older, 'last');
  const { json } = await call(older.port, 'kv/range', { key: b64('that m1 lacks') });
  expect(json.count).toBe('1');
});

test('a folder that was moved while its member was stopped is that member, with one other down', async () => {
  const { members, start, copy } = await cluster();
  await Promise.all([members[1]!.stop(), members[2]!.stop()]);
  await copy('moved');
  const moved = await start(2, 'moved', ELSEWHERE);
  await put(moved, 'elsewhere');
  await moved.stop();
  await put(await start(2, 'moved'), 'back');
});

test('a copy can be forced into a cluster of its own', async () => {
  const { members, start, copy, isSeenByAll } = await cluster();
  await isSeenByAll();
  await copy();
  await endOf(start(2, 'copy', ELSEWHERE));
  const force = () => start(2, 'copy', ELSEWHERE, { 'force-new-cluster': 'true' });
  await expect(force()).rejects.toThrow('refused');
  await expect(start(2, 'copy', ELSEWHERE)).rejects.toThrow(IS_COPY);
  await Promise.all(members.map((each) => each.stop()));
  await put(await force(), 'alone');
});
