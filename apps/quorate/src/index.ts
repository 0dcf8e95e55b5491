/**
 * Quorate inside a Node program: a server without a process of its own.
 *
 *     const server = await startQuorate({ dataDir: './data' });
 *     await server.client.kv.put('key', 'value'); // other clients connect to http://${server.addresses[0]}
 *     await server.stop();
 *
 * Unlike the executable it handles no signals, ends no process, and logs nothing unless given a log.
 */
import type { Client } from '@quorate/client';
import {
  type FlagName,
  type FlagValue,
  findFlag,
  type Logger,
  nodeWorld,
  parseValue,
  resolveConfig,
  type Server,
  type ServerConfig,
  Settings,
  startServer,
  withAbsolutePaths,
} from '@quorate/server';
import { connectLocally, type LocalOptions, LocalPort } from '@quorate/server/local-port';
import { catchingEnv } from './catching-env.ts';
import { type HostLogger, toLogger } from './host-logger.ts';

export type { Logger } from '@quorate/server';
export type { LocalOptions } from '@quorate/server/local-port';
export type { HostLogger, LevelLogger } from './host-logger.ts';
export { quorateVersion } from './version.ts';

type FlagsOf<Name extends FlagName, Value> = {
  readonly [Each in Exclude<Name, (typeof EXECUTABLE_FLAGS)[number]>]?: Value;
};

/** A value may also be the text that the command line takes, which a duration such as `'5s'` has to be. */
export type QuorateFlags = FlagsOf<FlagName<'bool'>, boolean | `${boolean}`> &
  FlagsOf<FlagName<'int' | 'uint' | 'uint32'>, number | `${number}`> &
  FlagsOf<FlagName<'strings' | 'urls'>, string | readonly string[]> &
  FlagsOf<FlagName<'string'>, string | number> &
  FlagsOf<FlagName<'duration' | 'choice'>, string>;

export interface QuorateOptions {
  /** The data folder, created if missing. Only one server can use it at a time. */
  readonly dataDir: string;
  /** Default: one free port of 127.0.0.1. */
  readonly listenClientUrls?: readonly string[];
  /** The URLs published in the member list. Default: `listenClientUrls`. */
  readonly advertiseClientUrls?: readonly string[];
  /**
   * Other flags by their names, without dashes in front: `{ 'max-txn-ops': 256 }`. `config-file`, `version`
   * and the flags of the executable's logger are refused.
   */
  readonly flags?: QuorateFlags;
  /** A pino logger, or an object with `log(level, message, fields)`. Errors that it throws are ignored. */
  readonly log?: HostLogger;
}

/** `await using` stops it at the end of the block. */
export interface Quorate extends AsyncDisposable {
  /** `127.0.0.1:PORT`, or the path of a socket, in the order of `listenClientUrls`. */
  readonly addresses: readonly string[];
  /** The SDK, without a socket. It is closed when the server stops. */
  readonly client: Client;
  /** Another client like `client`, such as one that logs in. */
  connect(options?: LocalOptions): Client;
  /** Finishes open requests and releases all resources. Idempotent. */
  stop(): Promise<void>;
  /** Resolves when the server has stopped: with null after `stop`, otherwise with the cause. */
  readonly stopped: Promise<Error | null>;
}

const SILENT: Logger = { log() {} };
const ANY_PORT = ['http://127.0.0.1:0'];
/** An embedded server reads no configuration file and makes no logger. */
const EXECUTABLE_FLAGS = [
  'config-file',
  'setup-dir',
  'version',
  'logger',
  'log-outputs',
  'log-level',
  'log-format',
  'enable-log-rotation',
  'log-rotation-config-json',
] as const;

/**
 * Starts a server in this process. Relative paths refer to the working folder at the time of this call.
 * @throws if an option is invalid, the folder is locked or damaged, or a listener cannot be opened; nothing
 *   is left open
 */
export async function startQuorate(options: QuorateOptions): Promise<Quorate> {
  const { dataDir, listenClientUrls = ANY_PORT, log = SILENT } = options;
  const texts: Record<string, string> = {
    'data-dir': dataDir,
    // An embedded server opens no peer port unless the caller sets this flag.
    'listen-peer-urls': '',
    // The cores are the embedding program's.
    'transport-threads': '0',
    'listen-client-urls': listenClientUrls.join(','),
  };
  for (const [name, value] of Object.entries(options.flags ?? {})) {
    if (value === undefined || value === null) throw new TypeError(`the flag "${name}" has no value`);
    texts[name] = String(value);
  }
  texts['advertise-client-urls'] ??= options.advertiseClientUrls?.join(',') ?? texts['listen-client-urls']!;
  if (typeof texts['data-dir'] !== 'string' || texts['data-dir'] === '')
    throw new TypeError('dataDir must name a folder, as a string');
  const given = new Map(Object.entries(texts).map(([name, text]) => [name, parseFlag(name, text)]));
  const server = await startContained(resolveConfig(new Settings(given)), toLogger(log));
  const stop = (): Promise<void> => server.stop();
  const connect = localConnector(server);
  const { addresses, stopped } = server;
  return { addresses, client: connect(), connect, stop, stopped, [Symbol.asyncDispose]: stop };
}

function localConnector({ handlers, member, stopped }: Server): Quorate['connect'] {
  const port = new LocalPort('local');
  port.serve({ handlers, monotonicMs: () => member.env.monotonicMs() });
  void stopped.then(() => port.close());
  return (options) => connectLocally([port], options);
}

/** Starts a server that an error in its own callbacks ends, instead of the process. */
async function startContained(config: ServerConfig, log: Logger): Promise<Server> {
  const world = nodeWorld(log);
  let server: Server | null = null;
  const env = catchingEnv(world.env, (error) => {
    // Swallowing it could leave the start waiting for ever.
    if (server === null) throw error;
    log.log('fatal', 'an error was not caught', { error, stack: error.stack });
    server.member.abort(error);
  });
  server = await startServer(config, { ...world, env });
  return server;
}

function parseFlag(name: string, text: string): FlagValue {
  const flag = findFlag(name);
  if (flag === undefined) throw new TypeError(`no flag is named "${name}"`);
  if (EXECUTABLE_FLAGS.some((each) => each === name)) {
    throw new TypeError(`the flag "${name}" applies only to the executable, not to an embedded server`);
  }
  return withAbsolutePaths(flag, parseValue(flag, text));
}
