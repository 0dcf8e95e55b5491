/**
 * Command descriptions. They are plain data, so that looking up a command and printing help load no
 * implementation.
 *
 * A new command: write `commands/NAME.ts`, add its description to a file of `catalog/`.
 */

import type { FlagSpecs, FlagValues } from './args/flags.ts';
import type { Context } from './context.ts';

export const PROGRAM = 'quoratectl';

export interface CommandLine {
  readonly args: readonly string[];
  /** How many of `args` came before `--`; null if there was no `--`. */
  readonly separator: number | null;
  readonly flags: FlagValues;
}

export type Run = (context: Context, line: CommandLine) => Promise<void>;

export interface Command {
  readonly name: string;
  /** Follows the name in the usage line: `[options] <key> [range_end]`. */
  readonly usage: string;
  readonly summary: string;
  readonly description?: string;
  readonly flags: FlagSpecs;
  /** Excludes the command from prefix matching, so that `comp` still means `compaction`. */
  readonly wholeNameOnly?: boolean;
  readonly load: () => Promise<Run>;
}

/** A parent of subcommands, such as `lease` in `lease grant`. */
export interface CommandGroup {
  readonly name: string;
  readonly wholeNameOnly?: boolean;
  readonly summary: string;
  readonly commands: readonly Command[];
}

export interface Section {
  readonly title: string;
  readonly entries: readonly (Command | CommandGroup)[];
}

export function isGroup(entry: Command | CommandGroup): entry is CommandGroup {
  return 'commands' in entry;
}

/** The entry called `word`, or the only one whose name begins with it. */
export function findEntry<T extends { readonly name: string; readonly wholeNameOnly?: boolean }>(
  entries: readonly T[],
  word: string,
): T | undefined {
  const exact = entries.find((entry) => entry.name === word);
  if (exact) return exact;
  const matches = entries.filter((entry) => entry.name.startsWith(word) && !entry.wholeNameOnly);
  return matches.length === 1 ? matches[0] : undefined;
}
