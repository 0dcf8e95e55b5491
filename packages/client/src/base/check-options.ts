/**
 * Refuses options that a method does not know, or whose values it cannot use. Ignoring one would change what
 * the call does: a put with a misspelt TTL would store its key for ever.
 *
 * The check runs for every get and put, so it allocates nothing and needs no schema library.
 */
import { localError } from './errors.ts';

export interface Rule {
  /** Completes the sentence "the option must be ...". */
  readonly expected: string;
  accepts(value: unknown): boolean;
}

/** A rule for each option, so that the compiler notices an option without one. */
export type Rules<Options> = { readonly [Name in keyof Options]-?: Rule };

const rule = (expected: string, accepts: Rule['accepts']): Rule => ({ expected, accepts });

const span = (min: number, max: number): string =>
  max === Number.POSITIVE_INFINITY ? `of ${min} or more` : `from ${min} to ${max}`;

export const is = {
  boolean: rule('true or false', (value) => typeof value === 'boolean'),
  number: rule('a number', (value) => typeof value === 'number' && !Number.isNaN(value)),
  positive: rule('a number above 0', (value) => typeof value === 'number' && value > 0),
  integer: rule('an integer', (value) => typeof value === 'bigint' || Number.isInteger(value)),
  count: rule(
    'a whole number of 0 or more',
    (value) => Number.isSafeInteger(value) && (value as number) >= 0,
  ),
  /** A larger number has lost digits, and would name another lease. */
  id: rule('a bigint', (value) => typeof value === 'bigint' || Number.isSafeInteger(value)),
  string: rule('a string', (value) => typeof value === 'string'),
  strings: rule(
    'an array of strings',
    (value) => Array.isArray(value) && value.every((item) => typeof item === 'string'),
  ),
  bytes: rule('a string or a Uint8Array', (value) => typeof value === 'string' || ArrayBuffer.isView(value)),
  function: rule('a function', (value) => typeof value === 'function'),
  object: rule('an object', (value) => typeof value === 'object' && value !== null),
  signal: rule('an AbortSignal', (value) => typeof (value as AbortSignal | null)?.aborted === 'boolean'),
  /** For a value that is checked where it is used. */
  anything: rule('anything', () => true),
  within: (min: number, max: number): Rule =>
    rule(`a number ${span(min, max)}`, (value) => typeof value === 'number' && value >= min && value <= max),
  wholeNumber: (min: number, max: number): Rule =>
    rule(
      `a whole number ${span(min, max)}`,
      (value) => Number.isInteger(value) && Number(value) >= min && Number(value) <= max,
    ),
  oneOf: (...names: readonly string[]): Rule =>
    rule(names.map((name) => `'${name}'`).join(' or '), (value) => names.includes(value as string)),
};

/**
 * An option whose value is `undefined` counts as absent.
 * @returns `options`
 * @throws ClientError INVALID_ARGUMENT
 */
export function checkOptions<Options>(options: Options, rules: Readonly<Record<string, Rule>>): Options {
  if (typeof options !== 'object' || options === null)
    throw localError('INVALID_ARGUMENT', `options must be an object, got ${describe(options)}`);
  for (const name in options) {
    if (!Object.hasOwn(rules, name)) {
      const known = Object.keys(rules).join(', ') || 'none';
      throw localError('INVALID_ARGUMENT', `unknown option "${name}"; this call takes ${known}`);
    }
    const value = options[name];
    if (value === undefined || rules[name]!.accepts(value)) continue;
    const { expected } = rules[name]!;
    const got = describe(value, rules[name]);
    throw localError('INVALID_ARGUMENT', `the option "${name}" must be ${expected}, got ${got}`);
  }
  return options;
}

/** The value may be a password, so this says more than its type only where the type is right. */
function describe(value: unknown, broken?: Rule): string {
  if (typeof value === 'number' && broken?.accepts(1)) return String(value);
  if (typeof value === 'string' && broken?.accepts('a')) return `a string of length ${value.length}`;
  return value === null || Number.isNaN(value) ? String(value) : `a value of type ${typeof value}`;
}
