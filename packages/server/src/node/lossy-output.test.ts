import { expect, test } from 'vitest';
import { LossyOutput } from './lossy-output.ts';

/** A pipe with room for so many bytes, whose reader may take some more during each sleep. */
function pipe(roomBytes: number, bytesPerSleep = 0) {
  const state = { roomBytes, text: '', sleptMs: 0 };
  const descriptor = {
    write(bytes: Uint8Array) {
      if (state.roomBytes === 0) throw Object.assign(new Error('full'), { code: 'EAGAIN' });
      const taken = bytes.subarray(0, state.roomBytes);
      state.roomBytes -= taken.length;
      state.text += Buffer.from(taken);
      return taken.length;
    },
    sleep(ms: number) {
      state.sleptMs += ms;
      state.roomBytes += bytesPerSleep;
    },
  };
  return { state, output: new LossyOutput(descriptor, (lines) => `${lines} lost\n`) };
}

test('a full pipe loses whole lines, without a wait, and its reader learns how many', () => {
  const { state, output } = pipe(6);
  for (const line of ['one\n', 'two\n', 'three\n', 'four\n']) output.write(line, false);
  state.roomBytes = 100;
  for (const line of ['five\n', 'six\n']) output.write(line, false);
  expect(state).toMatchObject({ text: 'one\ntwo\n2 lost\nfive\nsix\n', sleptMs: 0 });
});

test('the last line waits for a slow reader', () => {
  const { state, output } = pipe(0, 2);
  output.write('one\n', false);
  output.write('fatal\n', true);
  expect(state.text).toBe('one\nfatal\n');
});

test('but not for ever', () => {
  const { state, output } = pipe(0);
  output.write('fatal\n', true);
  expect(state).toMatchObject({ text: '', sleptMs: 1_000 });
});
