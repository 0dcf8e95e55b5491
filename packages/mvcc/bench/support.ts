/** Helpers shared by the benchmarks. */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import type { StoreLimits } from '../src/options.ts';
import { type MvccStore, openStore } from '../src/store.ts';
import { type EventBatch, type Store, StoreBusyError } from '../src/types.ts';

export const VALUE = new Uint8Array(256).fill(0x61);
export const clock = {
  monotonicMs: () => performance.now(),
  afterPoll: (run: () => void) => setImmediate(run),
};

/** A folder that is removed when the process exits. */
export function temporaryFolder(): string {
  const directory = mkdtempSync(join(tmpdir(), 'mvcc-bench-'));
  process.on('exit', () => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

export function benchStore(directory = temporaryFolder(), limits: Partial<StoreLimits> = {}): MvccStore {
  return openStore({ storage: { directory }, ...clock, limits });
}

export function promised<T = void>(
  call: (done: (error: Error | null, result?: T) => void) => void,
): Promise<T> {
  return new Promise((resolve, reject) =>
    call((error, result) => (error ? reject(error) : resolve(result!))),
  );
}

/** A Kubernetes-like key of 39 bytes. */
export const podKey = (n: number) =>
  Buffer.from(`/registry/pods/namespace/pod-${String(n).padStart(10, '0')}`);

let seed = 12345;
/** A fixed pseudo-random sequence, so that runs are comparable. */
export function nextRandom(bound: number): number {
  seed = (Math.imul(seed, 1664525) + 1013904223) >>> 0;
  return Math.floor((seed / 2 ** 32) * bound);
}

export const procField = (file: string, name: string): number =>
  Number(new RegExp(`${name}:\\s+(\\d+)`).exec(readFileSync(`/proc/self/${file}`, 'utf8'))?.[1] ?? 0);

/** Bytes passed to the kernel. `write_bytes` would count a whole 2 MiB folio for a 4 KiB write on ext4. */
export const writtenBytes = (): number => procField('io', 'wchar');

/** Applies `count` puts, 64 per turn like a busy server. Returns the time spent and the turns rejected. */
export async function putMany(
  store: Store,
  count: number,
  keyAt: (i: number) => Uint8Array,
  { value = VALUE, publish = (_batch: EventBatch): void => {} } = {},
) {
  const totals = { mainMs: 0, busyTurns: 0 };
  for (let i = 0; i < count; await turn()) {
    const began = performance.now();
    try {
      for (const end = Math.min(count, i + 64); i < end; i++) {
        const transaction = store.begin(store.appliedIndex + 1, 1);
        transaction.put(keyAt(i), value, 0n);
        publish(transaction.commit()!);
      }
    } catch (error) {
      if (!(error instanceof StoreBusyError)) throw error;
      totals.busyTurns++;
    }
    totals.mainMs += performance.now() - began;
  }
  return totals;
}

/** Resolves when the records are removed. */
export function compactTo(store: Store, revision: number): Promise<void> {
  const transaction = store.begin(store.appliedIndex + 1, 1);
  transaction.compact(revision);
  transaction.commit();
  return promised((done) => store.whenCompacted(revision, done));
}
