/** The cases whose load comes from etcd's Go client. */
import type { Case, Group } from './cases.ts';
import type { GoLoad } from './go-generator.ts';

const K = 1_000;
const M = 1_000_000;
const USUAL = { connections: 8, callers: 64, keys: 100 * K, valueBytes: 256, items: 0 };
const LONE = { connections: 1, callers: 1 };
/** Keys as Kubernetes has them, and over twice the data that the range cache holds. */
const PODS = { keys: 50 * K, valueBytes: 1_500, callers: 8 };
/** The everyday load of a small Kubernetes cluster. */
const STEADY = { connections: 60, keys: 3 * K, valueBytes: 2_000, items: 50 };
const PRODUCTION = { connections: 9, keys: 6_400, valueBytes: 5 * K };

function go(name: string, workload: GoLoad['workload'], load: Partial<GoLoad> = {}, unit = 'calls'): Case {
  return { name, unit, kind: 'go', load: { ...USUAL, workload, ...load } };
}

const alone = (one: Case, more: Partial<Group> = {}): Group => ({ name: one.name, cases: [one], ...more });

const production = (name: string, load: Partial<GoLoad> = {}): Group =>
  alone(go(`production: ${name}`, 'production', { ...PRODUCTION, ...load }), { members: 3, tls: true });

