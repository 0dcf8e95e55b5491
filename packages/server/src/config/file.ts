/**
 * Settings from a YAML or JSON file, which replaces all other sources.
 *
 * Keys come from the flag table and are case-insensitive; unknown ones log a warning. Durations are integer
 * nanoseconds and URL lists are comma-separated strings.
 */

import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';
import { ValueError } from '@quorate/go-compat/flags';
import { ConfigError } from './errors.ts';
import { FLAGS, type Flag, findFlag } from './flags.ts';
import { withReplacement } from './removed.ts';
import { type FlagValue, parseValue } from './settings.ts';

/** Guards against a path that names some other, huge file. */
const MAX_FILE_BYTES = 1024 * 1024;

/** Keys that etcd reads from a file only and that have no counterpart here, with what to do instead. */
const REFUSED_KEYS = new Map([
  ['grpc-additional-server-options', 'use the grpc-keepalive and max-concurrent-streams settings'],
  ['discovery-config.client.max-request-bytes', 'the messages of discovery are small'],
  ['discovery-config.client.max-recv-bytes', 'the messages of discovery are small'],
  ['discovery-config.client.secure.server-name', 'name the endpoints as their certificates do'],
  ['discovery-config.client.auth.token', 'set username and password instead'],
]);

/** @throws ConfigError */
export async function readConfigFile(
  path: string,
  warnings: string[],
): Promise<ReadonlyMap<string, FlagValue>> {
  let bytes: Buffer;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    throw new ConfigError(`open ${path}: ${systemText(error)}`, { cause: error });
  }
  if (bytes.length > MAX_FILE_BYTES)
    throw new ConfigError(`${path} is larger than a configuration file can be`);
  if (!isUtf8(bytes)) throw new ConfigError(`${path} is not UTF-8 text: save it in that encoding`);
  const document = await parseDocument(path, bytes.toString());
  const values = settingsOf(path, document);
  for (const key of unknownKeys(document ?? {}, [])) {
    if (REFUSED_KEYS.has(key)) throw new ConfigError(`${path}: remove ${key}: ${REFUSED_KEYS.get(key)}`);
    const complaint = `unrecognized key ${key} in ${path} is ignored`;
    const flag = findFlag(key);
    if (flag === undefined) warnings.push(withReplacement(complaint, key));
    else if (flag.filePath === null) warnings.push(`${complaint}: it can only be set as a flag or variable`);
    else warnings.push(`${complaint}: nest it as ${flag.filePath.join('.')}`);
  }
  return values;
}

/** The dotted paths of the keys that have a value and belong to no flag. */
function* unknownKeys(map: object, parents: readonly string[]): Generator<string> {
  for (const [key, value] of Object.entries(map)) {
    if (value === null || value === '') continue;
    const path = [...parents, key.toLowerCase()];
    const flag = FLAGS.find(({ filePath }) => path.every((step, depth) => filePath?.[depth] === step));
    if (flag === undefined) yield path.join('.');
    else if (flag.filePath!.length > path.length) yield* unknownKeys(value, path);
  }
}

async function parseDocument(path: string, text: string): Promise<unknown> {
  // Imported lazily to keep startup fast without a file.
  const { parseYaml } = await import('./yaml.ts');
  try {
    return parseYaml(text);
  } catch (error) {
    throw new ConfigError(`${path}: ${(error as Error).message}`, { cause: error });
  }
}

export function settingsOf(path: string, document: unknown): ReadonlyMap<string, FlagValue> {
  const values = new Map<string, FlagValue>();
  if (document === null || document === undefined) return values;
  if (typeof document !== 'object' || Array.isArray(document)) {
    throw new ConfigError(`${path} does not hold a map of settings`);
  }
  for (const flag of FLAGS) {
    if (flag.filePath === null) continue;
    const found = lookUp(path, document, flag.filePath);
    if (found === undefined || found === null) continue;
    // Templates leave these empty, which etcd takes as the default.
    if (found === '' && (flag.kind === 'urls' || flag.kind === 'choice')) continue;
    try {
      values.set(flag.name, fromDocument(flag, found));
    } catch (error) {
      if (!(error instanceof ValueError)) throw error;
      throw new ConfigError(`${path}: setting ${flag.filePath.join('.')}: ${error.message}`);
    }
  }
  return values;
}

function lookUp(file: string, document: object, path: readonly string[]): unknown {
  let value: unknown = document;
  for (const [depth, step] of path.entries()) {
    if (value === undefined || value === null) return undefined;
    if (typeof value !== 'object' || Array.isArray(value)) {
      throw new ConfigError(`${file}: setting ${path.slice(0, depth).join('.')}: must be a map`);
    }
    const entry: [string, unknown] | undefined =
      Object.entries(value).find(([key]) => key === step) ??
      Object.entries(value).find(([key]) => key.toLowerCase() === step);
    value = entry?.[1];
  }
  return value;
}

const NANOSECONDS_PER_MS = 1e6;

function fromDocument(flag: Flag, value: unknown): FlagValue {
  switch (flag.kind) {
    case 'bool':
      if (typeof value !== 'boolean') throw new ValueError('must be true or false');
      return value;
    case 'int':
    case 'uint':
    case 'uint32':
      return parseValue(flag, wholeNumber(value, 'must be a whole number').toString());
    case 'duration':
      return Number(wholeNumber(value, 'must be a whole number of nanoseconds')) / NANOSECONDS_PER_MS;
    case 'strings':
      if (Array.isArray(value) && value.every((item) => typeof item === 'string')) {
        return parseValue(flag, value.join(','));
      }
      if (typeof value !== 'string') throw new ValueError('must be a list of texts');
      return parseValue(flag, value);
    default:
      if (typeof value !== 'string') throw new ValueError('must be text');
      return parseValue(flag, value);
  }
}

/** YAML parses `1e3` as a float; it is accepted because its value is an integer. */
function wholeNumber(value: unknown, message: string): bigint {
  if (typeof value === 'bigint') return value;
  if (typeof value === 'number' && Number.isInteger(value)) return BigInt(value);
  throw new ValueError(message);
}

function systemText(error: unknown): string {
  const code = (error as NodeJS.ErrnoException).code;
  if (code === 'ENOENT') return 'no such file or directory';
  if (code === 'EACCES') return 'permission denied';
  if (code === 'EISDIR') return 'is a directory';
  return code ?? String(error);
}
