import { mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { ConfigError } from '../config/errors.ts';
import { createLogger } from './logger.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorate-log-'));
afterAll(() => rmSync(folder, { recursive: true }));

let files = 0;
function logged(format: 'json' | 'console', write: (log: ReturnType<typeof createLogger>) => void): string {
  const path = join(folder, `${files++}.log`);
  write(createLogger({ level: 'info', format, outputs: [path, path] }));
  return readFileSync(path, 'utf8');
}

describe('logger', () => {
  test('a file that cannot be opened is an error in the flags', () => {
    const outputs = [join(folder, 'missing/quorate.log')];
    expect(() => createLogger({ level: 'info', format: 'json', outputs })).toThrow(ConfigError);
  });

  test('a file that cannot be reopened does not keep the next from it', () => {
    const gone = mkdtempSync(join(folder, 'gone-'));
    const moved = join(folder, 'moved.log');
    const log = createLogger({ level: 'info', format: 'json', outputs: [join(gone, 'a.log'), moved] });
    rmSync(gone, { recursive: true });
    renameSync(moved, `${moved}.1`);
    log.reopen();
    log.log('info', 'afterwards');
    expect(readFileSync(`${moved}.1`, 'utf8')).toContain('cannot reopen a log file');
    expect(readFileSync(moved, 'utf8')).toContain('afterwards');
  });

  test('one JSON object a line, with fields that JSON has no types for', () => {
    const text = logged('json', (log) => {
      log.log('debug', 'too low');
      log.log('warn', 'disk\nfailed', {
        index: 3,
        lease: 2n ** 60n,
        error: new Error('outer', { cause: new Error('inner') }),
      });
    });
    const lines = text.split('\n');
    expect(lines).toHaveLength(2);
    const { ts, ...rest } = JSON.parse(lines[0]!);
    expect(ts).toMatch(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/);
    expect(rest).toEqual({
      level: 'warn',
      msg: 'disk\nfailed',
      index: 3,
      lease: '1152921504606846976',
      error: 'outer: inner',
    });
  });

  test('a cause that the error quotes is not repeated', () => {
    const error = new Error('file: disk full', { cause: new Error('disk full') });
    const text = logged('json', (log) => log.log('error', 'failed', { error }));
    expect(JSON.parse(text).error).toBe('file: disk full');
  });

  test('nor is one that has a cause of its own', () => {
    const cause = new Error('sync file', { cause: new Error('i/o error') });
    const error = new Error('the log failed: sync file', { cause });
    const text = logged('json', (log) => log.log('error', 'failed', { error }));
    expect(JSON.parse(text).error).toBe('the log failed: sync file: i/o error');
  });

  test('tab-separated columns for a console', () => {
    const text = logged('console', (log) => {
      log.log('info', 'plain');
      log.log('error', 'with fields', { a: 1 });
    });
    expect(text.replace(/^\S+/gm, 'T')).toBe('T\tINFO\tplain\nT\tERROR\twith fields\t{"a":1}\n');
  });

  test('secrets, stored values and the credentials in URLs never reach a line', () => {
    const circular: Record<string, unknown> = { password: 'hunter2' };
    circular.self = circular;
    const text = logged('json', (log) =>
      log.log('warn', 'at http://u:hunter2@h:1', {
        token: 'hunter2',
        list: [{ value: 'hunter2' }],
        bytes: Buffer.from('hunter2'),
        error: new Error('https://u:a@hunter2@h failed'),
        circular,
        instance: new (class Signer {
          seed = 'hunter2';
        })(),
      }),
    );
    expect(text).not.toContain('hunter2');
    expect(JSON.parse(text)).toMatchObject({ msg: 'at http://[redacted]@h:1', bytes: '[7 bytes]' });
  });
});
