/**
 * The benchmark cases. For each repetition and server, a group starts on a fresh folder, preloads it and runs
 * its cases in order, so that read-only cases share one preload.
 *
 * Clients are spread over connections as a service's instances would: 64 clients are 8 processes of 8
 * callers.
 */
import { goGroups } from './go-cases.ts';
import type { GoLoad } from './go-generator.ts';
import type { KeyOrder, Share } from './load/job.ts';
import type { Operation } from './load/operations.ts';

export interface Group {
  readonly name: string;
  /** Cluster size, 1 by default. All members run locally. */
  readonly members?: number;
  /** Added between the members by a proxy. Clients connect directly. */
  readonly roundTripMs?: number;
  /** One member, which gets this role, has its data in that folder. */
  readonly slowDisk?: { readonly role: 'leader' | 'follower'; readonly volume: string };
  readonly fill?: Fill;
  /** The load connects over TLS. A cluster also has it between members, and knows users by certificate. */
  readonly tls?: true;
  /** Authentication is on, and the calls of closed and open loops carry a token. */
  readonly accounts?: Accounts;
  /** The group is not run against etcd. */
  readonly oursOnly?: true;
  /** Our server backs up continuously to a folder on the same disk. */
  readonly backup?: true;
  /** The null server can run this group. */
  readonly hasFloor?: true;
  /** Further flags for our server. */
  readonly ourFlags?: readonly string[];
  /** Caps the repetitions, for a group that takes minutes to preload. */
  readonly repeats?: number;
  readonly cases: readonly Case[];
}

export interface Accounts {
  /** Each has a role of its own. */
  readonly users: number;
  /** How many of them have a password; at least one. */
  readonly withPassword: number;
}

export interface Fill {
  /** Number of keys to preload, up to 100 per transaction. */
  readonly keys: number;
  /** Size of their values, `VALUE_BYTES` by default. */
  readonly valueBytes?: number;
  /** Number of versions to write to one extra key. */
  readonly versionsOfOneKey?: number;
  /** Number of single puts to random keys, which creates history for compactions to remove. */
  readonly puts?: number;
}

interface Common {
  /** Unique; what the table shows and what `--only` matches. */
  readonly name: string;
  /** The unit of throughput, if it is not calls. */
  readonly unit?: string;
}

export interface Clients {
  readonly connections: number;
  readonly perConnection: number;
}

export type Case =
  | (Common & {
      readonly kind: 'closed';
      readonly clients: Clients;
      readonly mix: readonly Share[];
      /** Spreads connections round-robin over the members. By default they all go to the leader. */
      readonly at?: 'all members';
      readonly meanwhile?: Meanwhile;
    })
  /** Open loop at a share of the peak that the real etcd reached in the closed-loop case `peakOf`. */
  | (Common & {
      readonly kind: 'open';
      readonly connections: number;
      readonly peakOf: string;
      readonly share: number;
      readonly mix: readonly Share[];
      readonly meanwhile?: Meanwhile;
    })
  | (Common & {
      readonly kind: 'watch';
      readonly connections: number;
      readonly watchers: number;
      readonly on: 'prefix' | 'own-key';
      readonly ratePerSec: number;
    })
  | (Common & { readonly kind: 'keep-alive'; readonly clients: Clients; readonly leases: number })
  /** The load comes from etcd's Go client. */
  | (Common & { readonly kind: 'go'; readonly load: GoLoad })
  /** No load and no probe: measures the CPU time of an idle server. */
  | (Common & { readonly kind: 'idle' })
  /** kill -9, start again on the same folder, until the first linearizable get is answered. */
  | (Common & { readonly kind: 'restart' });

/**
 * Background work that another client repeats during the measurement. `compact-history` runs only once, from
 * the start of the measurement until physical removal is complete.
 */
export type Meanwhile = 'lists' | 'compact' | 'compact-history' | 'defragment' | 'snapshot';

export const VALUE_BYTES = 256;
const K = 1_000;
const M = 1_000_000;

const ONE: Clients = { connections: 1, perConnection: 1 };
const FEW: Clients = { connections: 2, perConnection: 2 };
const C64: Clients = { connections: 8, perConnection: 8 };
const C256: Clients = { connections: 16, perConnection: 16 };
const C1000: Clients = { connections: 50, perConnection: 20 };

const random = (keys: number): KeyOrder => ({ order: 'random', keys });
const share = (operation: Operation, keys: KeyOrder, weight = 1): Share => ({ operation, keys, weight });
const put = (keys: number, weight = 1) =>
  share({ kind: 'put', valueBytes: VALUE_BYTES }, random(keys), weight);
const get = (keys: number, weight = 1) => share({ kind: 'get', serializable: false }, random(keys), weight);

function groupOf64(name: string, part: Share): Group {
  return { name, cases: [{ name, kind: 'closed', clients: C64, mix: [part] }] };
}

function putGroup(clients: number, spread: Clients): Group {
  const name = `put, ${clients} client${clients === 1 ? '' : 's'}`;
  return { name, cases: [{ name, kind: 'closed', clients: spread, mix: [put(M)] }] };
}

