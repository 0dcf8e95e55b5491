/**
 * Settings from environment variables: `ETCD_MAX_TXN_OPS` for `--max-txn-ops`.
 *
 * Setting both a variable and its flag is an error. Empty variables count as unset; unknown ones log a
 * warning, because other programs use the prefix too. But one that looks like a protection is an error.
 */

import { isSlipOf, ValueError } from '@quorate/go-compat/flags';
import { ConfigError } from './errors.ts';
import { FLAGS, type Flag, OBSOLETE_FLAGS, protects, variableOf } from './flags.ts';
import { successorOf, withReplacement } from './removed.ts';
import { type FlagValue, parseValue } from './settings.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

export interface EnvironmentSettings {
  readonly values: ReadonlyMap<string, FlagValue>;
  readonly warnings: readonly string[];
}

/** @throws ConfigError */
export function readEnvironment(
  environment: Environment,
  onCommandLine: ReadonlyMap<string, FlagValue>,
): EnvironmentSettings {
  const values = new Map<string, FlagValue>();
  const warnings: string[] = [];
  for (const flag of FLAGS) {
    const variable = variableOf(flag.name);
    const text = environment[variable];
    if (text === undefined || text === '') continue;
    if (flag.name === 'version') {
      warnings.push(`environment variable ${variable} is ignored`);
      continue;
    }
    if (onCommandLine.has(flag.name)) {
      throw new ConfigError(
        `conflicting environment variable "${variable}" is shadowed by corresponding command-line flag ` +
          '(either unset environment variable or disable flag)',
      );
    }
    try {
      values.set(flag.name, parseValue(flag, text));
    } catch (error) {
      if (!(error instanceof ValueError)) throw error;
      throw new ConfigError(`invalid value "${text}" for ${variable}: ${error.message}`);
    }
  }
  const isSet = (name: string): boolean => values.has(name) || onCommandLine.has(name);
  return { values, warnings: [...warnings, ...checkStrayVariables(environment, isSet)] };
}

const KNOWN_VARIABLES = new Set([...FLAGS.map(({ name }) => name), ...OBSOLETE_FLAGS].map(variableOf));

/**
 * @param isSet whether a flag is in force by other means
 * @returns a warning for each variable that has etcd's prefix and no flag
 * @throws ConfigError if one was meant to protect something
 */
export function checkStrayVariables(environment: Environment, isSet: (flag: string) => boolean): string[] {
  const warnings: string[] = [];
  for (const [variable, text] of Object.entries(environment)) {
    const [, prefix, rest] = /^(ETCD|QUORATE)_(.+)/.exec(variable) ?? [];
    if (rest === undefined || !text || KNOWN_VARIABLES.has(variable)) continue;
    const name = rest.toLowerCase().replaceAll('_', '-');
    const meant = protectionsLike(name).filter((flag) => !isSet(flag.name));
    if (meant.length > 0) {
      const variables = meant.map((flag) => variableOf(flag.name)).join(' or ');
      throw new ConfigError(`${variable} is not read and protects nothing: set ${variables}, or unset it`);
    }
    if (prefix === 'ETCD')
      warnings.push(withReplacement(`unrecognized environment variable ${variable}`, name));
  }
  return warnings;
}

/** The protecting flags that `name` is an earlier name of, or a slip away from. */
function protectionsLike(name: string): Flag[] {
  const successor = successorOf(name);
  // Only some flags of the client port begin with `client-`, which is easy to get wrong.
  const bare = (text: string): string => text.replace(/^client-/, '');
  return FLAGS.filter(protects).filter((flag) =>
    successor === undefined
      ? isSlipOf(bare(name), bare(flag.name)) || isSlipOf(name, flag.name)
      : flag === successor,
  );
}
