/**
 * The `quorate` executable: parses flags and runs a server.
 *
 * Exits with 0 after `--help` and similar flags or the member's removal, 2 for unparsable flags, and 1 for
 * any other failure. On a stop signal it finishes open requests and then re-raises the signal, as etcd does.
 * While serving it prints only its log.
 */

import { channel } from 'node:diagnostics_channel';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  afterFirstElection,
  ConfigError,
  createLogger,
  guardProcess,
  helpText,
  type Logger,
  listFailpoints,
  loadConfig,
  nodeWorld,
  remedyFor,
  type Server,
  type ServerConfig,
  startServer,
  UsageError,
  versionText,
} from '@quorate/server';
import { STARTED_CHANNEL, StartCoverage } from './compiled-code.ts';
import { endBySignal, exitAtOnce } from './exit.ts';
import { handleLogSignals } from './log-signals.ts';
import { governProcess } from './memory/govern-process.ts';
import { ThreadHeaps } from './memory/thread-heaps.ts';
import { notifySystemd } from './systemd.ts';
import { optimizeSooner } from './unsafe/v8-flags.ts';
import { quorateVersion } from './version.ts';

const EXIT_FAILURE = 1;
const EXIT_USAGE = 2;
/**
 * How long a stop signal waits for start-up, which can block on peers. Exiting early is safe because
 * everything acknowledged is on disk.
 */
const START_GRACE_MS = 3_000;
/** How long a member that has halted may take to close its files. Cutting that short is as safe. */
const CLOSE_GRACE_MS = 5_000;
/**
 * By then the first requests have been answered and the store's thread has started. Much later, a member that
 * starts under load would already have a heap that V8 has shaped without the governor.
 */
const SETTLE_MS = 200;

async function main(): Promise<void> {
  // Node would open a debugger to all local users.
  process.on('SIGUSR1', () => {});
  let words = process.argv.slice(2);
  if (['init', 'join', 'invite', 'readdress', 'recover', 'pod', 'resize', 'roll'].includes(words[0] ?? '')) {
    const { runSetupCommand } = await import('./setup/commands.ts');
    if (words.includes('--help') || words.includes('-h')) words = ['--help'];
    else {
      const configFile = await runSetupCommand(words, process.env).catch(exitForSetup);
      if (configFile === null) return;
      words = ['--config-file', configFile];
    }
  }
  const intent = await loadConfig(words, process.env);
  switch (intent.kind) {
    case 'help':
      process.stdout.write(helpText(process.argv[2]));
      return;
    case 'version': {
      const platform = `${process.platform}/${process.arch}`;
      process.stdout.write(versionText(quorateVersion(), process.version, platform));
      return;
    }
    case 'list-failpoints':
      process.stdout.write(`${listFailpoints().join('\n')}\n`);
      return;
    case 'report':
      for (const warning of intent.warnings) process.stderr.write(`warning: ${warning}\n`);
      process.stdout.write(intent.text);
      return;
    case 'dev':
      await (await import('./dev.ts')).serveInMemory(intent.config);
      return;
    case 'serve':
      await serve(intent.config, process.argv[2] === 'join');
  }
}

/** Such an error is not about the flags, so the help would not help. */
function exitForSetup(error: unknown): never {
  if (!(error instanceof Error && (error instanceof ConfigError || 'syscall' in error))) throw error;
  process.stderr.write(`Error: ${error.message}\n`);
  process.exit(EXIT_FAILURE);
}

