import { SimEnv } from '@quorate/testing';
import { expect, test, vi } from 'vitest';
import { followPulse, isStalled, MAX_UNANSWERED_BEATS, Pulse, STALLED_BEATS } from './pulse.ts';

/** Each thread has a clock of its own, so that one can stand still. */
function twoThreads() {
  const [main, thread] = [new SimEnv(), new SimEnv()];
  const pulse = new Pulse();
  const onHang = vi.fn();
  const onStall = vi.fn();
  pulse.start(main);
  const words = pulse.addFollower(onHang, onStall);
  followPulse(words, thread);
  return { main, thread, words, onHang, onStall };
}

test('a thread is stalled after a few beats, and until its next turn', () => {
  const { main, thread, words, onStall } = twoThreads();
  main.advance((STALLED_BEATS - 1) * 1_000);
  expect(isStalled(words)).toBe(false);
  main.advance(3_000);
  expect(isStalled(words)).toBe(true);
  thread.advance(1_000);
  expect(isStalled(words)).toBe(false);
  expect(onStall).toHaveBeenCalledOnce();
});

test('a thread that stops is reported, once', () => {
  const { main, onHang } = twoThreads();
  main.advance(10 * MAX_UNANSWERED_BEATS * 1_000);
  expect(onHang).toHaveBeenCalledOnce();
});

test('a thread that is starved but gets a turn now and then is not', () => {
  const { main, thread, onHang } = twoThreads();
  for (let round = 0; round < 10; round++) {
    main.advance(MAX_UNANSWERED_BEATS * 1_000);
    thread.advance(1_000);
  }
  expect(onHang).not.toHaveBeenCalled();
});

test('a pause of the process or of the main thread counts as one beat, however long it is', () => {
  const clock = new SimEnv();
  const pulse = new Pulse();
  const onHang = vi.fn();
  pulse.addFollower(onHang);
  pulse.start({ setTimer: (_delayMs, callback) => clock.setTimer(3_600_000, callback) });
  clock.advance(3_600_000);
  expect(onHang).not.toHaveBeenCalled();
});
