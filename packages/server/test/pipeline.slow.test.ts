/** The pipeline service: record by record, and as the SDK uses it. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { credentials, Client as GrpcClient, Metadata } from '@grpc/grpc-js';
import { connect, prefix } from '@quorate/client';
import {
  errorFacts,
  GrpcStatus,
  PutRequest,
  pipeline,
  RangeRequest,
  RangeResponse,
  RecordKind,
  RecordWriter,
  readRecords,
} from '@quorate/proto';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { ask, startHttpServer } from './support/http-server.ts';

const [RANGE, PUT] = [0, 1];
const get = (key: string) => [RANGE, RangeRequest.encode({ key: Buffer.from(key) })] as const;
const put = (key: string) => [PUT, PutRequest.encode({ key: Buffer.from(key) })] as const;

async function start(flags: Record<string, string> = {}) {
  const { server, port, stop } = await startHttpServer({ 'bcrypt-cost': '4', ...flags });
  const endpoint = server.addresses[0]!;
  const client = connect({ endpoints: endpoint, callTimeoutMs: 60_000 });
  onTestFinished(async () => {
    client.close();
    await stop();
  });
  await client.kv.get('ready');
  const metric = async (name: string) =>
    Number(
      (await ask(port, '/metrics')).body
        .split('\n')
        .find((line) => line.startsWith(name))!
        .split(' ')
        .at(-1),
    );
  return { server, endpoint, client, metric };
}

function openPipeline(endpoint: string, token?: string) {
  const channel = new GrpcClient(endpoint, credentials.createInsecure(), {
    'grpc.use_local_subchannel_pool': 1,
  });
  const metadata = new Metadata();
  if (token !== undefined) metadata.set('token', token);
  const stream = channel.makeBidiStreamRequest<Buffer, Buffer>(
    pipeline.path,
    (b) => b,
    (b) => b,
    metadata,
  );
  const records: { kind: number; id: number; value: number; payload: Buffer }[] = [];
  stream.on('error', () => {});
  stream.on('data', (message: Buffer) =>
    readRecords(message, (kind, id, value, payload) =>
      records.push({ kind, id, value, payload: Buffer.from(payload) }),
    ),
  );
  const status = new Promise<number>((resolve) => stream.on('status', ({ code }) => resolve(code)));
  onTestFinished(() => {
    stream.cancel();
    channel.close();
  });
  let lastId = 0;
  const writer = new RecordWriter();
  const flush = () => stream.write(Buffer.from(writer.take()));
  const isLast = (kind: number) => kind === RecordKind.REPLY || kind === RecordKind.FAIL;
  return {
    stream,
    records,
    status,
    send(calls: (readonly [method: number, request: Uint8Array])[], timeoutMs = 0) {
      for (const [method, request] of calls)
        writer.add(RecordKind.CALL, ++lastId, timeoutMs, [request], request.length, method);
      flush();
    },
    cancel(id: number) {
      writer.add(RecordKind.CANCEL, id, 0, [], 0);
      flush();
    },
    async next(matches: (record: (typeof records)[number]) => boolean) {
      while (!records.some(matches)) await once(stream, 'data');
      return records.find(matches)!;
    },
    answer(id: number) {
      return this.next((record) => record.id === id && isLast(record.kind));
    },
  };
}

/** Keeps the next write from being proposed until the result is called. */
function holdWrite({ member }: Awaited<ReturnType<typeof start>>['server']) {
  const propose = member.propose.bind(member);
  const held = Promise.withResolvers<Parameters<typeof propose>>();
  vi.spyOn(member, 'propose').mockImplementationOnce((...request) => held.resolve(request));
  return { held: held.promise, release: async () => propose(...(await held.promise)) };
}

