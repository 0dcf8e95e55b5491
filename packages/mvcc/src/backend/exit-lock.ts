/**
 * Keeps the process from exiting while a worker thread is inside LMDB.
 *
 * Terminating a thread during a transaction throws through native code, and the process dies of SIGABRT
 * instead of returning its exit code. So workers hold a lock while they use LMDB, and the `exit` handler
 * takes every such lock for good.
 */

/** The words of a lock. A busy worker takes it again at once, so one who waits asks to be handed it. */
const STATE = 0;
const IS_WANTED = 1;

const FREE = 0;
const HELD = 1;
const CLOSED = 2;

/** How long an exit waits. Normal work takes milliseconds; a hung disk must not keep the process alive. */
const MAX_WAIT_MS = 2_000;

/** Shared between a worker and the thread that started it. */
export type ExitLock = Int32Array<SharedArrayBuffer>;

/** The locks of all workers started by this thread. */
const exitLocks = new Set<ExitLock>();

/**
 * Creates the lock for a new worker, which holds it until `useExitLock`: loading LMDB is native code too.
 * Call `removeExitLock` when the worker has exited.
 */
export function createExitLock(): ExitLock {
  const exitLock = new Int32Array(new SharedArrayBuffer(8));
  exitLock[STATE] = HELD;
  if (exitLocks.size === 0) process.on('exit', closeAll);
  exitLocks.add(exitLock);
  return exitLock;
}

export function removeExitLock(exitLock: ExitLock): void {
  // The worker may have died holding it.
  release(exitLock);
  exitLocks.delete(exitLock);
  if (exitLocks.size === 0) process.off('exit', closeAll);
}

function release(exitLock: ExitLock): void {
  Atomics.store(exitLock, STATE, Atomics.load(exitLock, IS_WANTED) ? CLOSED : FREE);
  Atomics.notify(exitLock, STATE);
}

function tryClose(exitLock: ExitLock): boolean {
  Atomics.store(exitLock, IS_WANTED, 1);
  return Atomics.compareExchange(exitLock, STATE, FREE, CLOSED) !== HELD;
}

function closeAll(): void {
  const deadlineMs = performance.now() + MAX_WAIT_MS;
  for (const exitLock of exitLocks) {
    while (!tryClose(exitLock)) {
      const leftMs = deadlineMs - performance.now();
      if (leftMs <= 0) return;
      Atomics.wait(exitLock, STATE, HELD, leftMs);
    }
  }
}

/** Terminates a worker as soon as it is outside LMDB, however long that takes: the process lives on. */
export async function terminateWhenIdle(
  worker: { terminate(): Promise<number> },
  exitLock: ExitLock,
): Promise<void> {
  while (!tryClose(exitLock)) {
    await Atomics.waitAsync(exitLock, STATE, HELD).value;
  }
  await worker.terminate();
}

/** This thread's lock; null on the main thread. */
let own: ExitLock | null = null;
let depth = 0;

/** Called once by a worker, with the lock it was started with. */
export function useExitLock(exitLock: ExitLock): void {
  own = exitLock;
  release(exitLock);
}

/** Runs `work` under this thread's lock (reentrant). Blocks forever if the process is exiting. */
export function withExitLock<T>(work: () => T): T {
  if (own === null || depth > 0) return work();
  while (Atomics.compareExchange(own, STATE, FREE, HELD) !== FREE) Atomics.wait(own, STATE, CLOSED);
  depth++;
  try {
    return work();
  } finally {
    depth--;
    release(own);
  }
}

/** Runs `work` under this thread's lock in a later turn, in the order of the calls. */
export function deferWithExitLock(work: () => void): void {
  setImmediate(withExitLock, work);
}
