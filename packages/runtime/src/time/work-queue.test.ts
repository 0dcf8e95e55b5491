import { beforeEach, expect, test } from 'vitest';
import { type Steps, type TurnClock, WorkQueue, withScheduler } from '../index.ts';

let nowMs: number;
let polled: (() => void)[];
let names: string;
let loop: TurnClock;

beforeEach(() => {
  nowMs = 0;
  polled = [];
  names = '';
  loop = { monotonicMs: () => nowMs, afterPoll: (callback) => polled.push(callback) };
});

function work(name: string, costMs = 3): void {
  nowMs += costMs;
  names += name;
}

function* stepsOf(name: string, count: number): Steps<string> {
  for (let step = 0; step < count; step++) yield work(name, 1);
  return name;
}

/** Returns the work of the present turn and of each later one. */
function turns(): string[] {
  const all = [names];
  while (polled.length > 0) {
    names = '';
    for (const callback of polled.splice(0)) callback();
    all.push(names);
  }
  return all.filter((turn) => turn !== '');
}

test('a burst is spread over turns, in order', () => {
  const reads = new WorkQueue(loop, 'reads');
  for (const name of 'abcdefg') reads.admit(() => work(name));
  expect(turns()).toEqual(['abc', 'def', 'g']);
});

test('so is one read of many parts', () => {
  const reads = new WorkQueue(loop, 'reads');
  const read = (part: number): void =>
    reads.admit(() => {
      work(`${part}`);
      if (part < 5) read(part + 1);
    });
  read(1);
  expect(turns()).toEqual(['123', '45']);
});

test('owners that wait are served in rotation', () => {
  const reads = new WorkQueue(loop, 'reads');
  for (const name of 'aaaaaaabbc') reads.admit(() => work(name), name);
  expect(turns()).toEqual(['aaa', 'abc', 'aba', 'a']);
});

test('once the queues of requests have filled a turn together, each further one gets a single slice', () => {
  const clock = withScheduler(loop);
  for (const name of 'abcde') {
    const queue = new WorkQueue(clock, 'reads');
    for (let count = 0; count < 4; count++) queue.admit(() => work(name, 2));
  }
  expect(turns()).toEqual(['aaaabbbbccccde', 'dddeee']);
});

test('what callers do after an await is counted', async () => {
  const queue = new WorkQueue(loop, 'handshakes');
  for (const name of 'abcdef') void queue.admitAsync().then(() => work(name));
  const seen: string[] = [];
  for (let turn = 0; turn < 2; turn++) {
    await new Promise(setImmediate);
    seen.push(names);
    for (const callback of polled.splice(0)) callback();
  }
  expect(seen).toEqual(['abcd', 'abcdef']);
});

test('an asynchronous task that fails does not hold up the next', async () => {
  const queue = new WorkQueue(loop, 'recipes');
  const failed = queue.admitAsync(() => Promise.reject(new Error('broken')));
  const next = queue.admitAsync(async () => 1);
  await expect(failed).rejects.toThrow('broken');
  expect(await next).toBe(1);
});

test('work that fits into one slice ends at once', () => {
  let result: string | null = null;
  new WorkQueue(loop, 'scans').run(stepsOf('a', 1), (_error, value) => (result = value));
  expect([result, polled]).toEqual(['a', []]);
});

test('longer jobs share the later turns, step by step', () => {
  const scans = new WorkQueue(loop, 'scans');
  const results: unknown[] = [];
  scans.run(stepsOf('a', 12), (_error, value) => results.push(value));
  scans.run(stepsOf('b', 4), (_error, value) => results.push(value));
  expect(turns()).toEqual(['aabb', 'ababaaaa', 'aaaa']);
  expect(results).toEqual(['b', 'a']);
});

test('a job that is cancelled cleans up and reports why', () => {
  let isCancelled = false;
  const errors: unknown[] = [];
  function* job(): Steps<void> {
    try {
      yield* stepsOf('a', 50);
    } finally {
      work('!');
    }
  }
  const check = (): void => {
    if (isCancelled) throw new Error('cancelled');
  };
  new WorkQueue(loop, 'scans').run(job(), (error) => errors.push(error), check);
  isCancelled = true;
  expect(turns()).toEqual(['aa', '!']);
  expect(errors).toEqual([new Error('cancelled')]);
});

test('an error in a later step reaches the caller', async () => {
  function* failing(): Steps<void> {
    yield* stepsOf('a', 20);
    throw new Error('broken');
  }
  const result = new WorkQueue(loop, 'text').complete(failing());
  turns();
  await expect(result).rejects.toThrow('broken');
});

test('a task that throws does not stop the others', () => {
  const queue = new WorkQueue(loop, 'text');
  queue.add(() => {
    throw new Error('broken');
  });
  queue.add(() => work('a'));
  expect(turns).toThrow('broken');
  expect(turns()).toEqual(['a']);
});

test('while several users call, long work leaves the foreground after one step', () => {
  const clock = withScheduler(loop);
  const firstTurn = (): string => {
    names = '';
    new WorkQueue(clock, 'scans').run(stepsOf('a', 5), () => {});
    return turns()[0]!;
  };
  clock.scheduler.noteUser('ann');
  expect(firstTurn()).toBe('aa');
  clock.scheduler.noteUser('bob');
  expect(firstTurn()).toBe('a');
  nowMs += 2_000;
  clock.scheduler.noteUser('bob');
  expect(firstTurn()).toBe('aa');
});
