/** Our SDK beside what a user would pick instead: what is measured. */

export type Library = 'sdk' | 'etcd3' | 'node-redis';

export type WorkName =
  | 'get'
  | 'put'
  | 'list'
  | 'watch'
  | 'syncedView'
  | 'wholeRange'
  | 'cachedGet'
  | 'firstOfLargeView'
  | 'firstOfSmallView';

/** Resolves with the number of things that it has done, and throws if the answer is wrong. */
export type Step = (turn: number) => Promise<number>;

/** What a library can do. Each function prepares its step, which is not timed. */
export type Work = Partial<Record<WorkName, () => Step | Promise<Step>>>;

export function check(isRight: boolean): number {
  if (!isRight) throw new Error('the answer is wrong');
  return 1;
}

export interface SdkRow {
  readonly name: string;
  readonly server: 'quorate' | 'etcd';
  readonly work: WorkName;
  /** Each makes its next call when the last is answered. */
  readonly callers: number;
  /** Default: the same work with `etcd3`. */
  readonly peer?: { readonly name: string; readonly library: Library; readonly work: WorkName };
}

export interface SdkJob {
  readonly work: WorkName;
  readonly callers: number;
  readonly endpoint: string;
  readonly seconds: number;
}

/** Of calls, or of events for a watch. */
export interface SdkFigures {
  readonly perSec: number;
  readonly clientCpuUs: number;
}

/** The keys `data/0` and so on, which are read, listed, and replayed to the watches. */
export const KEY_COUNT = 1_000;
/** How often each of them has been written. */
export const VERSIONS = 10;
export const VALUE: string = 'v'.repeat(100);

export const SDK_ROWS: readonly SdkRow[] = [
  { name: 'sdk: get, 64 callers', server: 'quorate', work: 'get', callers: 64 },
  { name: 'sdk: get, 1 caller', server: 'quorate', work: 'get', callers: 1 },
  { name: 'sdk: list of 1,000 keys, 4 callers', server: 'quorate', work: 'list', callers: 4 },
  { name: 'sdk: watch events from history', server: 'quorate', work: 'watch', callers: 1 },
  { name: 'sdk: put, 64 callers', server: 'quorate', work: 'put', callers: 64 },
  { name: 'sdk: put, 1 caller', server: 'quorate', work: 'put', callers: 1 },
  {
    name: 'sdk: view, get',
    server: 'quorate',
    work: 'cachedGet',
    callers: 1,
    peer: { name: "node-redis's cache", library: 'node-redis', work: 'cachedGet' },
  },
  {
    name: 'sdk: view, sync and read of 10,000 keys',
    server: 'quorate',
    work: 'syncedView',
    callers: 1,
    peer: { name: 'range', library: 'sdk', work: 'wholeRange' },
  },
  {
    name: 'sdk: view of 200,000 keys, put, sync and first key',
    server: 'quorate',
    work: 'firstOfLargeView',
    callers: 1,
    peer: { name: '20,000 keys', library: 'sdk', work: 'firstOfSmallView' },
  },
  { name: 'sdk: get from etcd, 64 callers', server: 'etcd', work: 'get', callers: 64 },
];