/** @param isJoin whether `quorate join` starts the member */
async function serve(config: ServerConfig, isJoin: boolean): Promise<void> {
  const log = createLogger(config.log);
  let isWaitingToJoin = isJoin;
  const statusOf = (error: unknown): number => {
    if (!isWaitingToJoin || exitStatusOf(error) !== 0) return exitStatusOf(error);
    log.log(
      'fatal',
      `cannot join: the member in this folder was removed. Erase ${config.setupDir}, and join again`,
    );
    return EXIT_FAILURE;
  };
  handleLogSignals(log, config);
  log.log('info', 'starting quorate', {
    version: quorateVersion(),
    node: process.version,
    name: config.name,
    'data-dir': config.dataDir,
  });
  let server: Server | null = null;
  const threads = new ThreadHeaps();
  // After an uncaught error the state is unknown, so the process exits without answering anything else.
  guardProcess(log, () => exitAtOnce(EXIT_FAILURE));
  const signal = onFirstSignal(log, (name) => {
    if (server !== null) void server.stop();
    else setTimeout(() => server === null && endBySignal(name), START_GRACE_MS).unref();
  });
  const { setupDir } = config;
  const upkeep = setupDir === null ? null : await import('./setup/upkeep.ts');
  try {
    const prepared = (await upkeep?.prepareStart(setupDir!, config, log)) ?? config;
    server = await startServer(prepared, {
      ...nodeWorld(log),
      build: quorateVersion(),
      isBundled: !import.meta.url.endsWith('.ts'),
    });
  } catch (error) {
    log.log('fatal', 'cannot start', { error, ...remedyFor(error) });
    // A recovery that is refused must not look like a success to its script.
    exitAtOnce(config.forceNewCluster ? EXIT_FAILURE : statusOf(error));
  }
  const hadKeys = server.member.store.revision > 1;
  afterFirstElection(server.member, SETTLE_MS, () => {
    // The cache is saved first: it is only valid for the flags of the start, and what follows changes some.
    channel(STARTED_CHANNEL).publish(coverageOf(server, hadKeys));
    optimizeSooner();
    governProcess(config.memory.garbageBytes, threads, server);
  });
  server.whenJoined(() => {
    isWaitingToJoin = false;
    announceReady(log);
  });
  server.whenJoined(() => void upkeep?.finishSetup(setupDir!, config, log));
  // A stop signal may have arrived during start-up.
  if (signal.received !== null) void server.stop();
  await server.member.halted;
  const error = await Promise.race([server.stopped, giveUpClosing(log, signal.received !== null)]);
  if (error !== null) exitAtOnce(statusOf(error));
  if (signal.received !== null) endBySignal(signal.received);
}

/** A disk or a thread that hangs must not keep the process, which a supervisor would restart. */
async function giveUpClosing(log: Logger, isOnPurpose: boolean): Promise<Error | null> {
  await sleep(CLOSE_GRACE_MS);
  const error = new Error('closing takes too long; exiting without it');
  log.log('error', error.message);
  return isOnPurpose ? null : error;
}

function coverageOf({ member }: Server, hadKeys: boolean): number {
  if (!hadKeys) return StartCoverage.EMPTY_STORE;
  return member.activity.putBytes > 0 ? StartCoverage.RECOVERED_AND_APPLIED : StartCoverage.RECOVERED;
}

/** A service manager would restart a removed member for ever if that counted as a failure. */
function exitStatusOf(error: unknown): number {
  return error instanceof Error && 'code' in error && error.code === 'MEMBER_REMOVED' ? 0 : EXIT_FAILURE;
}

function announceReady(log: Logger): void {
  // Test harnesses wait for these words of etcd's.
  log.log('info', 'ready to serve client requests');
  // systemd kills a `Type=notify` unit that does not report readiness in time.
  const socket = process.env.NOTIFY_SOCKET;
  if (!socket) return;
  try {
    notifySystemd(socket, 'READY=1');
    log.log('info', 'told systemd that the service is ready');
  } catch (error) {
    log.log('error', 'systemd could not be told that the service is ready', { error });
  }
}

/** Further signals are ignored, so that open requests get the few seconds that a shutdown takes. */
function onFirstSignal(
  log: Logger,
  stop: (name: NodeJS.Signals) => void,
): { received: NodeJS.Signals | null } {
  const state: { received: NodeJS.Signals | null } = { received: null };
  for (const name of ['SIGTERM', 'SIGINT'] as const) {
    process.on(name, () => {
      if (state.received !== null) return;
      state.received = name;
      log.log('info', 'received signal; shutting down', { signal: name });
      stop(name);
    });
  }
  return state;
}

main().catch((error: unknown) => {
  if (error instanceof UsageError) {
    process.stderr.write(`${error.message}\nSee 'quorate --help'.\n`);
    process.exit(EXIT_USAGE);
  }
  if (error instanceof ConfigError) {
    process.stderr.write(`error verifying flags, ${error.message}. See 'quorate --help'.\n`);
    process.exit(EXIT_FAILURE);
  }
  process.stderr.write(`${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`);
  process.exit(EXIT_FAILURE);
});
