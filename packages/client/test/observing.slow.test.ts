/** Endpoints, the state of the connection, and the hook that sees every call. */
import { errorFacts, GrpcStatus, MemberListResponse, RangeResponse } from '@quorate/proto';
import { expect, test, vi } from 'vitest';
import { type CallEnd, type CallStart, connect, toBytes } from '../src/index.ts';
import { answer, grpcServer, refuse, useFakeServers } from './support/fake-servers.ts';

useFakeServers();

const counting = (count: number) => grpcServer((stream) => answer(stream, RangeResponse.encode({ count })));

test.each<[string, (a: string, b: string) => Parameters<typeof connect>[0]]>([
  ['with commas', (a, b) => `${a},${b}`],
  ['with commas and spaces', (a, b) => ({ endpoints: `http://${a}, http://${b},` })],
  ['in an array', (a, b) => [a, b]],
])('endpoints %s are all used', async (_name, target) => {
  await using client = connect(target(await counting(1), await counting(2)));
  const seen = new Set<number>();
  await expect.poll(async () => seen.add(await client.kv.count('k')).size).toBe(2);
});

test('the state of the connection can be read and observed', async () => {
  const endpoint = await grpcServer((stream) => stream.session?.destroy());
  const client = connect([endpoint, '127.0.0.1:1']);
  expect(client.connection.state).toBe('idle');
  const states: string[] = [];
  client.onConnectionChange(({ state }) => state !== states.at(-1) && states.push(state));
  await expect
    .poll(() => client.connection.endpoints)
    .toEqual([
      { endpoint, state: 'connected', failure: null },
      { endpoint: '127.0.0.1:1', state: 'failed', failure: expect.stringContaining('ECONNREFUSED') },
    ]);
  states.length = 0;
  await client.kv.put('k', 'v').catch(() => {});
  // It connects again without another call.
  await expect.poll(() => states.slice(-3)).toEqual(['idle', 'connecting', 'connected']);
  client.close();
  expect(states.at(-1)).toBe('closed');
});

test('the endpoints follow the voters of the member list', async () => {
  const member = () => grpcServer((stream) => answer(stream, MemberListResponse.encode({ members })));
  const seed: string = await member();
  const [second, third]: string[] = [`http://${await member()}`, `http://${await member()}`];
  let members: { clientURLs: string[]; isLearner?: boolean }[] = [
    { clientURLs: [`http://${seed}`] },
    { clientURLs: [second!] },
    { clientURLs: [third!], isLearner: true },
    { clientURLs: [] },
  ];
  await using client = connect({ endpoints: seed, followMembers: true });
  const names = () => client.connection.endpoints.map(({ endpoint }) => endpoint);
  await client.cluster.memberList();
  await expect.poll(names).toEqual([seed, second]);
  members = [{ clientURLs: [third!] }];
  // A connection that is made or lost is a reason to ask again.
  client.onConnectionChange(() => {});
  await expect.poll(names).toEqual([seed, third]);
});

test('the hook sees each call and stream once, with its attempts', async () => {
  let ranges = 0;
  const endpoint = await grpcServer((stream, path) => {
    if (!path.endsWith('/Range'))
      refuse(stream, GrpcStatus.PERMISSION_DENIED, errorFacts.PERMISSION_DENIED.message);
    else if (++ranges === 1) refuse(stream, GrpcStatus.UNAVAILABLE, errorFacts.NO_LEADER.message);
    else answer(stream, RangeResponse.encode({}));
  });
  const seen: (CallStart & CallEnd)[] = [];
  await using client = connect({
    endpoints: endpoint,
    onCall: (start) => (end) => seen.push({ ...start, ...end }),
  });
  await client.kv.get('k');
  await client.kv.put('p', 'v').catch(() => {});
  await client.watch('k').created.catch(() => {});
  const error = { code: 'PERMISSION_DENIED' };
  expect(seen).toMatchObject([
    { service: 'etcdserverpb.KV', method: 'Range', key: toBytes('k'), error: null, attempts: 2, endpoint },
    { method: 'Put', key: toBytes('p'), error, attempts: 1 },
    { method: 'Watch', error },
  ]);
});

test('a hook that throws does not fail the call', async () => {
  using logged = vi.spyOn(console, 'error').mockImplementation(() => {});
  const onCall = () => () => {
    throw new Error('broken');
  };
  await using client = connect({ endpoints: await counting(1), onCall });
  expect(await client.kv.count('k')).toBe(1);
  expect(logged).toHaveBeenCalledOnce();
});
