/** Starts the programs that `lock` and `watch` run. */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import { spawnErrorText } from '../exit.ts';

/** @returns the running program, or Go's description of why it did not start */
export async function startProgram(
  program: string,
  args: readonly string[],
  options: SpawnOptions,
): Promise<ChildProcess | string> {
  if (program === '') return 'exec: no command';
  // Node throws some of these errors, and emits the others.
  try {
    const child = spawn(program, args, options);
    await once(child, 'spawn');
    return child;
  } catch (error) {
    return spawnErrorText(program, error as NodeJS.ErrnoException);
  }
}
