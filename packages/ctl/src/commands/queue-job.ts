/** The handler of `queue consume`: it runs a program, which reads the item from its standard input. */
import { MAX_RESULT_BYTES } from '@quorate/client/internal';
import type { Job } from '@quorate/client/recipes';
import type { Context } from '../context.ts';
import { runProgram } from '../io/program.ts';

/** The program cannot be run at all, which says nothing about the item. */
export class NotStartedError extends Error {}

/**
 * The program gets SIGTERM if the delivery is lost. After an interruption it may finish its job.
 * @returns its output, if that is to be the job's result
 * @throws unless it exits with 0 or with `buryOn`
 */
export async function runJob(
  { io }: Context,
  command: readonly string[],
  { id, value, group = '', attempt, token, signal, bury }: Job,
  { results, buryOn }: { readonly results: boolean; readonly buryOn: number | undefined },
): Promise<string | undefined> {
  // This is the item's fault. As a failure to start, it would stop every worker that meets the item.
  if ((id + group).includes('\0'))
    throw new Error('its id or group has a NUL character, which an environment variable cannot hold');
  const variables = {
    QUORATE_JOB_ID: id,
    QUORATE_JOB_GROUP: group,
    QUORATE_JOB_ATTEMPT: `${attempt}`,
    QUORATE_JOB_TOKEN: `${token}`,
  };
  let result = Buffer.alloc(0);
  const collect = (bytes: Buffer): void => {
    // The queue refuses a result beyond its limit, so the rest is not needed.
    if (result.length <= MAX_RESULT_BYTES) result = Buffer.concat([result, bytes]);
  };
  const options = { lost: signal, input: value, onOutput: results ? collect : undefined };
  const { how, code, text } = await runProgram(io, command, variables, options);
  if (how === 'not-started') throw new NotStartedError(text);
  if (code === 0) return results ? result.toString().replace(/\r?\n$/, '') : undefined;
  if (how === 'killed' || code !== buryOn) throw new Error(text);
  bury(text);
  return undefined;
}