/** Determines the revision after a preload: a new store starts at 1, and each transaction adds one. */
export const PUTS_PER_TXN = 100;
const filledRevision = (keys: number) => 1 + Math.ceil(keys / PUTS_PER_TXN);

export const groups: readonly Group[] = [
  ...goGroups,
  // The Go client is too slow to make large batches of gets.
  {
    name: 'threads: 20k keys',
    ourFlags: ['--transport-threads=2'],
    fill: { keys: 20 * K },
    cases: [C64, C256, C1000].map((clients) => ({
      name: `threads: cached get, ${clients.connections * clients.perConnection} clients`,
      kind: 'closed',
      clients,
      mix: [get(20 * K)],
    })),
  },
  putGroup(1, ONE),
  putGroup(64, C64),
  { ...groupOf64('put over TLS, 64 clients', put(M)), tls: true },
  {
    ...groupOf64('put as one of 10,000 users, 64 clients', put(M)),
    accounts: { users: 10 * K, withPassword: 1 },
    // It is compared with our own put without authentication.
    oursOnly: true,
  },
  {
    ...groupOf64('repeated login, 64 clients', share({ kind: 'login' }, random(64))),
    accounts: { users: 64, withPassword: 64 },
  },
  putGroup(256, C256),
  {
    name: 'put with backups',
    backup: true,
    oursOnly: true,
    cases: [{ name: 'put, 256 clients, with backups', kind: 'closed', clients: C256, mix: [put(M)] }],
  },
  putGroup(1_000, C1000),
  {
    name: 'put at a rate',
    cases: [
      {
        name: "put, open loop at 50 % of etcd's peak",
        kind: 'open',
        connections: 16,
        peakOf: 'put, 256 clients',
        share: 0.5,
        mix: [put(M)],
      },
    ],
  },
  {
    name: 'reads of 100k keys',
    fill: { keys: 100 * K },
    cases: [
      { name: 'get, linearizable, 1 client', kind: 'closed', clients: ONE, mix: [get(100 * K)] },
      { name: 'get, linearizable, 64 clients', kind: 'closed', clients: C64, mix: [get(100 * K)] },
      { name: 'get, linearizable, 256 clients', kind: 'closed', clients: C256, mix: [get(100 * K)] },
      {
        name: 'get, serializable, 256 clients',
        kind: 'closed',
        clients: C256,
        mix: [share({ kind: 'get', serializable: true }, random(100 * K))],
      },
      {
        name: 'range of 100 keys of 100k',
        kind: 'closed',
        clients: C64,
        mix: [share({ kind: 'range', span: 100 }, random(100 * K - 100))],
      },
      {
        name: 'range of 10,000 keys of 100k',
        kind: 'closed',
        clients: FEW,
        mix: [share({ kind: 'range', span: 10 * K }, random(90 * K))],
      },
      {
        name: 'list of 100k keys in pages of 500, fixed revision',
        unit: 'pages',
        kind: 'closed',
        clients: FEW,
        mix: [
          share(
            { kind: 'page', limit: 500, revision: filledRevision(100 * K) },
            { order: 'steps', keys: 100 * K, step: 500 },
          ),
        ],
      },
      {
        name: 'mixed 90 % get, 10 % put, 256 clients',
        kind: 'closed',
        clients: C256,
        mix: [get(100 * K, 9), put(100 * K, 1)],
      },
      ...(
        [
          [64, C64],
          [256, C256],
        ] as const
      ).map(
        ([clients, spread]): Case => ({
          name: `txn: compare and put, ${clients} clients`,
          kind: 'closed',
          clients: spread,
          mix: [share({ kind: 'compare-and-put', valueBytes: VALUE_BYTES }, random(100 * K))],
        }),
      ),
      {
        name: 'put, 64 clients, beside lists of 100k keys',
        kind: 'closed',
        clients: C64,
        mix: [put(100 * K)],
        meanwhile: 'lists',
      },
    ],
  },
  {
    name: '1M keys',
    fill: { keys: M },
    cases: [
      {
        name: 'count of 1M keys',
        kind: 'closed',
        clients: FEW,
        mix: [share({ kind: 'count' }, random(1))],
      },
      { name: 'at rest, 1M keys', kind: 'idle' },
      { name: 'put, 64 clients, 1M keys', kind: 'closed', clients: C64, mix: [put(M)] },
      { name: 'restart, 1M keys', kind: 'restart' },
      {
        name: 'put, 64 clients, 1M keys, beside compactions',
        kind: 'closed',
        clients: C64,
        mix: [put(M)],
        meanwhile: 'compact',
      },
      {
        name: 'put, 64 clients, 1M keys, beside snapshots',
        kind: 'closed',
        clients: C64,
        mix: [put(M)],
        meanwhile: 'snapshot',
      },
      {
        name: 'put, 64 clients, 1M keys, beside defragmentation',
        kind: 'closed',
        clients: C64,
        mix: [put(M)],
        meanwhile: 'defragment',
      },
    ],
  },
  {
    name: 'compaction of 1M revisions',
    fill: { keys: M, puts: M },
    cases: [
      {
        name: 'put, 64 clients, beside the compaction of 1M revisions',
        kind: 'closed',
        clients: C64,
        mix: [put(M)],
        meanwhile: 'compact-history',
      },
    ],
  },
  {
    name: 'old revision',
    fill: { keys: K, versionsOfOneKey: M },
    cases: [
      {
        name: 'list of 1,000 keys at an old revision, one more key with 1M versions',
        kind: 'closed',
        clients: FEW,
        mix: [share({ kind: 'list-at', revision: filledRevision(K) }, random(1))],
      },
    ],
  },
  {
    name: 'leases',
    cases: [
      {
        name: 'lease grant, 64 clients',
        kind: 'closed',
        clients: C64,
        mix: [share({ kind: 'lease-grant' }, random(1))],
      },
      { name: 'lease keep-alive, 64 clients, 1,000 leases', kind: 'keep-alive', clients: C64, leases: K },
    ],
  },
  ...(
    [
      [1, 'prefix', 2_000],
      [100, 'prefix', 200],
      [1_000, 'prefix', 20],
      [10_000, 'own-key', 2_000],
    ] as const
  ).map(([watchers, on, ratePerSec]): Group => {
    const where = on === 'prefix' ? 'on a prefix' : 'on keys of their own';
    const name = `watch: ${watchers.toLocaleString('en')} ${where}, ${ratePerSec.toLocaleString('en')} puts/s`;
    return {
      name,
      cases: [{ name, unit: 'events', kind: 'watch', connections: 10, watchers, on, ratePerSec }],
    };
  }),
  {
    name: 'put of 64 kB, 64 clients',
    cases: [
      {
        name: 'put of 64 kB, 64 clients',
        kind: 'closed',
        clients: C64,
        mix: [share({ kind: 'put', valueBytes: 65_536 }, random(K))],
      },
    ],
  },
  {
    name: 'three members',
    members: 3,
    fill: { keys: 100 * K },
    cases: (
      [
        ['put, 64 clients', put(100 * K)],
        ['get, linearizable, 64 clients', get(100 * K)],
      ] as const
    ).flatMap(([what, part]): Case[] => {
      const closed = { kind: 'closed', clients: C64, mix: [part] } as const;
      return [
        { ...closed, name: `${what} at the leader of three members` },
        { ...closed, name: `${what} at all of three members`, at: 'all members' },
      ];
    }),
  },
  { name: 'at rest', cases: [{ name: 'at rest, empty', kind: 'idle' }] },
  ...[100 * K, 5 * M].map((keys): Group => {
    const name = `restart, ${keys === 5 * M ? '5M' : '100k'} keys`;
    const puts = {
      name: 'put, 64 clients, 5M keys',
      kind: 'closed',
      clients: C64,
      mix: [put(keys)],
    } as const;
    const restart = { name, kind: 'restart' } as const;
    if (keys < M) return { name, fill: { keys }, cases: [restart] };
    return { name, fill: { keys }, repeats: 1, cases: [restart, puts] };
  }),
];

