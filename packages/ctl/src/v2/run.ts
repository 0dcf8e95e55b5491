/** The command line of etcd's v2 API: `quoratectl v2 ...`, or any command with `ETCDCTL_API=2`. */

import {
  FlagError,
  type FlagSpecs,
  FlagValues,
  type OnRepeat,
  overriding,
  parseFlags,
} from '../args/flags.ts';
import { PROGRAM } from '../command.ts';
import { flagLines } from '../commands/help.ts';
import { versionText } from '../commands/version.ts';
import { CommandError } from '../exit.ts';
import type { Io } from '../io/io.ts';
import { type V2Command, v2Commands, v2Globals } from './catalog.ts';
import { RequestError, V2Exit } from './errors.ts';

/** @returns the exit code */
export async function runV2(words: readonly string[], io: Io): Promise<number> {
  try {
    await dispatch(words, io);
    return 0;
  } catch (error) {
    if (!(error instanceof CommandError || error instanceof RequestError || error instanceof FlagError))
      throw error;
    if (error.message !== '') io.stderr(`${error.message}\n`);
    return error instanceof CommandError ? error.exitCode : V2Exit.FAILURE;
  }
}

async function dispatch(words: readonly string[], io: Io): Promise<void> {
  const { flags: globals, args: rest } = parse(
    words,
    v2Globals,
    true,
    overriding(v2Globals, (text) => io.stderr(text)),
  );
  if (globals.bool('version')) return io.stdout(versionText('2'));
  const asksForHelp = rest[0] === 'help' || rest[0] === 'h';
  const line = rest.slice(asksForHelp ? 1 : 0);
  const command = v2Commands.find(({ name }) => name.split(' ').every((word, at) => word === line[at]));
  if (command === undefined) return io.stdout(overview(line));
  const { flags, args } = parse(line.slice(command.name.split(' ').length), command.flags, false);
  if (asksForHelp || globals.bool('help') || flags.bool('help')) io.stdout(commandHelp(command));
  else await command.run({ io, globals, flags, args });
}

/**
 * The old etcdctl reads options as Go does: one dash is as good as two, and none are bundled.
 * @param endsAtArgument everything from the first argument on is left as it is
 */
function parse(words: readonly string[], specs: FlagSpecs, endsAtArgument: boolean, onRepeat?: OnRepeat) {
  const options: string[] = [];
  const args: string[] = [];
  const rest = [...words];
  for (let word = rest.shift(); word !== undefined && word !== '--'; word = rest.shift()) {
    const [, given, value] = /^--?([^=]+)(=.*)?$/s.exec(word) ?? [];
    const [name, spec] =
      Object.entries(specs).find(([long, { short = long }]) => given === long || given === short) ?? [];
    if (spec !== undefined) {
      options.push(`--${name}${value ?? ''}`);
      if (value === undefined && spec.type !== 'bool') options.push(...rest.splice(0, 1));
      continue;
    }
    // After the key, what only looks like an option is a value: `set /offset -1`.
    if (given !== undefined && args.length === 0)
      throw new FlagError(`flag provided but not defined: -${given}`);
    args.push(word);
    if (endsAtArgument) break;
  }
  return {
    flags: new FlagValues(specs, parseFlags(options, specs, true, onRepeat).given),
    args: [...args, ...rest],
  };
}

/** Of all commands, or of a group such as `member`. */
function overview([group, second]: readonly string[]): string {
  const commands = v2Commands.filter(({ name }) => group === undefined || name.startsWith(`${group} `));
  const unknown = commands.length === 0 ? group : second;
  if (unknown !== undefined && !/^-*h(elp)?$/.test(unknown))
    throw new CommandError(V2Exit.UNKNOWN_COMMAND, `No help topic for '${unknown}'`);
  return [
    `Usage:\n  ${PROGRAM} v2 [global options] <command> [options] [arguments]\n`,
    `Commands:\n${commands.map(({ name, summary }) => `  ${name.padEnd(16)}${summary}\n`).join('')}`,
    `Global options:\n${flagLines(v2Globals)}`,
  ].join('\n');
}

function commandHelp({ name, usage, summary, flags }: V2Command): string {
  const line = `${PROGRAM} v2 ${name} [options] ${usage}`.trimEnd();
  return `${name} - ${summary}\n\nUsage:\n  ${line}\n\nOptions:\n${flagLines(flags)}`;
}
