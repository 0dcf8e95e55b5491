/** The audit log's file. Each write opens it by name, so a tool may move it away at any time. */
import { closeSync, constants, fstatSync, openSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { resolve } from 'node:path';
import { ConfigError } from '../../config/errors.ts';
import type { Append } from '../audit-log.ts';

/** Without O_NONBLOCK, opening a named pipe would wait for its reader. */
const FLAGS = constants.O_WRONLY | constants.O_APPEND | constants.O_CREAT | constants.O_NONBLOCK;
const MODE = 0o600;

/** @throws ConfigError unless it is a regular file that can be written */
export function openAuditFile(given: string): Append {
  const path = resolve(given);
  try {
    const descriptor = openSync(path, FLAGS, MODE);
    const isFile = fstatSync(descriptor).isFile();
    closeSync(descriptor);
    if (!isFile) throw new Error(`${path} is not a regular file`);
  } catch (error) {
    throw new ConfigError(`--audit-log-file: ${(error as Error).message}`);
  }
  return appenderTo(path);
}

/** It opens nothing before the first write. */
export function appenderTo(path: string): Append {
  return async (text) => {
    await using file = await open(path, FLAGS, MODE);
    const { size } = await file.stat();
    try {
      await file.appendFile(text);
    } catch (error) {
      // A full disk must not leave half a line, nor lines that are counted as lost.
      await file.truncate(size);
      throw error;
    }
  };
}
