import { spawnSync } from 'node:child_process';
import { describe, expect, it, vi } from 'vitest';
import { lockShared } from './lock.ts';

vi.mock('node:child_process', () => ({ spawnSync: vi.fn() }));

/** The error of a lock whose command cannot be started, for this reason. */
function failure(code: string): unknown {
  const error = Object.assign(new Error(`spawnSync flock ${code}`), { code });
  vi.mocked(spawnSync).mockReturnValueOnce({ error, status: null } as never);
  try {
    return lockShared(import.meta.filename);
  } catch (thrown) {
    return thrown;
  }
}

describe.runIf(process.platform === 'linux')('when flock cannot be started', () => {
  it('a missing command is asked for', () => {
    const message = expect.stringContaining('is needed');
    expect(failure('ENOENT')).toMatchObject({ code: 'NO_FLOCK_COMMAND', message });
  });

  it.each(['EAGAIN', 'EMFILE', 'ENFILE', 'ENOMEM'])('%s is not blamed on the command', (code) => {
    expect(failure(code)).toMatchObject({ code, message: expect.not.stringContaining('is needed') });
  });

  it('the limit on processes is named', () => {
    expect(failure('EAGAIN')).toMatchObject({ cause: { message: expect.stringContaining('ulimit -u') } });
  });
});
