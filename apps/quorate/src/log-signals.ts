/**
 * Controls the log of a running member. Signals need no open port, and only the member's user can send them.
 *
 *     SIGUSR2   switches between `debug` and the configured level
 *     SIGHUP    reopens log files, and reads `log-level` from the configuration file again
 */
import { statSync } from 'node:fs';
import { isatty } from 'node:tty';
import { isLogFile, type LogLevel, loadConfig, type ProcessLogger, type ServerConfig } from '@quorate/server';

export function handleLogSignals(log: ProcessLogger, config: ServerConfig): void {
  let configured = config.log.level;

  function setLevel(level: LogLevel): void {
    const from = log.level;
    if (level === from) return;
    // The change itself is always recorded.
    log.level = 'info';
    log.log('info', 'log level changed', { from, to: level });
    log.level = level;
  }

  async function reload(): Promise<void> {
    log.reopen();
    // A named pipe has been read to its end, and opening it again would block the member.
    if (config.file === null || !statSync(config.file).isFile()) return;
    const intent = await loadConfig([`--config-file=${config.file}`], {});
    if (intent.kind === 'serve') configured = intent.config.log.level;
    setLevel(configured);
  }

  process.on('SIGUSR2', () => {
    if (log.level !== 'debug') setLevel('debug');
    else setLevel(configured === 'debug' ? 'info' : configured);
  });
  // With nothing to reload, SIGHUP keeps its usual meaning: the member ends with its terminal. One without a
  // terminal needs the handler to survive under `nohup`, because Node resets a signal that was ignored.
  if (config.file === null && !config.log.outputs.some(isLogFile) && hasTerminal()) return;
  process.on('SIGHUP', () => {
    reload().catch((error: unknown) => log.log('error', 'reloading the log settings failed', { error }));
  });
}

/** Whether standard input, output or error is a terminal. */
function hasTerminal(): boolean {
  return [0, 1, 2].some((descriptor) => isatty(descriptor));
}
