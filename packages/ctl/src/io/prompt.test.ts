import { PassThrough, Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { promptPassword } from './prompt.ts';

test.each([
  ['secret\nand more\n', 'secret'],
  ['secret', 'secret'],
  ['', ''],
])('a password is a line, or what there is when the input ends: %j', async (text, password) => {
  let stdout = '';
  const io = {
    stdin: Readable.from(text === '' ? [] : [Buffer.from(text)]),
    env: {},
    stdout: (bytes: string | Uint8Array) => {
      stdout += bytes;
    },
    stderr() {},
  };
  expect(await promptPassword(io, 'Password: ')).toBe(password);
  expect(stdout).toBe('Password: \n');
});

test('on a terminal, echo is off before the prompt appears and restored afterwards, also on Ctrl-C', async () => {
  const steps: unknown[] = [];
  const stdin = Object.assign(new PassThrough(), {
    isTTY: true,
    setRawMode: (raw: boolean) => steps.push(raw),
  });
  const io = { stdin, env: {}, stdout: (text: unknown) => void steps.push(text), stderr() {} };
  const first = promptPassword(io, 'First: ');
  stdin.write('secret\r');
  expect(await first).toBe('secret');
  const second = promptPassword(io, 'Second: ');
  stdin.write('sec\x03');
  await expect(second).rejects.toMatchObject({ exitCode: 130 });
  expect(steps).toEqual([true, 'First: ', false, '\n', true, 'Second: ', false, '\n']);
});
