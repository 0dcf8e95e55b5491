/** Passes an embedded server's log to the logger of the program around it. */
import type { Logger } from '@quorate/server';

/** The part of a pino logger that is used. Fastify's `app.log` is one. */
export type LevelLogger = Readonly<
  Record<'debug' | 'info' | 'warn' | 'error' | 'fatal', (fields: object, message: string) => void>
>;

export type HostLogger = Logger | LevelLogger;

/**
 * The server logs in the middle of its work, which an error would leave half done, so errors are ignored.
 * @throws TypeError if `host` is no logger, since each of its lines would then be lost in silence
 */
export function toLogger(host: HostLogger): Logger {
  const logger = 'fatal' in host ? fromLevels(host) : host;
  if (typeof logger.log !== 'function')
    throw new TypeError('log must be a pino logger, or have a method log(level, message, fields)');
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

function fromLevels(host: LevelLogger): Logger {
  return {
    log(level, message, { error, ...fields } = {}) {
      // pino writes an error's message and stack only under the key `err`.
      return host[level === 'panic' ? 'fatal' : level](
        error === undefined ? fields : { ...fields, err: error },
        message,
      );
    },
  };
}
