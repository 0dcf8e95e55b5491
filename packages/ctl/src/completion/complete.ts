/**
 * `quoratectl __complete SHELL LINE [WORD]`: what the scripts of `commands/completion.ts` call on each Tab.
 *
 * LINE ends at the cursor. WORD is the end of it that bash will replace. Each line of the answer is a mark
 * and a candidate, which for fish may have a tab and a description:
 *
 *     w   a whole word
 *     p   a folder of keys, after which the user goes on typing
 *     f   no candidate: the shell is to offer files
 *
 * It never prompts, and reports no error.
 */
import { once } from 'node:events';
import { Readable } from 'node:stream';
import { type FlagSpecs, parseFlags } from '../args/flags.ts';
import { globalFlags, withEnvironment } from '../args/globals.ts';
import { entries } from '../catalog/catalog.ts';
import { commandWords, find } from '../catalog/find.ts';
import type { Command } from '../command.ts';
import { Context } from '../context.ts';
import type { Io } from '../io/io.ts';
import { type KeyCandidate, keysAfter } from './keys.ts';
import { quoteForBash, readLine, type ShellLine } from './shell-line.ts';

/** The shell takes no input while it waits. `--command-timeout` replaces this. */
const TIMEOUT_MS = 1_000;
/** What the usage lines call the arguments that are keys. */
const KEY_ARGUMENT = /^.(key|prefix|key or prefix|range_end|endkey).$/;

interface Candidate {
  readonly text: string;
  readonly isFolder?: boolean;
  readonly help?: string;
}

export async function complete(
  [shell = '', text = '', replaced = '']: readonly string[],
  io: Io,
): Promise<void> {
  const line = readLine(text, shell, io.env);
  const typed = line.words.at(-1)!;
  const candidates = await candidatesFor(line, io.env).catch(() => []);
  if (candidates === 'files') return io.stdout('f\n');
  for (const { text, isFolder, help } of candidates.filter(({ text }) => text.startsWith(typed))) {
    let answer = text;
    if (shell === 'bash') answer = bashReplacement(line, replaced, text.slice(typed.length));
    else if (shell === 'fish' && help !== undefined) answer = `${text}\t${help}`;
    io.stdout(`${isFolder ? 'p' : 'w'}${answer}\n`);
  }
}

/** Bash inserts a candidate as it is, and also begins a new word after `:` and `=`. */
function bashReplacement({ quote, isEscaping }: ShellLine, replaced: string, rest: string): string {
  const text = (isEscaping ? replaced.slice(0, -1) : replaced) + quoteForBash(rest, quote);
  if (quote === '') return text;
  // Readline takes a quotation mark at either end for the one that opens or closes the word.
  return `${text.startsWith(quote) ? quote : ''}${text}${text.endsWith(quote) ? quote : ''}`;
}

async function candidatesFor(line: ShellLine, exported: NodeJS.ProcessEnv): Promise<Candidate[] | 'files'> {
  const typed = line.words.at(-1)!;
  // Variables may be set in front of the program's name.
  const program = line.words.findIndex((word) => !/^\w+=/.test(word));
  const assigned = line.words.slice(0, program).map((word) => word.split(/=(.*)/s, 2));
  const env: NodeJS.ProcessEnv = { ...exported, ...Object.fromEntries(assigned) };
  const before = line.words.slice(program + 1, -1);
  if (before[0] === 'v2' || env.ETCDCTL_API === '2') return 'files';

  const found = find(before);
  const specs = { ...globalFlags, ...(found !== null && 'command' in found ? found.command.flags : {}) };
  const { given, args, separator } = parseFlags(before, specs, false);
  const isFlagValue = parseFlags([...before, 'word'], specs, false).args.length === args.length;
  const isFlag = separator === null && typed.startsWith('-');
  if (isFlagValue || (isFlag && typed.includes('='))) return 'files';
  if (isFlag) return Object.entries(specs).map(([name, { help }]) => ({ text: `--${name}`, help }));
  if (found === null || !('command' in found)) {
    const isNext = commandWords(before).length === (found === null ? 0 : 1);
    const names = isNext ? (found?.commands ?? entries) : [];
    return names.map(({ name, summary }) => ({ text: name, help: summary }));
  }
  const { command, nameWords } = found;
  // After `--`, `watch` takes a program.
  const isProgram = separator !== null && command.usage.includes('[--]');
  if (isProgram || !line.isExact || !takesKey(command, args.length - nameWords)) return 'files';
  const keys = await readKeys(typed, given, command.flags, env);
  // Before `--`, a key such as `--prefix` would be taken for a flag.
  return keys.filter(({ text }) => separator !== null || !text.startsWith('-'));
}

function takesKey({ usage }: Command, position: number): boolean {
  const names = usage.replace(/\[options\]|--[\w-]+ <[^>]*>/g, '').match(/<[^>]*>|\[[^\]]*\]/g);
  return KEY_ARGUMENT.test(names?.[position] ?? '');
}

async function readKeys(
  typed: string,
  given: Map<string, string>,
  own: FlagSpecs,
  env: NodeJS.ProcessEnv,
): Promise<KeyCandidate[]> {
  const silent = (): void => {};
  const globals = new Map([...given].filter(([name]) => !Object.hasOwn(own, name)));
  // A prompt for a password reads an empty line, and so finds no credentials.
  const io = { stdin: Readable.from([]), env, stdout: silent, stderr: silent };
  const context = new Context(io, withEnvironment(globals, env, silent));
  const allDown = new AbortController();
  const timeoutMs = context.globals.has('command-timeout') ? Math.ceil(context.timeoutMs) : TIMEOUT_MS;
  const signal = AbortSignal.any([AbortSignal.timeout(timeoutMs), allDown.signal]);
  const read = async (): Promise<KeyCandidate[]> => {
    const { size } = new Set(await context.endpoints());
    const down = new Set<string>();
    context.onDialFailure = (endpoint) => down.add(endpoint).size === size && allDown.abort();
    return keysAfter(await context.quickClient(), typed, given.get('separator') || '/', signal);
  };
  try {
    // Name look-ups and the login do not take the signal.
    return await Promise.race([read(), once(signal, 'abort').then(() => [])]);
  } finally {
    context.close();
  }
}
