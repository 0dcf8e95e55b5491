/**
 * The one table of what clients can make a member hold. It gives the tree of budgets, their metrics, and
 * their rows in `docs/limits.md`. To bound a new kind of buffer, add a row here and reserve in its account.
 */
import { Budget, type BudgetClock } from '@quorate/runtime';
import { shareOf } from './memory.ts';

interface Account {
  /** Its part of the memory that grows with the load. The parts add up to more than the whole. */
  readonly share: number;
  /** Its size where memory is plentiful. */
  readonly maxMiB: number;
  /** It has room for so many of the largest requests, under any limit. */
  readonly minRequests?: number;
  /** How long it bears with a stalled client when it is full. */
  readonly maxStallMs?: number;
  readonly holds: string;
  readonly whenFull: string;
}

// biome-ignore format: a table
export const ACCOUNTS = {
  requests: { share: 1 / 8, maxMiB: 256, minRequests: 4,
    holds: 'gRPC requests that are unfinished, or wait behind unread responses',
    whenFull: 'Calls fail with UNAVAILABLE or REFUSED_STREAM.' },
  http_requests: { share: 1 / 8, maxMiB: 64, minRequests: 4,
    holds: 'unfinished HTTP bodies and WebSocket messages',
    whenFull: 'They get status 429, or error 300 from `/v2/keys`. Nothing was written.' },
  uploads: { share: 1 / 32, maxMiB: 32, maxStallMs: 1_000,
    holds: 'the declared sizes of large requests that are being received',
    whenFull: 'They wait for their turn. One that stalls for 1 s loses its turn, and goes on without it.' },
  denied_calls: { share: 1 / 4, maxMiB: 128, minRequests: 4,
    holds: 'calls that wait for their token to be checked, or for the member to catch up after a denial',
    whenFull: 'They fail with `too many requests`.' },
  waiting_calls: { share: 1 / 8, maxMiB: 256, minRequests: 4,
    holds: 'calls that wait for a quorum, for room for their answer or for the limit of their user, and brief HTTP requests for recipes',
    whenFull: 'They fail with `too many requests`.' },
  proposals: { share: 1 / 6, maxMiB: 256, minRequests: 4,
    holds: 'writes that are not applied yet',
    whenFull: 'Writes fail with `too many requests`.' },
  large_writes: { share: 1 / 32, maxMiB: 1,
    holds: 'those of them that have 16 KiB or more, while several users are calling',
    whenFull: 'They wait, and users take turns.' },
  write_results: { share: 1 / 16, maxMiB: 64,
    holds: 'the previous values and ranges that such writes will return',
    whenFull: 'Those writes wait.' },
  reads: { share: 1 / 16, maxMiB: 64,
    holds: 'the results of reads that are running',
    whenFull: 'Large reads wait.' },
  responses: { share: 1 / 4, maxMiB: 256, minRequests: 4,
    holds: 'unread gRPC responses',
    whenFull: '[Large answers slow down](#clients-that-read-slowly), and stalled streams are reset.' },
  http_responses: { share: 1 / 8, maxMiB: 64, maxStallMs: 10_000,
    holds: 'unread HTTP responses',
    whenFull: 'Large answers over HTTP wait. A client that takes nothing for 10 s is cut off.' },
  recipes: { share: 1 / 4, maxMiB: 256,
    holds: 'HTTP requests for recipes that may wait, such as long polls, at 24 KiB each',
    whenFull: 'They get status 429.' },
  watches: { share: 1 / 2, maxMiB: 4096,
    holds: 'open watches, at 512 bytes more than their keys',
    whenFull: 'A new watch is cancelled with `too many requests`, and a warning names its client.' },
  replays: { share: 1 / 4, maxMiB: 256,
    holds: 'unread events of watches that catch up',
    whenFull: 'Slow watches catch up in small steps.' },
  lock_keys: { share: 1 / 3, maxMiB: 3072,
    holds: 'the keys in the queues of locks and elections, at 128 bytes more than their length',
    whenFull: '`Lock`, `Campaign` and `Observe` fail with RESOURCE_EXHAUSTED.' },
  lock_calls: { share: 1 / 6, maxMiB: 1536, minRequests: 4,
    holds: 'the names and values of such calls that wait',
    whenFull: 'They fail with `too many requests`.' },
  inspections: { share: 1 / 16, maxMiB: 64, minRequests: 8,
    holds: 'running calls for history, usage, search and top',
    whenFull: 'They fail with `too many requests`.' },
  audit_log: { share: 1 / 32, maxMiB: 32,
    holds: 'lines of the audit log that are not written yet',
    whenFull: 'Further lines are lost, and the log says how many.' },
  range_cache: { share: 1 / 16, maxMiB: 32,
    holds: 'ranges that were read lately',
    whenFull: 'The oldest are dropped.' },
} as const satisfies Record<string, Account>;

export type AccountName = keyof typeof ACCOUNTS;
export type Accounts = Readonly<Record<AccountName, Budget>>;

/** The sizes that the accounts follow. Without `memoryBytes`, there is no limit. */
export interface MemorySizes {
  readonly memoryBytes?: number | undefined;
  readonly maxRequestBytes: number;
}

/** All accounts together may take this part. The rest is room for garbage. */
const ROOT_SHARE = 7 / 8;

export function accountBytes(name: AccountName, sizes: MemorySizes): number {
  const { share, maxMiB, minRequests = 0 }: Account = ACCOUNTS[name];
  const bytes = Math.min(shareOf(sizes.memoryBytes ?? Number.POSITIVE_INFINITY, share), maxMiB * 1024 * 1024);
  return Math.max(bytes, minRequests * sizes.maxRequestBytes);
}

export function openAccounts(clock: BudgetClock, sizes: MemorySizes): Accounts {
  const sharedBytes = shareOf(sizes.memoryBytes ?? Number.POSITIVE_INFINITY, ROOT_SHARE);
  // The largest write is held as a request, as a proposal and as an answer, and must pass under any limit.
  const root = new Budget(clock, { maxBytes: Math.max(sharedBytes, 8 * sizes.maxRequestBytes) });
  const open = ([name, { maxStallMs }]: [string, Account]) =>
    [name, root.child({ maxBytes: accountBytes(name as AccountName, sizes), maxStallMs })] as const;
  return Object.fromEntries(Object.entries(ACCOUNTS).map(open)) as Accounts;
}
