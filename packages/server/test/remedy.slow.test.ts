/** The last line of a member says what to do, where that is known. */
import { DiskError, WalFailedError } from '@quorate/wal';
import { expect, onTestFinished, test, vi } from 'vitest';
import { runMember } from './support/running-member.ts';

const failedWrite = (code: string) =>
  new WalFailedError('the log failed', new DiskError({ code, operation: 'write', path: 'wal' }));

test.each([
  ['a full disk', failedWrite('ENOSPC'), expect.stringContaining('enlarge the disk')],
  [
    'a damaged store',
    Object.assign(new Error('damaged'), { code: 'CORRUPTED' }),
    expect.stringContaining('member replace'),
  ],
  ['a failing disk', failedWrite('EIO'), expect.stringContaining("kernel's log")],
  ['a read-only disk', failedWrite('EROFS'), expect.stringContaining('for writing')],
  ['a lack of descriptors', failedWrite('EMFILE'), expect.stringContaining('LimitNOFILE')],
  [
    'a failed switch to a defragmented file',
    Object.assign(new Error('cannot switch'), { code: 'MOVE_FAILED' }),
    expect.stringContaining('goes on with the defragmented file'),
  ],
  [
    'a lack of memory',
    new RangeError('Array buffer allocation failed'),
    expect.stringContaining('overcommit'),
  ],
  ['another failure', failedWrite('EBADF'), undefined],
])('the hint for %s', async (_name, error, hint) => {
  const log = vi.fn();
  const { member, stop } = await runMember({}, (world) => ({
    ...world,
    env: { ...world.env, log: { log } },
  }));
  onTestFinished(stop);
  member.abort(error);
  expect(log.mock.calls.filter(([level]) => level === 'fatal').map((call) => call[2].hint)).toEqual([hint]);
});
