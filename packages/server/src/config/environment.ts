/**
 * Settings from environment variables: `ETCD_MAX_TXN_OPS` for `--max-txn-ops`.
 *
 * Setting both a variable and its flag is an error. Empty variables count as unset; unknown ones log a
 * warning.
 */

import { ValueError } from '@quorate/go-compat/flags';
import { ConfigError } from './errors.ts';
import { FLAGS, OBSOLETE_FLAGS, variableOf } from './flags.ts';
import { withReplacement } from './removed.ts';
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
  const known = new Set<string>();
  for (const flag of FLAGS) {
    const variable = variableOf(flag.name);
    known.add(variable);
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
  for (const name of OBSOLETE_FLAGS) known.add(variableOf(name));
  for (const [variable, text] of Object.entries(environment)) {
    if (!variable.startsWith('ETCD_') || known.has(variable)) continue;
    if (text === undefined || text === '') continue;
    const name = variable.slice('ETCD_'.length).toLowerCase().replaceAll('_', '-');
    warnings.push(withReplacement(`unrecognized environment variable ${variable}`, name));
  }
  return { values, warnings };
}
