/**
 * Quorate inside a Node program: a server without a process of its own.
 *
 *     const server = await startQuorate({ dataDir: './data' });
 *     // clients connect to http://${server.addresses[0]}
 *     await server.stop();
 *
 * Unlike the executable it handles no signals, ends no process, and logs nothing unless given a log.
 */
import {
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
import { catchingEnv } from './catching-env.ts';

export type { Logger } from '@quorate/server';
export { quorateVersion } from './version.ts';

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
  readonly flags?: Readonly<Record<string, string | number | boolean>>;
  /** Errors that it throws are ignored. */
  readonly log?: Logger;
}

/** `await using` stops it at the end of the block. */
export interface Quorate extends AsyncDisposable {
  /** `127.0.0.1:PORT`, or the path of a socket, in the order of `listenClientUrls`. */
  readonly addresses: readonly string[];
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
  'version',
  'logger',
  'log-outputs',
  'log-level',
  'log-format',
  'enable-log-rotation',
  'log-rotation-config-json',
];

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
  const server = await startContained(resolveConfig(new Settings(given)), ignoringErrors(log));
  const stop = (): Promise<void> => server.stop();
  return { addresses: server.addresses, stop, stopped: server.stopped, [Symbol.asyncDispose]: stop };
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

/** The server logs in the middle of its work, which an error would leave half done. */
function ignoringErrors(logger: Logger): Logger {
  return {
    log(level, message, fields) {
      try {
        const result: unknown = logger.log(level, message, fields);
        if (result instanceof Promise) result.catch(() => {});
      } catch {
        // As in the executable, the line is lost.
      }
    },
  };
}

function parseFlag(name: string, text: string): FlagValue {
  const flag = findFlag(name);
  if (flag === undefined) throw new TypeError(`no flag is named "${name}"`);
  if (EXECUTABLE_FLAGS.includes(name)) {
    throw new TypeError(`the flag "${name}" applies only to the executable, not to an embedded server`);
  }
  return withAbsolutePaths(flag, parseValue(flag, text));
}
