import { setImmediate } from 'node:timers/promises';
import { isatty } from 'node:tty';
import { loadConfig, type ProcessLogger, type ServerConfig } from '@quorate/server';
import { afterEach, expect, test, vi } from 'vitest';
import { handleLogSignals } from '../src/log-signals.ts';

vi.mock('node:tty', () => ({ isatty: vi.fn() }));
vi.mock('@quorate/server', async (original) => ({ ...(await original()), loadConfig: vi.fn() }));
afterEach(() => void vi.restoreAllMocks());

test.each([
  { terminals: [], output: 'stderr', survives: true },
  { terminals: [0], output: 'stderr', survives: false },
  { terminals: [2], output: 'stderr', survives: false },
  { terminals: [0, 1, 2], output: 'm.log', survives: true },
])('SIGHUP with terminals $terminals and a log to $output', ({ terminals, output, survives }) => {
  vi.mocked(isatty).mockImplementation((descriptor) => terminals.some((each) => each === descriptor));
  const on = vi.spyOn(process, 'on').mockReturnThis();
  const config = { file: null, log: { level: 'info', outputs: [output] } };
  handleLogSignals({} as ProcessLogger, config as unknown as ServerConfig);
  expect(on.mock.calls.some(([signal]) => signal === 'SIGHUP')).toBe(survives);
});

test('SIGHUP does not read a configuration again that came from a device or a pipe', async () => {
  const on = vi.spyOn(process, 'on').mockReturnThis();
  const log = { level: 'debug', reopen: vi.fn(), log: vi.fn() };
  const config = { file: '/dev/null', log: { level: 'debug', outputs: ['stderr'] } };
  handleLogSignals(log as ProcessLogger, config as unknown as ServerConfig);
  on.mock.calls.find(([signal]) => signal === 'SIGHUP')![1]();
  await setImmediate();
  expect(log.reopen).toHaveBeenCalledOnce();
  expect(loadConfig).not.toHaveBeenCalled();
});