/** Scales the groups down to about a second each, for a smoke test. */
export function quick(all: readonly Group[]): Group[] {
  const fewer = (keys: number) => Math.min(keys, 2_000);
  return all.map((group) => ({
    ...group,
    ...(group.accounts === undefined ? {} : { accounts: { users: 20, withPassword: 2 } }),
    ...(group.fill === undefined
      ? {}
      : {
          fill: {
            keys: fewer(group.fill.keys),
            ...(group.fill.versionsOfOneKey === undefined ? {} : { versionsOfOneKey: 2_000 }),
            ...(group.fill.puts === undefined ? {} : { puts: 2_000 }),
          },
        }),
    cases: group.cases.map((one): Case => {
      if (one.kind === 'go') {
        const { keys, items, connections } = one.load;
        const less = {
          keys: fewer(keys),
          items: Math.min(items, 100),
          connections: Math.min(connections, 8),
        };
        return { ...one, load: { ...one.load, ...less } };
      }
      if (one.kind === 'watch') return { ...one, watchers: Math.min(one.watchers, 100), ratePerSec: 20 };
      if (one.kind === 'keep-alive') return { ...one, leases: 100 };
      if (one.kind !== 'closed' && one.kind !== 'open') return one;
      const mix = one.mix.map((part) => {
        const { operation, keys } = part;
        const inFill = group.fill === undefined ? keys.keys : Math.min(keys.keys, fewer(group.fill.keys));
        if (operation.kind === 'login') return { ...part, keys: random(2) };
        if (operation.kind === 'range') {
          const span = Math.min(operation.span, 1_000);
          return { ...part, operation: { ...operation, span }, keys: random(Math.max(1, inFill - span)) };
        }
        if (operation.kind === 'page') {
          return {
            ...part,
            operation: { ...operation, revision: filledRevision(inFill) },
            keys: { ...keys, keys: inFill },
          };
        }
        return { ...part, keys: { ...keys, keys: inFill } };
      });
      return { ...one, mix };
    }),
  }));
}