describe.each(['0', '1'])('with %s connection threads', (threads) => {
  const flags = { 'transport-threads': threads };

  test('each call has its own result, permissions and metrics', async () => {
    const { endpoint, client, metric } = await start(flags);
    await client.kv.put('open/a', 'value');
    await client.auth.addRole('reader');
    await client.auth.grantPermission('reader', 'read', prefix('open/'));
    for (const name of ['root', 'reader']) {
      await client.auth.addUser(name, 'secret');
      await client.auth.grantRole(name, name);
    }
    await client.auth.enable();
    const reader = openPipeline(endpoint, await client.auth.authenticate('reader', 'secret'));
    const denied = 'grpc_server_handled_total{grpc_code="PermissionDenied",grpc_method="Range"';
    reader.send([get('closed'), get('open/a'), put('open/a')]);
    const refusal = { kind: RecordKind.FAIL, value: GrpcStatus.PERMISSION_DENIED };
    expect(await reader.answer(1)).toMatchObject(refusal);
    expect(`${Buffer.from(RangeResponse.decode((await reader.answer(2)).payload).kvs[0]!.value)}`).toBe(
      'value',
    );
    expect(await reader.answer(3)).toMatchObject(refusal);
    expect(await metric(denied)).toBe(1);

    const stranger = openPipeline(endpoint);
    stranger.send([get('open/a')]);
    expect(`${(await stranger.answer(1)).payload}`).toBe(errorFacts.USER_EMPTY.message);
  });

  test('a call that is slow, timed out or cancelled concerns no other', async () => {
    const { server, endpoint } = await start(flags);
    const calls = openPipeline(endpoint);
    const [first, second] = [holdWrite(server), holdWrite(server)];
    calls.send([put('cancelled')]);
    calls.send([put('late')], 30);
    calls.send([get('k')]);
    expect(await calls.answer(3)).toMatchObject({ kind: RecordKind.REPLY });
    expect(await calls.answer(2)).toMatchObject({
      kind: RecordKind.FAIL,
      value: GrpcStatus.DEADLINE_EXCEEDED,
    });
    calls.cancel(1);
    const caller = (await first.held).at(-1) as { cancelled: boolean };
    await expect.poll(() => caller.cancelled).toBe(true);
    await Promise.all([first.release(), second.release()]);
    calls.stream.end();
    expect(await calls.status).toBe(GrpcStatus.OK);
    expect(calls.records.filter(({ id }) => id === 1)).toEqual([]);
  });

  test('short answers pass long ones, and a client that does not read gets no more calls in', async () => {
    const { endpoint, client, metric } = await start({ ...flags, 'memory-limit': '128MB' });
    const value = Buffer.alloc(1_000_000, 'abcdefg');
    await client.kv.put('large', value);
    const calls = openPipeline(endpoint);
    calls.send([get('large'), get('large'), get('small')]);
    await Promise.all([1, 2, 3].map((id) => calls.answer(id)));
    const ends = calls.records.filter(({ kind }) => kind === RecordKind.REPLY).map(({ id }) => id);
    expect(ends[0]).toBe(3);
    const parts = calls.records.filter(({ id }) => id === 2).map(({ payload }) => payload);
    expect(value.equals(RangeResponse.decode(Buffer.concat(parts)).kvs[0]!.value)).toBe(true);

    calls.stream.pause();
    const ranges = 'etcd_mvcc_range_total';
    const before = await metric(ranges);
    for (let i = 0; i < 60; i++) {
      calls.send([get('large')]);
      await client.kv.put('round trip', '');
    }
    const taken = (await metric(ranges)) - before;
    expect(taken).toBeLessThan(50);
    calls.stream.resume();
    expect(await calls.status).toBe(GrpcStatus.OK);
    expect(await calls.next(({ kind }) => kind === RecordKind.CLOSING)).toMatchObject({ id: 3 + taken });
    await calls.answer(3 + taken);
    await expect.poll(() => metric('quorate_memory_bytes{consumer="responses"}')).toBe(0);
  });

  test('a member that stops answers the calls that it has taken, and says which those are', async () => {
    const { server, endpoint } = await start(flags);
    const [busy, idle] = [openPipeline(endpoint), openPipeline(endpoint)];
    await idle.next(({ kind }) => kind === RecordKind.READY);
    const write = holdWrite(server);
    busy.send([put('taken')]);
    await write.held;
    const stopped = server.stop();
    expect(await busy.next(({ kind }) => kind === RecordKind.CLOSING)).toMatchObject({ id: 1 });
    busy.send([put('not taken')]);
    expect(await idle.status).toBe(GrpcStatus.OK);
    await write.release();
    expect(await busy.answer(1)).toMatchObject({ kind: RecordKind.REPLY });
    expect(await busy.status).toBe(GrpcStatus.OK);
    await stopped;
    expect(busy.records.filter(({ id }) => id === 2)).toEqual([]);
  });
});

