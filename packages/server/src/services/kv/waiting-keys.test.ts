import { expect, test } from 'vitest';
import { WaitingKeys } from './waiting-keys.ts';

/** Adds the keys of each round, and then answers them. Returns what was prefetched. */
function prefetchedIn(...rounds: number[]): number[][] {
  const prefetched: number[][] = [];
  const waiting = new WaitingKeys({ prefetch: (keys) => void prefetched.push(keys.map((key) => key[0]!)) });
  let next = 0;
  for (const gets of rounds) {
    const groups = Array.from({ length: gets }, () => waiting.add(Uint8Array.of(next++)));
    for (const group of groups) waiting.prefetch(group);
  }
  return prefetched;
}

test('each key of a round is prefetched once, a few dozen at a time', () => {
  const prefetched = prefetchedIn(70);
  expect(prefetched.map(({ length }) => length)).toEqual([32, 32, 6]);
  expect(prefetched.flat()).toEqual([...Array(70).keys()]);
});

test('a lone get is not prefetched, neither at once nor with the next round', () => {
  expect(prefetchedIn(1, 2)).toEqual([[1, 2]]);
});
