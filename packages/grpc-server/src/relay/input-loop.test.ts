import { expect, test, vi } from 'vitest';
import { InputLoop } from './input-loop.ts';

test.each([
  [300, 2],
  [5_120, 20],
  [1_000_000, 256],
])(
  '1,024 requests of %i bytes make %i marks, and the turn lasts until all but two are back',
  (bytes, marks) => {
    const [sendMark, nextTurn] = [vi.fn(), vi.fn()];
    const loop = new InputLoop({ monotonicMs: () => 0, afterPoll: (callback) => callback() }, sendMark);
    for (let i = 0; i < 1_024; i++) loop.countRequest(bytes);
    expect(sendMark).toHaveBeenCalledTimes(marks);
    loop.afterPoll(nextTurn);
    for (let left = marks; left > 2; left--) {
      expect(nextTurn).not.toHaveBeenCalled();
      loop.onMarkReturned();
    }
    expect(nextTurn).toHaveBeenCalledOnce();
  },
);
