/** The handler of `queue consume`: it runs a program, which reads the item from its standard input. */
import type { Job } from '@quorate/client/recipes';
import type { Context } from '../context.ts';
import { exitStatusText } from '../exit.ts';
import { startProgram } from '../io/start-program.ts';

/** The program cannot be run at all, which says nothing about the item. */
export class NotStartedError extends Error {}

/**
 * The program gets SIGTERM if the delivery is lost. After an interruption it may finish its job.
 * @throws unless it exits with 0
 */
export async function runJob(
  { io }: Context,
  [program = '', ...args]: readonly string[],
  { id, value, attempt, token, signal }: Job,
): Promise<void> {
  const env = {
    ...io.env,
    QUORATE_JOB_ID: id,
    QUORATE_JOB_ATTEMPT: `${attempt}`,
    QUORATE_JOB_TOKEN: `${token}`,
  };
  const output = io.inheritStdio ? 'inherit' : 'pipe';
  const child = await startProgram(program, args, { env, stdio: ['pipe', output, output] });
  if (typeof child === 'string') throw new NotStartedError(child);
  signal.addEventListener('abort', () => child.kill('SIGTERM'));
  // The program need not read its input.
  child.stdin!.on('error', () => {}).end(value);
  child.stdout?.on('data', (bytes: Buffer) => io.stdout(bytes));
  child.stderr?.on('data', (bytes: Buffer) => io.stderr(bytes.toString()));
  await new Promise<void>((resolve, reject) => {
    child.on('error', () => {});
    child.once('close', (code, killedBy) =>
      code === 0 ? resolve() : reject(new Error(exitStatusText(code, killedBy))),
    );
  });
}
