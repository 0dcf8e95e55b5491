import { expect, test } from 'vitest';
import { Slicer } from './sliced.ts';

test('500 long reads do not make a turn long, nor keep a short one waiting', () => {
  let nowUs = 0;
  const afterPoll: (() => void)[] = [];
  const slicer = new Slicer({
    monotonicMs: () => nowUs / 1_000,
    afterPoll: (callback) => afterPoll.push(callback),
    sliceMs: 2,
  });
  let finished = 0;
  const read = (costUs: number): void => {
    let leftUs = costUs;
    const step = (clockMs: () => number, deadlineMs: number): true | null => {
      for (; leftUs > 0 && clockMs() < deadlineMs; leftUs -= 10) nowUs += 10;
      return leftUs === 0 || null;
    };
    slicer.run(
      () => ({ step }),
      () => {},
      () => finished++,
    );
  };

  for (let count = 0; count < 500; count++) read(10_000);
  expect(nowUs).toBeLessThan(70_000);
  read(50);
  expect(finished).toBe(1);
  for (let count = 0; count < 2_000; count++) read(200);
  let turns = 0;
  for (; afterPoll.length > 0; turns++) {
    const fromUs = nowUs;
    for (const callback of afterPoll.splice(0)) callback();
    expect(nowUs - fromUs).toBeLessThan(11_000);
  }
  expect(finished).toBe(2_501);
  // Five seconds of work in turns of 8 ms: those that need little share a turn.
  expect(turns).toBeLessThan(700);
});
