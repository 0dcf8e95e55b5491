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

test.each([
  { stepBytes: 1 << 20, sharedSteps: 200, smallSteps: 10 },
  // The first steps alone take all that is shared.
  { stepBytes: 1 << 19, sharedSteps: 3, smallSteps: 2 },
])(
  'large reads wait for memory and all end, and one of $smallSteps steps passes them',
  ({ stepBytes, sharedSteps, smallSteps }) => {
    const afterPoll: (() => void)[] = [];
    const slicer = new Slicer({
      monotonicMs: () => 0,
      afterPoll: (callback) => afterPoll.push(callback),
      sliceMs: 2,
      sharedBytes: sharedSteps * stepBytes,
    });
    const ended: string[] = [];
    let heldBytes = 0;
    let peakBytes = 0;
    let cancelled = '';
    function read(name: string, steps: number): void {
      const work = {
        heldBytes: 0,
        step() {
          heldBytes += stepBytes;
          work.heldBytes += stepBytes;
          peakBytes = Math.max(peakBytes, heldBytes);
          return work.heldBytes === steps * stepBytes || null;
        },
        discard: () => {
          heldBytes -= work.heldBytes;
        },
      };
      const check = (): void => {
        if (name === cancelled) throw new Error('cancelled');
      };
      slicer.run(
        () => work,
        check,
        (error) => {
          if (error === null) work.discard();
          ended.push(name);
        },
      );
    }
    function pass(turns: number): void {
      for (let turn = 0; turn < turns; turn++) for (const callback of afterPoll.splice(0)) callback();
    }

    for (const name of 'abcde') read(name, 1_000);
    pass(300);
    read('small', smallSteps);
    pass(10);
    for (cancelled of 'ca') pass(1);
    expect(ended).toEqual(['small', 'c', 'a']);
    pass(3_000);
    expect(ended.slice(3)).toEqual(['b', 'd', 'e']);
    expect(peakBytes).toBeLessThanOrEqual(1_200 * stepBytes);
    expect(heldBytes).toBe(0);
  },
);

test.each([
  { crowdSteps: 31, passingSteps: 2 },
  { crowdSteps: 40, passingSteps: 8 },
])(
  'a crowd of $crowdSteps steps each is not all in memory at once, and a read of $passingSteps passes it',
  ({ crowdSteps, passingSteps }) => {
    const afterPoll: (() => void)[] = [];
    const slicer = new Slicer({
      monotonicMs: () => 0,
      afterPoll: (callback) => afterPoll.push(callback),
      sliceMs: 2,
      sharedBytes: 8 << 20,
    });
    const stepBytes = 32 << 10;
    const ended: number[] = [];
    let totalBytes = 0;
    let peakBytes = 0;
    function read(steps: number): void {
      const work = {
        heldBytes: 0,
        expectedBytes: () => steps * stepBytes,
        step() {
          totalBytes += stepBytes;
          peakBytes = Math.max(peakBytes, totalBytes);
          work.heldBytes += stepBytes;
          return work.heldBytes === steps * stepBytes || null;
        },
      };
      const end = (): void => {
        totalBytes -= work.heldBytes;
        ended.push(steps);
      };
      slicer.run(
        () => work,
        () => {},
        end,
      );
    }

    for (let count = 0; count < 400; count++) read(crowdSteps);
    for (let turn = 0; turn < 400 * crowdSteps; turn++) {
      if (turn === 10) read(passingSteps);
      for (const callback of afterPoll.splice(0)) callback();
    }
    expect([ended[0], ended.length]).toEqual([passingSteps, 401]);
    expect(peakBytes).toBeLessThan(34 << 20);
  },
);

test('while large reads have no room, one that seems medium grows only a little in each slice', () => {
  const afterPoll: (() => void)[] = [];
  const slicer = new Slicer({
    monotonicMs: () => 0,
    afterPoll: (next) => afterPoll.push(next),
    sliceMs: 2,
    sharedBytes: 0,
  });
  const large = { heldBytes: 10 << 20, step: () => null };
  const greedy = {
    heldBytes: 0,
    step(_clockMs: unknown, _deadlineMs: number, roomBytes = 0) {
      this.heldBytes = roomBytes;
      return null;
    },
  };
  const ignore = () => {};
  for (const work of [large, greedy]) slicer.run(() => work, ignore, ignore);
  afterPoll.shift()!();
  expect(greedy.heldBytes).toBe(128 << 10);
});
