/** The parsed value of every flag, from whichever source, and whether it was given explicitly. */

import {
  parseBool,
  parseDurationMs,
  parseInteger,
  parseSizeBytes,
  ValueError,
} from '@quorate/go-compat/flags';
import { clampToSafeInteger } from '@quorate/proto';
import { parseOrigin } from './browser-access.ts';
import { CHOICES, FLAGS, type Flag, type FlagName, findFlag, UNITS } from './flags.ts';
import { withHomeFolder } from './paths.ts';
import { type EndpointUrl, parseUrls } from './urls.ts';

/** The type depends on the flag's kind. Durations are in milliseconds. */
export type FlagValue = string | boolean | number | readonly string[] | readonly EndpointUrl[];

/** Settings by the names of their flags, in the types that a configuration file has. */
export type FileSettings = Readonly<Record<string, string | number | boolean>>;

/** @throws ValueError */
export function parseValue(flag: Flag, text: string): FlagValue {
  switch (flag.kind) {
    case 'string':
      return withHomeFolder(flag, text);
    case 'strings':
      return flag.name === 'cors'
        ? corsOrigins(text)
        : parseStrings(text).map((item) => withHomeFolder(flag, item));
    case 'bool':
      return parseBool(text);
    case 'int':
    case 'uint':
      return clampToSafeInteger(parseAmount(text, flag.kind, UNITS[flag.name]));
    case 'uint32':
      return clampToSafeInteger(parseInteger(text, flag.kind));
    case 'duration':
      return parseDurationMs(text);
    case 'urls':
      return parseUrls(text);
    case 'choice':
      if (!CHOICES[flag.name]!.includes(text)) throw new ValueError('invalid value');
      return text;
  }
}

function parseAmount(text: string, type: 'int' | 'uint', unit: (typeof UNITS)[string] | undefined): bigint {
  if (unit === 'bytes') return parseSizeBytes(text, type);
  if (unit === undefined || !/^[\d.](?![xX]).*[smhd]$/.test(text)) return parseInteger(text, type);
  const amount = parseDurationMs(text) / (unit === 's' ? 1000 : 1);
  if (!Number.isInteger(amount)) throw new ValueError(`must be a multiple of 1${unit}`);
  return BigInt(amount);
}

function parseStrings(text: string): string[] {
  return text === '' ? [] : text.split(',');
}

function corsOrigins(text: string): string[] {
  const origins = parseStrings(text).map((origin) => origin.trim());
  const wrong = origins.find((origin) => origin !== '*' && parseOrigin(origin) === null);
  if (wrong !== undefined)
    throw new ValueError(`"${wrong}" is neither * nor an origin such as https://app.example`);
  return origins;
}

export class Settings {
  /** The configuration file that the values come from, if any. */
  readonly file: string | null;
  readonly #given: ReadonlyMap<string, FlagValue>;

  constructor(given: ReadonlyMap<string, FlagValue>, file: string | null = null) {
    this.file = file;
    this.#given = given;
  }

  isGiven(name: FlagName): boolean {
    return this.#given.has(name);
  }

  string(name: FlagName<'string' | 'choice'>): string {
    return this.value(name) as string;
  }

  strings(name: FlagName<'strings'>): readonly string[] {
    return this.value(name) as readonly string[];
  }

  bool(name: FlagName<'bool'>): boolean {
    return this.value(name) as boolean;
  }

  number(name: FlagName<'int' | 'uint' | 'uint32' | 'duration'>): number {
    return this.value(name) as number;
  }

  urls(name: FlagName<'urls'>): readonly EndpointUrl[] {
    return this.value(name) as readonly EndpointUrl[];
  }

  /** Flags whose value differs from the default. */
  changed(): Flag[] {
    return FLAGS.filter((flag) => {
      const value = this.#given.get(flag.name);
      return value !== undefined && !sameValue(value, parseValue(flag, flag.defaultText));
    });
  }

  /** The flags that differ from their defaults, as a configuration file would have them. */
  asFile(adjust: (flag: Flag, value: FlagValue) => FlagValue): FileSettings {
    return Object.fromEntries(
      this.changed().map((flag) => {
        const value = adjust(flag, this.value(flag.name as FlagName));
        return [
          flag.name,
          typeof value === 'object' || flag.kind === 'duration' ? formatValue(flag, value) : value,
        ];
      }),
    );
  }

  value(name: FlagName): FlagValue {
    const flag = findFlag(name)!;
    return this.#given.get(name) ?? parseValue(flag, flag.defaultText);
  }
}

export function sameValue(a: FlagValue, b: FlagValue): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

const UNITS_MS = { h: 3_600_000, m: 60_000, s: 1000 };

/** In the syntax of the command line. */
export function formatDuration(durationMs: number): string {
  const [unit, unitMs] = Object.entries(UNITS_MS).find(([, ms]) => durationMs % ms === 0) ?? ['ms', 1];
  return durationMs === 0 ? '0s' : `${durationMs / unitMs}${unit}`;
}

/** In the syntax of the command line. */
export function formatValue(flag: Flag, value: FlagValue): string {
  if (typeof value === 'object')
    return value.map((item) => (typeof item === 'string' ? item : item.text)).join();
  return flag.kind === 'duration' && typeof value === 'number' ? formatDuration(value) : String(value);
}
