/** Our SDK beside npm's `etcd3`: what is measured. */

export type Library = 'sdk' | 'etcd3';

export interface SdkRow {
  readonly name: string;
  readonly server: 'quorate' | 'etcd';
  readonly work: 'get' | 'put' | 'list' | 'watch';
  /** Each makes its next call when the last is answered. */
  readonly callers: number;
}

export interface SdkJob {
  readonly row: SdkRow;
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
  { name: 'sdk: get from etcd, 64 callers', server: 'etcd', work: 'get', callers: 64 },
];
