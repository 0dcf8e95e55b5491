/** Runs a user's program: under a lock, for a job, or at an event. */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { addAbortListener, once } from 'node:events';
import { constants } from 'node:os';
import { ExitCode, exitStatusText, spawnErrorText } from '../exit.ts';
import type { Io } from './io.ts';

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

export interface RunOptions {
  /**
   * Sends the program SIGTERM. An interruption is not passed on: it would end a shell script, and free the
   * lock, but not end the program that the script is running.
   */
  readonly lost?: AbortSignal;
  /** Its standard input. Default: none. */
  readonly input?: Uint8Array;
  /** Takes its standard output, which otherwise goes to ours. */
  readonly onOutput?: ((bytes: Buffer) => void) | undefined;
}

export interface ProgramEnd {
  readonly how: 'not-started' | 'exited' | 'killed';
  /** As a shell would report it. */
  readonly code: number;
  /** Go's description of a failure. */
  readonly text: string;
}

/** Like `startProgram`, with `variables` added to our environment, and with our output streams. */
export async function startAttached(
  io: Io,
  [program = '', ...args]: readonly string[],
  variables: NodeJS.ProcessEnv,
  { input, onOutput }: RunOptions = {},
): Promise<ChildProcess | string> {
  const output = io.inheritStdio ? 'inherit' : 'pipe';
  const child = await startProgram(program, args, {
    env: { ...io.env, ...variables },
    stdio: [input ? 'pipe' : 'ignore', onOutput ? 'pipe' : output, output],
  });
  if (typeof child === 'string') return child;
  // The program need not read its input.
  child.stdin?.on('error', () => {}).end(input);
  child.stdout?.on('data', onOutput ?? ((bytes: Buffer) => io.stdout(bytes)));
  child.stderr?.on('data', (bytes: Buffer) => io.stderr(bytes.toString()));
  // A program that has changed its user cannot be signalled, and is waited for all the same.
  return child.on('error', () => {});
}

/** Like `startAttached`, but it waits for the program's end. */
export async function runProgram(
  io: Io,
  command: readonly string[],
  variables: NodeJS.ProcessEnv,
  options: RunOptions = {},
): Promise<ProgramEnd> {
  const child = await startAttached(io, command, variables, options);
  if (typeof child === 'string') return { how: 'not-started', code: ExitCode.ERROR, text: child };
  using _ = options.lost && addAbortListener(options.lost, () => child.kill('SIGTERM'));
  const [code, signal] = await new Promise<[number | null, NodeJS.Signals | null]>((resolve) =>
    child.once('close', (...status) => resolve(status)),
  );
  const text = exitStatusText(code, signal);
  if (code !== null) return { how: 'exited', code, text };
  return { how: 'killed', code: 128 + constants.signals[signal!], text };
}
