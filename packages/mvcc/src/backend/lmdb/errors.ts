import { writeSync } from 'node:fs';
import { constants } from 'node:os';
import { BackendError, damageError } from '../backend.ts';
import { freeDiskBytes, isAtFileSizeLimit } from './folder.ts';

/** LMDB reports a short write as EIO. This turns it into EFBIG or ENOSPC if the file could not grow. */
export function explainShortWrite(error: BackendError, directory: string): BackendError {
  if (error.code !== 'EIO') return error;
  if (isAtFileSizeLimit(directory)) {
    const message = `${directory}: a file has reached the limit on its size`;
    return new BackendError('EFBIG', message, { cause: error, path: directory });
  }
  if ((freeDiskBytes(directory) ?? Number.POSITIVE_INFINITY) > NEARLY_FULL_BYTES) return error;
  return new BackendError('ENOSPC', `${directory}: the disk is full`, { cause: error, path: directory });
}

const NEARLY_FULL_BYTES = 1 << 20;

/** The error of a failed write transaction. */
export function commitError(error: unknown, directory: string): BackendError {
  const failure = backendError(error);
  endNote(failure);
  return withPath(explainShortWrite(failure, directory), directory);
}

/** If a write fails, LMDB prints a note without a line end, which would spoil the log line with the cause. */
function endNote({ message }: Error): void {
  if (!message.includes('Attempting to write page')) return;
  try {
    writeSync(2, '\n');
  } catch {
    // Standard error may be on the same full disk.
  }
}

/** When LMDB opens a file, ENOMEM mostly means that the map did not fit, however much memory is free. */
export function openError(error: unknown, path: string, mapSizeBytes: number): BackendError {
  // The tables of a new file are committed as it is opened.
  endNote(backendError(error));
  if ((error as { code?: unknown }).code !== constants.errno.ENOMEM) return fileError(error, path);
  const message =
    `cannot reserve ${Math.ceil(mapSizeBytes / 2 ** 30)} GiB of address space for ${path}: ` +
    'unless memory has run out, raise "ulimit -v", or LimitAS under systemd';
  return new BackendError('ENOMEM', message, { cause: error });
}

/** Like `backendError`, and names the file or folder. */
export function fileError(error: unknown, path: string): BackendError {
  return withPath(backendError(error), path);
}

/** The errors of LMDB, and those of a write to an open file, do not say which file they are about. */
function withPath(error: BackendError, path: string): BackendError {
  if (error.path !== undefined || error.message.includes(path)) return error;
  return new BackendError(error.code, `${path}: ${error.message}`, { cause: error, path });
}

/** Maps LMDB's error numbers and messages to a `BackendError` code. */
export function backendError(error: unknown): BackendError {
  if (error instanceof BackendError) return error;
  if (!(error instanceof Error)) return new BackendError('UNKNOWN', String(error), { cause: error });
  if (isDamage(error.message)) return damageError(error.message);
  const coded = error as Error & { code?: string | number; path?: string };
  const text = error.message;
  let code = typeof coded.code === 'string' ? coded.code : errnoName(coded.code);
  if (/No space left/i.test(text)) code = 'ENOSPC';
  // The second wording is musl's.
  else if (/Input\/output error|I\/O error/i.test(text)) code = 'EIO';
  else if (/Read-only file system/i.test(text)) code = 'EROFS';
  else {
    const named = /MDB_([A-Z_]+)/.exec(text);
    if (named !== null) code = named[1]!;
  }
  return new BackendError(code, text, { cause: error, path: coded.path });
}

function errnoName(errno: number | undefined): string {
  return Object.entries(constants.errno).find(([, number]) => number === errno)?.[0] ?? 'UNKNOWN';
}

const DAMAGE = /^(MDB_(CORRUPTED|PAGE_NOTFOUND|CURSOR_FULL|BAD_TXN: .*Invalid dupdata)|Invalid key size)/;

/** Whether LMDB has failed on a page that makes no sense. Its transaction is bad from then on. */
export function isDamage(message: string): boolean {
  return DAMAGE.test(message);
}
