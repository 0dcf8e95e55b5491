/**
 * Extends the governor to the long-lived workers, whose heaps V8 leaves at their peak when they are idle.
 * Only its own thread can compact a heap, so the build adds `submitHeap` to their scripts.
 *
 * The threads share a table, and look at it once a second. A `BroadcastChannel` would cost each 2.5 MiB.
 */
import { getEnvironmentData, parentPort, setEnvironmentData } from 'node:worker_threads';
import { compactHeap } from '../unsafe/v8-flags.ts';
import { heapFootprintBytes, limitYoungBuffers, tickWithUtilization, useSmallSlabs } from './own-heap.ts';

const TABLE_KEY = 'quorate:heaps';
/** The table has this many rows, which is more than `--transport-threads` allows. */
const MAX_THREADS = 128;

interface Table {
  /** These two words count the rows that are taken, and the compactions that were asked for. */
  readonly rows: Uint32Array;
  readonly compactions: Uint32Array;
  /** This word is 1 while a worker starts its compaction, for which it sets a flag that all threads share. */
  readonly lock: Uint32Array;
  /** This word says how many bytes of new buffers start a scavenge. */
  readonly youngBufferBytes: Uint32Array;
  /** These two arrays have a row for each thread. */
  readonly footprintKib: Uint32Array;
  readonly busyPercent: Uint32Array;
}

/** The main thread's end. Create it before any worker. */
export class ThreadHeaps {
  readonly #table: Table = {
    rows: sharedWords(1),
    compactions: sharedWords(1),
    lock: sharedWords(1),
    // Scavenges are left to V8 until the governor decides.
    youngBufferBytes: sharedWords(1).fill(2 ** 32 - 1),
    footprintKib: sharedWords(MAX_THREADS),
    busyPercent: sharedWords(MAX_THREADS),
  };

  constructor() {
    setEnvironmentData(TABLE_KEY, this.#table);
  }

  get footprintBytes(): number {
    return 1024 * this.#table.footprintKib.reduce((sum, kib) => sum + kib);
  }

  /** The share of its last second in which the busiest connection thread worked. */
  get utilization(): number {
    return Math.max(...this.#table.busyPercent) / 100;
  }

  get youngBufferBytes(): number {
    return this.#table.youngBufferBytes[0]!;
  }

  /** Sets how many bytes of new buffers start a scavenge in each thread. */
  setYoungBuffers(bytes: number): void {
    this.#table.youngBufferBytes[0] = bytes;
  }

  /** Has each thread compact its heap at one of its next ticks. */
  compact(): void {
    Atomics.add(this.#table.compactions, 0, 1);
  }
}

/**
 * A worker's end. It does not keep the thread alive.
 * @param servesClients whether its busy time is a sign of load. A wait for the disk is not.
 */
export function submitHeap(servesClients: boolean): void {
  // Until its first message, such a thread is a spare. If it were terminated, its row or lock would stay.
  if (servesClients) parentPort!.once('message', () => takeRow(true));
  else takeRow(false);
}

function takeRow(servesClients: boolean): void {
  const table = getEnvironmentData(TABLE_KEY) as Table;
  const row = Atomics.add(table.rows, 0, 1);
  let compactions = Atomics.load(table.compactions, 0);
  function compactIfAsked(): void {
    const asked = Atomics.load(table.compactions, 0);
    if (asked === compactions || Atomics.exchange(table.lock, 0, 1) === 1) return;
    compactions = asked;
    compactHeap();
    Atomics.store(table.lock, 0, 0);
  }
  useSmallSlabs();
  limitYoungBuffers(() => table.youngBufferBytes[0]!);
  tickWithUtilization((utilization) => {
    table.footprintKib[row] = heapFootprintBytes() / 1024;
    if (servesClients) table.busyPercent[row] = 100 * utilization;
    // The compaction waits for the poll, which may bring the order to drop a cache.
    setImmediate(compactIfAsked);
  });
}

function sharedWords(count: number): Uint32Array {
  return new Uint32Array(new SharedArrayBuffer(4 * count));
}
