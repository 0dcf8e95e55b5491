/** The flags of the log. */
import type { LogLevel } from '../env.ts';
import { ConfigError } from './errors.ts';
import type { Settings } from './settings.ts';

export const LOG_LEVELS = { debug: 20, info: 30, warn: 40, error: 50, panic: 55, fatal: 60 };

export interface LoggerOptions {
  readonly level: LogLevel;
  /** `auto` is `console` on a terminal and `json` elsewhere. */
  readonly format: 'json' | 'console' | 'auto';
  /** `stdout`, `stderr`, `default` (stderr), `systemd/journal` or paths. */
  readonly outputs: readonly string[];
  readonly rotation?: LogRotation | null;
}

export interface LogRotation {
  readonly maxBytes: number;
  /** Rotated files are deleted beyond this age, or beyond this count. Both may be Infinity. */
  readonly maxAgeMs: number;
  readonly maxBackups: number;
  /** Name rotated files by local time instead of UTC. */
  readonly localTime: boolean;
  readonly compress: boolean;
}

/** Further names that etcd's logger takes. */
const LEVEL_ALIASES = new Map([
  ['', 'info'],
  ['warning', 'warn'],
  ['dpanic', 'panic'],
]);
/** Opened as files, these would block the member whenever their pipe is full. */
const OUTPUT_ALIASES = new Map([
  ['/dev/stdout', 'stdout'],
  ['/dev/stderr', 'stderr'],
]);
const DEFAULT_ROTATION = { maxsize: 100, maxage: 0, maxbackups: 0, localtime: false, compress: false };
const DAY_MS = 86_400_000;

export function isLogFile(output: string): boolean {
  return !['default', 'stdout', 'stderr', 'systemd/journal'].includes(output);
}

/** @throws ConfigError */
export function logConfig(settings: Settings): LoggerOptions {
  const logger = settings.string('logger');
  const levelName = settings.string('log-level').toLowerCase();
  const level = LEVEL_ALIASES.get(levelName) ?? levelName;
  const format = settings.string('log-format') || 'json';
  const outputs = settings.strings('log-outputs').map((output) => output.replace(/^file:\/\/(?=\/)/, ''));
  if (logger !== 'zap') throw new ConfigError(`unknown logger option "${logger}"`);
  if (!Object.hasOwn(LOG_LEVELS, level)) {
    throw new ConfigError(`unrecognized level: "${level}": use one of ${Object.keys(LOG_LEVELS).join(', ')}`);
  }
  if (format !== 'json' && format !== 'console' && format !== 'auto') {
    throw new ConfigError(`unknown log format "${format}"`);
  }
  if (outputs.includes('default') && outputs.length > 1) {
    throw new ConfigError(
      '--log-outputs cannot combine "default" with other outputs: write "stderr" instead',
    );
  }
  const rotates = settings.bool('enable-log-rotation');
  if (rotates && outputs.filter(isLogFile).length !== 1) {
    throw new ConfigError('--enable-log-rotation needs exactly one file in --log-outputs');
  }
  return {
    level: level as LogLevel,
    format,
    outputs: outputs.length === 0 ? ['default'] : outputs.map((name) => OUTPUT_ALIASES.get(name) ?? name),
    rotation: rotates ? parseRotation(settings.string('log-rotation-config-json')) : null,
  };
}

export interface AuditConfig {
  readonly file: string;
  readonly withReads: boolean;
}

/** Returns null if the audit log is off. @throws ConfigError */
export function auditConfig(settings: Settings): AuditConfig | null {
  const [file, withReads] = [settings.string('audit-log-file'), settings.bool('audit-log-reads')];
  if (file === '' && withReads) throw new ConfigError('--audit-log-reads needs --audit-log-file');
  return file === '' ? null : { file, withReads };
}

function parseRotation(text: string): LogRotation {
  const invalid = new ConfigError(
    `--log-rotation-config-json must be like ${JSON.stringify(DEFAULT_ROTATION)}, with no negative number`,
  );
  let given: unknown;
  try {
    given = JSON.parse(text);
  } catch {
    throw invalid;
  }
  if (typeof given !== 'object' || given === null || Array.isArray(given)) throw invalid;
  // Go matches JSON keys without regard to case.
  const entries = Object.entries(given).map(([key, value]) => [key.toLowerCase(), value]);
  const merged: typeof DEFAULT_ROTATION = { ...DEFAULT_ROTATION, ...Object.fromEntries(entries) };
  const { maxsize, maxage, maxbackups, localtime, compress } = merged;
  if (![maxsize, maxage, maxbackups].every((number) => Number.isInteger(number) && number >= 0))
    throw invalid;
  if (typeof localtime !== 'boolean' || typeof compress !== 'boolean') throw invalid;
  return {
    maxBytes: (maxsize || DEFAULT_ROTATION.maxsize) * 1024 ** 2,
    maxAgeMs: maxage * DAY_MS || Number.POSITIVE_INFINITY,
    maxBackups: maxbackups || Number.POSITIVE_INFINITY,
    localTime: localtime,
    compress,
  };
}
