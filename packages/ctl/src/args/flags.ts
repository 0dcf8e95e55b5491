/**
 * Parses etcdctl's flags on top of the tokens from `util.parseArgs`. A flag library would bring its own error
 * messages, and scripts match on etcdctl's.
 */
import { parseArgs } from 'node:util';
import { parseBool, parseDurationMs, parseFlagInt64 } from '../text/go-values.ts';

export type FlagType = 'bool' | 'string' | 'int' | 'duration' | 'list';

export interface FlagSpec {
  readonly type: FlagType;
  readonly short?: string;
  /** What `--help` says. */
  readonly help: string;
  /** In the notation of the command line. */
  readonly default: string;
}

export type FlagSpecs = Readonly<Record<string, FlagSpec>>;

export class FlagError extends Error {
  override readonly name = 'FlagError';
}

/** Typed access to flag values. Reading an undeclared flag is a programming error. */
export class FlagValues {
  readonly #specs: FlagSpecs;
  readonly #given: Map<string, string>;

  constructor(specs: FlagSpecs, given: Map<string, string>) {
    this.#specs = specs;
    this.#given = given;
    for (const [name, text] of given) this.#check(name, text);
  }

  /** Whether it was on the command line or in the environment. */
  has(name: string): boolean {
    return this.#given.has(name);
  }

  bool(name: string): boolean {
    return parseBool(this.text(name));
  }

  string(name: string): string {
    return this.text(name);
  }

  int(name: string): bigint {
    return parseFlagInt64(this.text(name));
  }

  durationMs(name: string): number {
    return parseDurationMs(this.text(name));
  }

  list(name: string): string[] {
    return this.text(name)
      .split(',')
      .filter((item) => item !== '');
  }

  /** As it was given, or its default. */
  text(name: string): string {
    const spec = this.#specs[name];
    if (!spec) throw new TypeError(`flag --${name} is not declared`);
    return this.#given.get(name) ?? spec.default;
  }

  #check(name: string, text: string): void {
    const spec = this.#specs[name];
    try {
      if (spec?.type === 'bool') parseBool(text);
      else if (spec?.type === 'int') parseFlagInt64(text);
      else if (spec?.type === 'duration') parseDurationMs(text);
    } catch (error) {
      const reason = (error as Error).message;
      const flag = spec?.short ? `-${spec.short}, --${name}` : `--${name}`;
      throw new FlagError(`invalid argument ${JSON.stringify(text)} for "${flag}" flag: ${reason}`);
    }
  }
}

export interface Parsed {
  readonly given: Map<string, string>;
  readonly args: readonly string[];
  /** Where in `args` the words after `--` begin; null when there was no `--`. */
  readonly separator: number | null;
}

/** Told of a flag that takes one value and was given another. If it returns, the later value counts. */
export type OnRepeat = (name: string) => void;

function refuseRepeat(name: string): never {
  throw new FlagError(`--${name} takes one value, but was given several`);
}

/**
 * Aliases and wrapper scripts set a global flag for a call to override. A command's own flags are refused.
 */
export function overriding(globals: FlagSpecs, warn: (text: string) => void): OnRepeat {
  return (name) =>
    Object.hasOwn(globals, name)
      ? warn(`Warning: --${name} was given several values, and the last one counts\n`)
      : refuseRepeat(name);
}

/**
 * Splits a command line into flags and positional arguments, in any order.
 * @param strict if false, unknown flags are skipped, which is needed before the command is known
 */
export function parseFlags(
  words: readonly string[],
  specs: FlagSpecs,
  strict = true,
  onRepeat: OnRepeat = refuseRepeat,
): Parsed {
  const options: Record<string, { type: 'boolean' | 'string'; short?: string }> = {};
  for (const [name, spec] of Object.entries(specs)) {
    const type = spec.type === 'bool' ? 'boolean' : 'string';
    options[name] = spec.short === undefined ? { type } : { type, short: spec.short };
  }
  const { tokens } = parseArgs({
    args: [...words],
    options,
    strict: false,
    allowPositionals: true,
    tokens: true,
  });
  const given = new Map<string, string>();
  const args: string[] = [];
  let separator: number | null = null;
  let assigned = -1;
  for (const token of tokens) {
    if (token.index === assigned) continue;
    if (token.kind === 'positional') args.push(token.value);
    else if (token.kind === 'option-terminator') separator = args.length;
    else {
      const value = assignedToShort(token, words, specs);
      if (value !== null) assigned = token.index;
      const text = textOf(value === null ? token : { ...token, value }, specs, strict);
      if (text === null) continue;
      const before = given.get(token.name);
      const isList = specs[token.name]!.type === 'list';
      if (strict && !isList && before !== undefined && before !== text) onRepeat(token.name);
      given.set(token.name, isList && before !== undefined ? `${before},${text}` : text);
    }
  }
  return { given, args, separator };
}

interface OptionToken {
  readonly name: string;
  readonly rawName: string;
  readonly value: string | undefined;
  readonly inlineValue: boolean | undefined;
}

/** Recovers the value of `-i=false`, which Node parses as the short flags `-i`, `-=`, `-f` and so on. */
function assignedToShort(
  token: OptionToken & { readonly index: number },
  words: readonly string[],
  specs: FlagSpecs,
): string | null {
  const isBool = Object.hasOwn(specs, token.name) && specs[token.name]?.type === 'bool';
  if (!isBool || token.rawName.startsWith('--')) return null;
  const word = words[token.index] ?? '';
  const at = word.indexOf('=');
  return at > 1 && word[at - 1] === token.rawName[1] ? word.slice(at + 1) : null;
}

/** @returns null for a flag that is skipped */
function textOf(token: OptionToken, specs: FlagSpecs, strict: boolean): string | null {
  // Inherited properties such as `constructor` must not count as flags.
  const spec = Object.hasOwn(specs, token.name) ? specs[token.name] : undefined;
  const long = token.rawName.startsWith('--');
  if (!spec) {
    if (!strict) return null;
    throw new FlagError(
      long
        ? `unknown flag: ${token.rawName}`
        : `unknown shorthand flag: ${quoteChar(token.name)} in ${token.rawName}`,
    );
  }
  if (spec.type === 'bool') return token.value ?? 'true';
  if (token.value === undefined) {
    if (!strict) return null;
    const flag = long ? token.rawName : `${quoteChar(token.rawName.slice(1))} in ${token.rawName}`;
    throw new FlagError(`flag needs an argument: ${flag}`);
  }
  // `-w=json`: Node keeps the equals sign of a short flag.
  return !long && token.inlineValue ? token.value.replace(/^=/, '') : token.value;
}

function quoteChar(char: string): string {
  return `'${char}'`;
}
