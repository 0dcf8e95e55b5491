/**
 * The structured log, written by pino in the shape of etcd's: JSON lines, or columns for people.
 *
 *     {"level":"info","ts":"2026-01-31T12:00:00.000Z","term":2,"msg":"leader changed"}
 *     2026-01-31T12:00:00.000Z  INFO  leader changed  {"term":2}
 *
 * Writes are synchronous, so the last lines before an exit are not lost.
 */
import { writeSync } from 'node:fs';
import { isatty } from 'node:tty';
import { pino } from 'pino';
import { ConfigError } from '../config/errors.ts';
import { isLogFile, LOG_LEVELS, type LoggerOptions } from '../config/log.ts';
import type { Logger, LogLevel } from '../env.ts';
import { isSecretName, REDACTED, redactUrls } from '../logging/redact.ts';
import { LogFile } from './log-file.ts';
import { LossyOutput } from './lossy-output.ts';

/** The log of a process, which can be adjusted while it runs. */
export interface ProcessLogger extends Logger {
  /** The lowest level that is written. */
  level: LogLevel;
  /**
   * Opens the log files again by name, after a tool such as logrotate has moved them. Failures are logged.
   */
  reopen(): void;
}

type Output = (json: string) => void;

/** journald takes the priority of a line from a `<N>` prefix: sd-daemon(3). */
const SYSLOG_PRIORITY = { debug: 7, info: 6, warn: 4, error: 3, panic: 2, fatal: 2 };
/** Also ends the descent into circular fields. */
const MAX_DEPTH = 6;

/** @throws ConfigError for a file that cannot be opened */
export function createLogger(options: LoggerOptions): ProcessLogger {
  const files: LogFile[] = [];
  const outputs = [...new Set(options.outputs)].map((name): Output => {
    if (!isLogFile(name)) return standardOutput(name, options.format);
    const file = openLogFile(name, options);
    files.push(file);
    return (json) => file.write(options.format === 'console' ? toColumns(json) : json);
  });
  const logger = pino(
    {
      level: options.level,
      customLevels: LOG_LEVELS,
      useOnlyCustomLevels: true,
      base: null,
      timestamp: () => `,"ts":"${new Date().toISOString()}"`,
      formatters: { level: (level) => ({ level }), log: (fields) => sanitizeFields(fields, 0) },
    },
    { write: (json) => writeToAll(outputs, json) },
  );
  return {
    log: (level, message, fields = {}) => logger[level](fields, redactUrls(message)),
    get level() {
      return logger.level as LogLevel;
    },
    set level(level) {
      logger.level = level;
    },
    reopen() {
      for (const file of files) {
        try {
          file.reopen();
        } catch (error) {
          logger.error({ error }, 'cannot reopen a log file; the old one stays in use');
        }
      }
    },
  };
}

function openLogFile(path: string, { rotation = null }: LoggerOptions): LogFile {
  try {
    return new LogFile(path, rotation);
  } catch (error) {
    throw new ConfigError(`--log-outputs: ${(error as Error).message}`);
  }
}

function standardOutput(name: string, format: LoggerOptions['format']): Output {
  const descriptor = name === 'stdout' ? 1 : 2;
  const isConsole = format === 'auto' ? isatty(descriptor) : format === 'console';
  const lineOf = (json: string): string => {
    const prefix = name === 'systemd/journal' ? `<${SYSLOG_PRIORITY[parseLine(json).level]}>` : '';
    return prefix + (isConsole ? toColumns(json) : json);
  };
  const noticeOf = (lines: number): string => {
    const fields = { level: 'warn', ts: new Date().toISOString(), lines, msg: 'log lines were lost' };
    return lineOf(`${JSON.stringify(fields)}\n`);
  };
  const output = new LossyOutput({ write: (bytes) => writeSync(descriptor, bytes), sleep }, noticeOf);
  return (json) => output.write(lineOf(json), json.startsWith('{"level":"fatal"'));
}

function sleep(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

function writeToAll(outputs: readonly Output[], json: string): void {
  for (const output of outputs) {
    try {
      output(json);
    } catch {
      // A full disk may lose log lines, but must not stop the member.
    }
  }
}

function parseLine(json: string): { level: LogLevel; ts: string; msg: string } {
  return JSON.parse(json);
}

function toColumns(json: string): string {
  const { level, ts, msg, ...fields } = parseLine(json);
  const head = `${ts}\t${level.toUpperCase()}\t${msg}`;
  return Object.keys(fields).length === 0 ? `${head}\n` : `${head}\t${JSON.stringify(fields)}\n`;
}

/** Callers do not log secrets or stored data. This is the safety net for one that does so by mistake. */
function sanitizeFields(fields: object, depth: number): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [
      name,
      isSecretName(name) ? REDACTED : sanitize(value, depth + 1),
    ]),
  );
}

function sanitize(value: unknown, depth: number): unknown {
  if (typeof value === 'string') return redactUrls(value);
  // As a JSON number, a 64-bit id would be rounded by most readers.
  if (typeof value === 'bigint') return value.toString();
  if (typeof value !== 'object' || value === null || value instanceof Date) return value;
  if (depth > MAX_DEPTH) return '...';
  if (ArrayBuffer.isView(value)) return `[${value.byteLength} bytes]`;
  if (value instanceof Error) return withCauses(value);
  if (Array.isArray(value)) return value.map((item) => sanitize(item, depth + 1));
  // The fields of an instance may lead to anything, secrets included.
  const type = Object.getPrototypeOf(value)?.constructor ?? Object;
  return type === Object ? sanitizeFields(value, depth) : `[${type.name}]`;
}

function withCauses(error: Error): string {
  let text = redactUrls(error.message);
  let { cause } = error;
  for (let depth = 0; depth < MAX_DEPTH && cause instanceof Error; depth++) {
    const message = redactUrls(cause.message);
    // A wrapper often quotes its cause.
    if (!text.includes(message)) text += `: ${message}`;
    cause = cause.cause;
  }
  return text;
}
