import { expect, test } from 'vitest';
import { ScanQueue } from './scan-queue.ts';

/** Runs `begin` and all that follows. Returns what `work`, which takes 3 ms, was called with in each turn. */
function turnsOf(begin: (scans: ScanQueue, work: (name: string) => void) => void): string[] {
  let nowMs = 0;
  let names = '';
  const due = [
    () =>
      begin(scans, (name) => {
        nowMs += 3;
        names += name;
      }),
  ];
  const scans: ScanQueue = new ScanQueue({
    monotonicMs: () => nowMs,
    afterPoll: (callback) => due.push(callback),
  });
  const turns: string[] = [];
  while (due.length > 0) {
    for (const callback of due.splice(0)) callback();
    turns.push(names);
    names = '';
  }
  return turns;
}

test('a burst is spread over turns, in order', () => {
  const turns = turnsOf((scans, work) => {
    for (const name of 'abcdefg') scans.run(() => work(name));
  });
  expect(turns).toEqual(['abc', 'def', 'g']);
});

test('so is one read of many parts', () => {
  const turns = turnsOf((scans, work) => {
    const read = (part: number): void =>
      scans.run(() => {
        work(`${part}`);
        if (part < 5) read(part + 1);
      });
    read(1);
  });
  expect(turns).toEqual(['123', '45']);
});
