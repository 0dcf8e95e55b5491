/** Runs a user's command under a lock, a permit or a schedule. */
import { addAbortListener } from 'node:events';
import { constants } from 'node:os';
import type { Context } from '../context.ts';
import { ExitCode, exitStatusText } from '../exit.ts';
import { startProgram } from '../io/start-program.ts';

export interface CommandEnd {
  readonly code: number;
  /** Go's description of a failure. */
  readonly text: string;
  readonly hasStarted: boolean;
}

/**
 * Runs the command with `variables` in its environment, and sends it SIGTERM if the lock
 * is lost. An interruption is not passed on: it would end a shell script, and free the lock, but not end the
 * program that the script is running.
 */
export async function runCommand(
  context: Context,
  [program = '', ...args]: readonly string[],
  variables: Readonly<Record<string, string>>,
  lost: AbortSignal,
): Promise<CommandEnd> {
  const env = { ...context.io.env, ...variables };
  const output = context.io.inheritStdio ? 'inherit' : 'pipe';
  const child = await startProgram(program, args, { env, stdio: ['ignore', output, output] });
  if (typeof child === 'string') return { code: ExitCode.ERROR, text: child, hasStarted: false };
  const onLost = addAbortListener(lost, () => child.kill('SIGTERM'));
  child.stdout?.on('data', (bytes: Buffer) => context.io.stdout(bytes));
  child.stderr?.on('data', (bytes: Buffer) => context.io.stderr(bytes.toString()));
  return new Promise((resolve) => {
    // A program that has changed its user cannot be signalled, and is waited for all the same.
    child.on('error', () => {});
    child.once('close', (code, signal) => {
      // A schedule passes the same signal for each of its ticks.
      onLost[Symbol.dispose]();
      if (code === 0) resolve({ code: 0, text: '', hasStarted: true });
      // Shells report death by a signal as 128 plus the signal's number.
      else
        resolve({
          code: code ?? 128 + constants.signals[signal!],
          text: exitStatusText(code, signal),
          hasStarted: true,
        });
    });
  });
}