export const goGroups: readonly Group[] = [
  production('5 kB'),
  production('1 kB', { valueBytes: K }),
  production('20 kB', { valueBytes: 20 * K }),
  production('500 writes a second of 5 kB', { items: 500 }),
  production('500 writes a second of 256 bytes', { items: 500, valueBytes: 256 }),
  alone(go('clientv3: put, 1 client', 'put', LONE), { hasFloor: true }),
  alone(go('clientv3: put, 64 clients', 'put'), { hasFloor: true }),
  alone(go('clientv3: put, 256 clients', 'put', { callers: 256 }), { hasFloor: true }),
  {
    name: 'clientv3: 100k keys',
    hasFloor: true,
    fill: { keys: 100 * K },
    cases: [
      go('clientv3: get, linearizable, 64 clients', 'get'),
      go('clientv3: get with a deadline, 64 clients', 'timed-get'),
      go('clientv3: range of 100 keys', 'range'),
      go('clientv3: txn, compare and put, 64 clients', 'txn'),
    ],
  },
  alone(go('clientv3: short ranges and puts', 'short-ranges'), { fill: { keys: 100 * K } }),
  {
    name: 'lists: 50k pods that change',
    cases: [
      go('lists: a namespace of 250 pods', 'list', PODS),
      go('lists: the oldest pod of a namespace', 'list-oldest', PODS),
      go('lists: the last of all pods', 'list-last', PODS),
      go('lists: all keys without values', 'list-keys', { ...PODS, callers: 1 }),
      go('lists: sorted keys without values', 'list-sorted', { ...PODS, callers: 1 }),
      go('lists: sorted keys in a transaction', 'list-sorted-txn', { ...PODS, callers: 1 }),
      go('lists: the count at an old revision', 'list-count', { ...PODS, callers: 1 }),
      go('lists: all pods as a stream', 'list-stream', { ...PODS, callers: 1 }),
      go('lists: all pods in a transaction', 'list-txn', { ...PODS, callers: 1 }),
      go('lists: the first ten pods by value', 'list-lowest', { ...PODS, callers: 1 }),
    ],
  },
  {
    name: 'beside: 100k keys',
    fill: { keys: 100 * K },
    cases: [
      go('beside a scan: get, 1 client', 'get-beside-scans', { ...LONE, items: 1 }),
      go('beside 8 scans: get, 1 client', 'get-beside-scans', { ...LONE, items: 8 }),
      go('beside a save: get, 1 client', 'get-beside-saves', { ...LONE, items: 1 }),
      go('beside scrapes: get, 1 client', 'get-beside-scrapes', { ...LONE, items: 1 }),
      go('beside 3 saves: put, 1 client', 'put-beside-saves', { ...LONE, items: 3 }),
      go('beside 8 scans: put, 64 clients', 'put-beside-scans', { items: 8 }),
    ],
  },
  {
    name: 'history: 100k keys',
    fill: { keys: 100 * K },
    cases: [
      go('history: a watch of one key resumes, 4 clients', 'resume', { callers: 4 }),
      go('history: a watch of one key resumes, 64 clients', 'resume'),
      go('history: the count before a delete', 'count-gone', LONE),
    ],
  },
  alone(
    go('history: the count of keys created 20 times', 'count-gone', { keys: 2 * K, items: 19, callers: 8 }),
    {
      fill: { keys: 2 * K },
    },
  ),
  alone(
    go('history: puts of about 6 kB after six compactions', 'aged', {
      connections: 1,
      valueBytes: 6 * K,
      items: 6,
    }),
  ),
  {
    name: 'store: 300k keys',
    fill: { keys: 300 * K },
    cases: [
      go('store: range of 100 of 300k keys', 'range', { keys: 300 * K }),
      go('store: HashKV', 'hash-kv', LONE),
      go('store: Hash', 'hash', LONE),
      go('store: 100 gets of empty prefixes', 'empty-gets', { keys: 300 * K, callers: 8 }),
      go('store: 100 deletes of empty prefixes', 'empty-deletes', { keys: 300 * K, callers: 8 }),
      go('store: 50 compares of prefixes', 'prefix-compares', { keys: 300 * K, callers: 8 }),
    ],
  },
  // With this limit, the store is too large to take it for granted that any delete fits into memory.
  alone(go('store: a prefix delete that is not taken', 'untaken-delete', LONE), {
    fill: { keys: 300 * K },
    ourFlags: ['--memory-limit=512MB'],
  }),
  alone(go('store: 1,000 keys of 4 kB come and go', 'long-keys', { ...LONE, keys: K })),
  alone(go('store: a list of 100k leases', 'list-leases', { ...LONE, items: 100 * K })),
  alone(
    go('store: the past of 100 keys with 1,000 versions', 'list-past', { keys: 100, items: K, callers: 4 }),
  ),
  alone(
    go('store: past keys without their 200 kB', 'list-past-keys', {
      keys: 500,
      items: 2,
      valueBytes: 200 * K,
      callers: 4,
    }),
  ),
  alone(
    go('store: the past count of 50k changed keys', 'list-past-count', {
      keys: 50 * K,
      items: 2,
      callers: 4,
    }),
  ),
  alone(go('store: the 20k keys of a lease', 'list-lease', { ...LONE, keys: 20 * K })),
  alone(go('steady: 50 calls a second', 'steady', STEADY)),
  alone(go('steady: 50 calls a second, three members', 'steady', STEADY), { members: 3 }),
  alone(go('clientv3: a queue, 8 clients', 'queue', { callers: 8 }, 'items')),
  {
    name: 'short streams',
    fill: { keys: K },
    cases: [
      go('short streams: one renewal each, 64 clients', 'renew'),
      go('short streams: one watch each, 64 clients', 'resume', { connections: 64, keys: K }),
    ],
  },
  alone(go('clientv3: /metrics', 'scrape', LONE)),
  alone(go('clientv3: /health on new connections, 8 clients', 'health', { connections: 1, callers: 8 })),
  alone(go('clientv3: a new client for each get', 'one-call', { connections: 1, callers: 8 })),
  alone(go('clientv3: a new client for each get, TLS', 'one-call', { connections: 1, callers: 8 }), {
    tls: true,
  }),
  {
    name: 'cluster: three members',
    members: 3,
    fill: { keys: 100 * K },
    cases: [
      go('cluster: get at a follower, 1 client', 'get', LONE),
      go('cluster: get, 64 clients', 'get'),
      go('cluster: put at a follower, 1 client', 'put', LONE),
      go('cluster: put, 64 clients', 'put'),
      go('cluster: gets and puts, 64 clients', 'mixed'),
      go('cluster: renewal at a follower, 1 client', 'renew', LONE),
      go('cluster: renewal, 64 clients', 'renew'),
      go('cluster: one lock, 32 clients', 'lock', { callers: 32 }, 'turns'),
    ],
  },
  ...oneSlowDisk(process.env.QUORATE_SLOW_VOLUME),
  {
    name: 'apart: three members, 10 ms a round trip',
    members: 3,
    roundTripMs: 10,
    fill: { keys: 100 * K },
    cases: [
      go('apart: get, 64 clients', 'get'),
      go('apart: put at a follower, 1 client', 'put', LONE),
      go('apart: put, 64 clients', 'put'),
      go('apart: gets and puts, 64 clients', 'mixed'),
      go('apart: renewal at a follower, 1 client', 'renew', LONE),
      go('apart: renewal, 64 clients', 'renew'),
      go('apart: one lock, 32 clients', 'lock', { callers: 32 }, 'turns'),
    ],
  },
  // As most clients in production call.
  {
    name: 'clientv3: TLS, 100k keys',
    tls: true,
    fill: { keys: 100 * K },
    cases: [
      go('clientv3: TLS, get with a deadline, 64 clients', 'timed-get'),
      go('clientv3: TLS, txn, compare and put, 64 clients', 'txn'),
    ],
  },
  // Judged by the main thread's CPU time, which is what limits a machine with more cores.
  {
    name: 'threads: 100k keys',
    ourFlags: ['--transport-threads=2'],
    fill: { keys: 100 * K },
    cases: [
      go('threads: get, linearizable, 64 clients', 'get'),
      go('threads: get, linearizable, 1,024 clients', 'get', { callers: 1024 }),
      go('threads: get, linearizable, 1 client', 'get', LONE),
      go('threads: range of 100 keys', 'range'),
      go('threads: put, 64 clients', 'put'),
      go('threads: put, 1,024 clients', 'put', { callers: 1024 }),
      go('threads: JSON get, 1 client', 'json-get', LONE),
      go('threads: JSON get, 32 clients', 'json-get', { connections: 1, callers: 32 }),
      go('threads: /health on new connections, 8 clients', 'health', { connections: 1, callers: 8 }),
      go('threads: a new client for each get', 'one-call', { connections: 1, callers: 8 }),
    ],
  },
  alone(go('clientv3: 100 watchers of a prefix', 'fan-out', { items: 100, callers: 8 }, 'events')),
  alone(go('clientv3: 1,000 watchers of a prefix', 'fan-out', { items: K, callers: 8 }, 'events')),
  alone(go('events: previous values beside bulk writers', 'flood', { keys: K, callers: 16 }, 'events')),
  alone(go('history: the survivors of 60k keys', 'survivors', { keys: 60 * K, callers: 4 }), {
    fill: { keys: 300 * K },
  }),
  alone(go('clientv3: memory, 40,000 puts and reads', 'put-and-read', { keys: 40 * K }), { hasFloor: true }),
  alone(go('clientv3: memory, the same and then 1,000 watchers', 'put-and-read', { keys: 40 * K, items: K })),
  alone(go('clientv3: memory, 10,000 keys under full load', 'mixed', { keys: 10 * K, callers: 256 }), {
    fill: { keys: 10 * K },
  }),
  alone(go('clientv3: put of 64 kB, 64 clients', 'put', { keys: K, valueBytes: 65_536 }), { hasFloor: true }),
  ...[100, 1_000].map((kB) => ({
    name: `large: ${kB} kB`,
    fill: { keys: 50, valueBytes: kB * K },
    cases: [
      go(`large: get of ${kB} kB, 8 clients`, 'get', { callers: 8, keys: 50, valueBytes: kB * K }),
      go(`large: put of ${kB} kB, 8 clients`, 'put', { callers: 8, keys: 50, valueBytes: kB * K }),
    ],
  })),
  alone(go('large: 500 clients get the same 1000 kB', 'get', { callers: 500, keys: 1, valueBytes: M }), {
    fill: { keys: 1, valueBytes: M },
  }),
  alone(go('large: conflicts that return 1000 kB', 'conflict', { callers: 16, keys: 50, valueBytes: M }), {
    fill: { keys: 50, valueBytes: M },
  }),
  ...[10, 100].flatMap((kB) => {
    const fill = { keys: (20 * K) / kB, valueBytes: kB * K };
    return [
      alone(go(`events: a watch catches up on 20 MB in values of ${kB} kB`, 'replay', { ...LONE, ...fill }), {
        fill,
      }),
      alone(
        go(
          `events: 3 watchers of values of ${kB} kB`,
          'fan-out',
          { ...fill, items: 3, callers: 8 },
          'events',
        ),
      ),
    ];
  }),
  ...[0, 2].flatMap((threads) =>
    [10, 40].map((kB) =>
      alone(
        go(
          `events: 100 watchers of values of ${kB} kB, ${threads} threads`,
          'fan-out',
          { keys: K, valueBytes: kB * K, items: 100, callers: 8 },
          'events',
        ),
        { ourFlags: [`--transport-threads=${threads}`] },
      ),
    ),
  ),
  alone(go('large: 400 clients put 1000 kB', 'put', { callers: 400, keys: 50, valueBytes: M })),
  alone(go('large: 400 clients get different 1000 kB', 'get', { callers: 400, keys: 400, valueBytes: M }), {
    fill: { keys: 400, valueBytes: M },
  }),
  ...[0, 2].map((threads) => {
    const valueBytes = 10 * K;
    const name = `large: 400 connections list the same 1 MB, ${threads} threads`;
    const ourFlags = [`--transport-threads=${threads}`];
    return alone(go(name, 'range', { keys: 101, valueBytes, callers: 400, connections: 400 }), {
      fill: { keys: K, valueBytes },
      ourFlags,
    });
  }),
  ...['large: a delete of 400k keys', 'large: a watched delete of 400k keys'].map((name, watchers) =>
    alone(go(name, 'delete', { keys: 400 * K, items: watchers }, 'keys'), { fill: { keys: 400 * K } }),
  ),
  alone(go('large: a delete of 400k keys in a txn', 'delete-txn', { keys: 400 * K }, 'keys'), {
    fill: { keys: 400 * K },
  }),
  alone(go('large: a delete of 400k keys that returns them', 'delete-prev', { keys: 400 * K }, 'keys'), {
    fill: { keys: 400 * K },
  }),
  alone(go('clientv3: put, 64 clients, 1M keys', 'put', { keys: M }), { fill: { keys: M } }),
  alone(go('clientv3: put, 64 clients, 5M keys', 'put', { keys: 5 * M }), {
    fill: { keys: 5 * M },
    repeats: 1,
  }),
  alone(
    go(
      'scale: 100,000 idle watches, 1,000 connections',
      'idle-watches',
      { items: 100 * K, connections: K },
      'watches',
    ),
  ),
  alone(go('scale: 100,000 leases kept alive', 'leases', { items: 100 * K, callers: 256 }, 'renewals')),
  alone(go('scale: 10,000 TLS connections', 'connections', { connections: 10 * K }, 'connections'), {
    tls: true,
    hasFloor: true,
  }),
  alone(
    go(
      'scale: 3,000 clients connect beside scans',
      'reconnect',
      { items: 3 * K, callers: 16 },
      'connections',
    ),
    {
      fill: { keys: 50 * K },
    },
  ),
  alone(go('scale: 5M keys of 1 kB, gets and puts', 'mixed', { keys: 5 * M, valueBytes: K }), {
    fill: { keys: 5 * M, valueBytes: K },
    ourFlags: ['--memory-limit=512MB'],
    repeats: 1,
  }),
];

/**
 * @param volume a folder on a slow disk, as `slow-disk/run` names one. Without it, there are no such groups.
 */
function oneSlowDisk(volume: string | undefined): Group[] {
  if (volume === undefined) return [];
  return (['leader', 'follower'] as const).map((role) => ({
    name: `slow ${role}: three members`,
    members: 3,
    slowDisk: { role, volume },
    fill: { keys: K },
    cases: [
      go(`slow ${role}: put at a follower, 1 client`, 'put', { ...LONE, keys: K }),
      go(`slow ${role}: put, 64 clients`, 'put', { keys: K }),
      go(`slow ${role}: gets and puts, 64 clients`, 'mixed', { keys: K }),
    ],
  }));
}
