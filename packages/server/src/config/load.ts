/**
 * Turns arguments and environment into a configuration, or into a request for help or the version.
 *
 * The order is etcd's: flag syntax (even with a file), stray arguments, `--version`, then the file or the
 * environment, then the checks in `config.ts`.
 */
import { redactUrls } from '../logging/redact.ts';
import { type CommandLine, parseCommandLine, UsageError } from './command-line.ts';
import { resolveConfig, type ServerConfig } from './config.ts';
import { type Environment, readEnvironment } from './environment.ts';
import { ConfigError } from './errors.ts';
import { readConfigFile } from './file.ts';
import type { Flag } from './flags.ts';
import { printConfig } from './print.ts';
import { NO_PROXY } from './removed.ts';
import { Settings } from './settings.ts';

export type Intent =
  | { readonly kind: 'help' }
  | { readonly kind: 'version' }
  | { readonly kind: 'list-failpoints' }
  /** The result of `config print` or `config check`: `text` is for stdout, `warnings` for stderr. */
  | { readonly kind: 'report'; readonly text: string; readonly warnings: readonly string[] }
  | { readonly kind: 'serve'; readonly config: ServerConfig };

/** @throws UsageError (exit status 2), ConfigError (exit status 1) */
export async function loadConfig(args: readonly string[], environment: Environment): Promise<Intent> {
  if (args.some((argument) => /^--?list-failpoints$/.test(argument))) return { kind: 'list-failpoints' };
  const [command, verb, ...rest] = args;
  if (command === 'gateway' || command === 'grpc-proxy') throw new ConfigError(NO_PROXY);
  if (command === 'config' && verb === 'check' && rest.length === 1) {
    const { config } = await fromFile(rest[0]!, []);
    return { kind: 'report', text: `${rest[0]} is valid\n`, warnings: config.warnings.map(redactUrls) };
  }
  if (command === 'config' && verb !== 'print') {
    throw new UsageError('usage: quorate config print [FLAGS], or quorate config check FILE');
  }
  const line = parseCommandLine(command === 'config' ? rest : args);
  if (line.help) return { kind: 'help' };
  if (line.positional !== null) throw new ConfigError(`'${line.positional}' is not a valid flag`);
  if (line.values.get('version') === true) return { kind: 'version' };

  const file = (line.values.get('config-file') as string | undefined) || environment.ETCD_CONFIG_FILE;
  const note = `using configuration file ${file}; other flags and environment variables are ignored`;
  const { settings, config } = file
    ? await fromFile(file, [...line.warnings, note])
    : fromFlags(line, environment);
  if (command !== 'config') return { kind: 'serve', config };
  const sourceOf = ({ name }: Flag) => (file ? 'file' : line.values.has(name) ? 'flag' : 'environment');
  return {
    kind: 'report',
    text: printConfig(settings, config, sourceOf),
    warnings: config.warnings.map(redactUrls),
  };
}

async function fromFile(path: string, warnings: string[]) {
  return resolve(new Settings(await readConfigFile(path, warnings), path), warnings);
}

function fromFlags(line: CommandLine, environment: Environment) {
  const { values, warnings } = readEnvironment(environment, line.values);
  return resolve(new Settings(new Map([...values, ...line.values])), [...line.warnings, ...warnings]);
}

function resolve(settings: Settings, warnings: readonly string[]) {
  const config = resolveConfig(settings);
  return { settings, config: { ...config, warnings: [...warnings, ...config.warnings] } };
}

export { ConfigError, UsageError };