test('calls count against --max-concurrent-streams, and the SDK then sends them singly', async () => {
  const { endpoint, client } = await start({ 'max-concurrent-streams': '5' });
  const calls = openPipeline(endpoint);
  calls.send(Array.from({ length: 10 }, () => put('k')));
  expect(await calls.next(({ kind }) => kind === RecordKind.CLOSING)).toMatchObject({ id: 4 });
  await calls.status;
  await Promise.all(Array.from({ length: 400 }, () => client.kv.put('k', 'v')));
  expect((await client.kv.get('k'))?.version).toBe(404);
});

test.each<[string, number[]]>([
  ['a record that is cut off', [1, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 9, 1]],
  ['an unknown method', [1, 99, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0]],
  ['an id that does not ascend', [1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]],
])('%s ends the stream', async (_name, bytes) => {
  const calls = openPipeline((await start()).endpoint);
  calls.stream.write(Buffer.from(bytes));
  expect(await calls.status).toBe(GrpcStatus.INTERNAL);
});

test('the SDK sends a burst on few streams, and each call gets its own answer', async () => {
  const { client } = await start();
  let streams = 0;
  const count = () => streams++;
  subscribe('http2.client.stream.created', count);
  onTestFinished(() => void unsubscribe('http2.client.stream.created', count));
  const large = 'large'.repeat(20_000);
  await client.kv.put('large', large);
  const keys = Array.from({ length: 5_000 }, (_, i) => `key ${i}`);
  const puts = await Promise.all(keys.map((key) => client.kv.put(key, key)));
  const [failed, long, ...gets] = await Promise.all([
    client.kv.put('k', 'v', { lease: 1n }).catch((error: unknown) => error),
    client.kv.get('large'),
    ...keys.map((key) => client.kv.get(key)),
  ]);
  expect(failed).toMatchObject({ code: 'LEASE_NOT_FOUND', outcomeUnknown: false });
  expect(long?.text === large).toBe(true);
  expect(gets.map((kv) => [kv?.text, kv?.modRevision])).toEqual(
    keys.map((key, i) => [key, puts[i]!.header.revision]),
  );
  expect(streams).toBeGreaterThan(0);
  expect(streams).toBeLessThan(keys.length);
});

test('no write of the SDK is lost, repeated or left in doubt when its member stops', async () => {
  const [stopping, other] = [await start(), await start()];
  await using client = connect({ endpoints: [stopping.endpoint, other.endpoint], callTimeoutMs: 60_000 });
  let done = 0;
  const stopped = new AbortController();
  const writer = async () => {
    while (!stopped.signal.aborted) {
      await client.kv.put('k', '');
      if (++done === 1_000) void stopping.server.stop().then(() => stopped.abort());
    }
  };
  using proposed = vi.spyOn(stopping.server.member, 'propose');
  await Promise.all(Array.from({ length: 32 }, writer));
  const taken = proposed.mock.calls.filter(([{ kind }]) => kind === 'put').length;
  expect(taken + (await other.client.kv.get('k'))!.version).toBe(done);
});
