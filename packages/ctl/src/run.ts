/**
 * Runs a command line: finds the command, parses its flags, reports errors and returns the exit code.
 *
 * Nothing here ends the process; `main.ts` does, and tests call `run` directly.
 */
import { ClientError } from '@quorate/client/core';
import { similarNames } from '@quorate/go-compat/flags';
import { FlagError, type FlagSpecs, FlagValues, overriding, parseFlags } from './args/flags.ts';
import { describeEnvironment, globalFlags, withEnvironment } from './args/globals.ts';
import { entries, sections } from './catalog/catalog.ts';
import { commandWords, find } from './catalog/find.ts';
import { PROGRAM } from './command.ts';
import { commandHelp, groupHelp, programHelp } from './commands/help.ts';
import { connectionProblem } from './connection/reasons.ts';
import { Context } from './context.ts';
import { CommandError, callErrorText, ExitCode, systemErrorText } from './exit.ts';
import type { Io } from './io/io.ts';
import { painter } from './output/terminal.ts';
import { quote } from './text/go-values.ts';

const PROGRAM_FLAGS: FlagSpecs = { version: { type: 'bool', default: 'false', help: 'print the version' } };

const TURNED_AWAY = `the member is running but does not serve, as with a full disk or after a start: \`${PROGRAM} doctor\` says more, and another member may serve`;

/**
 * The member's own words are those that Go's client repeats a call for, and suggest a fault of the network.
 */
function isTurnedAway(error: unknown): boolean {
  if (error instanceof ClientError) return error.code === 'MEMBER_JOINING';
  return error instanceof Error && isTurnedAway(error.cause);
}

export async function run(words: readonly string[], io: Io): Promise<number> {
  if (words[0] === '__complete') {
    await (await import('./completion/complete.ts')).complete(words.slice(1), io);
    return ExitCode.OK;
  }
  if (words[0] === 'v2' || io.env.ETCDCTL_API === '2') {
    const { runV2 } = await import('./v2/run.ts');
    return runV2(words[0] === 'v2' ? words.slice(1) : words, io);
  }
  try {
    return await dispatch(words, io);
  } catch (error) {
    const label = painter(io, 'stderr')('red', 'Error:');
    const system = systemErrorText(error);
    if (system !== null) {
      io.stderr(`${label} ${system}\n`);
      return ExitCode.IO;
    }
    if (!(error instanceof CommandError) && !(error instanceof ClientError)) throw error;
    // etcdctl's message, followed on the same line by the cause of a connection failure.
    const reason = isTurnedAway(error) ? TURNED_AWAY : connectionProblem(error);
    const text = error instanceof CommandError ? error.message : callErrorText(error);
    if (text !== '') io.stderr(`${label} ${text}${reason === '' ? '' : ` (${reason})`}\n`);
    return error instanceof CommandError ? error.exitCode : ExitCode.ERROR;
  }
}

async function dispatch(words: readonly string[], io: Io): Promise<number> {
  const found = find(words);
  if (found === null) {
    const [word] = parseFlags(words, globalFlags, false).args;
    if (word !== undefined) throw unknownCommand(word, entries, PROGRAM);
    const { given } = parsed(words, { ...globalFlags, ...PROGRAM_FLAGS }, '', io);
    io.stdout(
      given.has('version') ? (await import('./commands/version.ts')).versionText() : programHelp(sections),
    );
    return ExitCode.OK;
  }
  if (!('command' in found)) {
    const [, word] = commandWords(words);
    if (word !== undefined && word !== 'help')
      throw unknownCommand(word, found.commands, `${PROGRAM} ${found.name}`);
    io.stdout(groupHelp(found));
    return ExitCode.OK;
  }
  const { command, path, nameWords } = found;
  const specs = { ...globalFlags, ...command.flags };
  const { given, args, separator } = parsed(words, specs, ` ${path}`, io);
  const globals = pick(given, globalFlags, command.flags);
  const line = {
    args: args.slice(nameWords),
    separator: separator === null ? null : Math.max(0, separator - nameWords),
    flags: flagValues(command.flags, pick(given, command.flags, {}), path),
  };
  const context = new Context(
    io,
    withEnvironment(globals, io.env, (text) => io.stderr(`Warning: ${text}\n`)),
  );
  if (context.globals.bool('help')) {
    io.stdout(commandHelp(path, command));
    return ExitCode.OK;
  }
  if (context.globals.bool('debug')) io.stderr(describeEnvironment(context.globals));
  try {
    const work = await command.load();
    await work(context, line);
    return ExitCode.OK;
  } finally {
    context.close();
  }
}

function unknownCommand(
  word: string,
  known: readonly { readonly name: string }[],
  parent: string,
): CommandError {
  const similar = similarNames(
    word,
    known.map(({ name }) => name),
  );
  const hint =
    similar.length > 0 ? `\n\nDid you mean this?\n${similar.map((name) => `\t${name}\n`).join('')}` : '';
  return new CommandError(
    ExitCode.ERROR,
    `unknown command ${quote(word)} for "${parent}"${hint}\nRun '${parent} --help' for usage.`,
  );
}

function parsed(
  words: readonly string[],
  specs: FlagSpecs,
  path: string,
  io: Io,
): ReturnType<typeof parseFlags> {
  try {
    return parseFlags(
      words,
      specs,
      true,
      overriding(globalFlags, (text) => io.stderr(text)),
    );
  } catch (error) {
    throw toUsageError(error, path);
  }
}

function flagValues(specs: FlagSpecs, given: Map<string, string>, path: string): FlagValues {
  try {
    return new FlagValues(specs, given);
  } catch (error) {
    throw toUsageError(error, ` ${path}`);
  }
}

function toUsageError(error: unknown, path: string): unknown {
  if (!(error instanceof FlagError)) return error;
  return new CommandError(ExitCode.ERROR, `${error.message}\nRun '${PROGRAM}${path} --help' for usage.`);
}

/** The flags given that are in `specs` and not in `others`. */
function pick(given: Map<string, string>, specs: FlagSpecs, others: FlagSpecs): Map<string, string> {
  return new Map([...given].filter(([name]) => Object.hasOwn(specs, name) && !Object.hasOwn(others, name)));
}
