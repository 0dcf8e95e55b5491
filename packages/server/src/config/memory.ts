/** `--memory-limit`, and how it is shared among the things that grow with the load. */
import { ConfigError } from './errors.ts';

/** Upper bounds in bytes. Each applies only where it is below the component's own default. */
export interface MemoryBudget {
  /** Infinity if there is no limit, as are all shares then. */
  readonly limitBytes: number;
  /** Requests that are still being received. */
  readonly requestBytes: number;
  /** Writes that are not applied yet. */
  readonly proposalBytes: number;
  /** Responses that clients have not read. */
  readonly responseBytes: number;
  /** Ranges that are still being read, besides the oldest. */
  readonly readBytes: number;
  readonly rangeCacheBytes: number;
  /** Garbage between two full collections. */
  readonly garbageBytes: number;
}

const MIN_LIMIT_BYTES = 128_000_000;
/** What a busy member needs whatever the limit: Node, code, young generations and memtables. */
const FIXED_BYTES = 64_000_000;
/** Twice the largest message, and V8's largest default heap. */
const MAX_CALL_BYTES = 4 * 1024 ** 3;
/** An open stream with its handler, and the garbage of opening it. */
const BYTES_PER_STREAM = 4 * 1024;
const SIZE = /^(\d+(?:\.\d+)?)(?:([KMGT])(I)?)?B?$/;

/**
 * @param text the flag's value: a size, `0` for no limit, or empty for the container's
 * @param containerBytes the limit of the control groups; 0 or a huge number if there is none
 * @param maxRequestBytes requests of this size must pass under any limit
 * @throws ConfigError
 */
export function memoryBudget(text: string, containerBytes: number, maxRequestBytes: number): MemoryBudget {
  const given = text === '' ? containerBytes : parseLimit(text);
  const isLimited = given > 0 && given <= Number.MAX_SAFE_INTEGER;
  const limitBytes = isLimited ? given : Number.POSITIVE_INFINITY;
  const share = (fraction: number) => shareOf(limitBytes, fraction);
  // The rest is for connections, watches, leases and the database's pages.
  return {
    limitBytes,
    requestBytes: Math.max(share(1 / 8), 4 * maxRequestBytes),
    proposalBytes: Math.max(share(1 / 8), 4 * maxRequestBytes),
    responseBytes: Math.max(share(1 / 4), 4 * maxRequestBytes),
    readBytes: share(1 / 16),
    rangeCacheBytes: share(1 / 16),
    garbageBytes: share(1 / 8),
  };
}

/** The memory that one range or delete may take. It is no share of the budget, since such calls are rare. */
export function callBytesOf(memoryBytes: number, maxRequestBytes: number): number {
  return Math.max(Math.min(shareOf(memoryBytes, 1 / 2), MAX_CALL_BYTES), 4 * maxRequestBytes);
}

/** How many streams may be open. That is no share either, since only a flood gets there. */
export function maxStreamsOf({ limitBytes }: MemoryBudget): number {
  return shareOf(limitBytes, 1 / 2) / BYTES_PER_STREAM;
}

/** A part of what the limit leaves for the things that grow with the load. */
export function shareOf(limitBytes: number, fraction: number): number {
  return Math.floor((Math.max(limitBytes, MIN_LIMIT_BYTES) - FIXED_BYTES) * fraction);
}

function parseLimit(text: string): number {
  const [, amount, prefix = ' ', binary] = SIZE.exec(text.toUpperCase()) ?? [];
  if (amount === undefined) throw new ConfigError('--memory-limit must be a size, such as 512MB or 2GiB');
  const bytes = Math.ceil(Number(amount) * (binary ? 1024 : 1000) ** ' KMGT'.indexOf(prefix));
  if (bytes > 0 && bytes < MIN_LIMIT_BYTES) throw new ConfigError('--memory-limit must be at least 128MB');
  return bytes;
}
