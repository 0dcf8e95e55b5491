/**
 * Disk work as a generator that yields every call which may wait for the device. Whoever runs the task makes
 * the call, and throws its error back into the generator. So the simulator, which blocks, and a real member,
 * which uses a thread pool, run the same code with the same order of calls.
 */
import type { Disk, DiskFile } from './disk.ts';

/** `isFrame` marks the two calls that every append waits for. `create` leaves an empty, closed file. */
export type DiskCall = Readonly<
  | { kind: 'write'; file: DiskFile; data: Uint8Array; offset: number; isFrame?: true }
  | { kind: 'sync'; file: DiskFile; isFrame?: true }
  | { kind: 'preallocate'; file: DiskFile; length: number }
  | { kind: 'rename'; path: string; to: string }
  | { kind: 'create' | 'remove' | 'sync directory'; path: string }
>;

export type DiskTask<Result = void> = Generator<DiskCall, Result, void>;

/** Runs the whole task on this thread. */
export function runBlocking<Result>(disk: Disk, task: DiskTask<Result>): Result {
  let step = task.next();
  while (step.done !== true) step = resume(task, callBlocking(disk, step.value));
  return step.value;
}

/** Continues a task with the result of its last call. */
export function resume<Result>(
  task: DiskTask<Result>,
  error: Error | null,
): IteratorResult<DiskCall, Result> {
  return error === null ? task.next() : task.throw(error);
}

/** Makes one call on this thread, and returns its error. */
export function callBlocking(disk: Disk, call: DiskCall): Error | null {
  try {
    if (call.kind === 'write') call.file.write(call.data, call.offset);
    else if (call.kind === 'sync') call.file.sync();
    else if (call.kind === 'preallocate') call.file.preallocate(call.length);
    else if (call.kind === 'rename') disk.rename(call.path, call.to);
    else if (call.kind === 'create') disk.open(call.path, 'create').close();
    else if (call.kind === 'remove') disk.remove(call.path);
    else disk.syncDirectory(call.path);
    return null;
  } catch (error) {
    return error as Error;
  }
}
