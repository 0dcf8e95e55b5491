import { describe, expect, test } from 'vitest';
import { READ_RETRY_MS, Reads } from './reads.ts';

const FOREVER = Number.POSITIVE_INFINITY;

function world(electionMs = 1_000) {
  const asked: bigint[] = [];
  const ended: string[] = [];
  const clock = { nowMs: 0 };
  const reads = new Reads({ monotonicMs: () => clock.nowMs }, electionMs);
  return {
    reads,
    clock,
    asked,
    ended,
    add: (name: string, deadlineMs = FOREVER) =>
      reads.add(deadlineMs, (error) => ended.push(`${name}: ${(error as { code?: string })?.code ?? 'ok'}`)),
    ask: (nowMs = 0, takes = true) =>
      reads.startRound(nowMs, (context) => {
        if (takes) asked.push(context);
        return takes;
      }),
  };
}

describe('rounds of reads', () => {
  test('sem-034 reads that wait share one question and answer once their index is applied', () => {
    const { reads, add, ask, asked, ended } = world();
    add('a');
    add('b');
    ask();
    expect(asked).toEqual([1n]);
    reads.confirmed(1n, 5);
    reads.applied(4);
    expect(ended).toEqual([]);
    reads.applied(5);
    expect(ended).toEqual(['a: ok', 'b: ok']);
    expect(reads.size).toBe(0);
  });

  test('an unsettled round serves only renewals, and lets the next one start', () => {
    const { reads, add, ask, asked, ended } = world();
    let isGranted = false;
    add('get');
    reads.add(FOREVER, () => ended.push('old lease'), 0, { ignoresBacklog: () => true });
    reads.add(FOREVER, () => ended.push('new lease'), 0, { ignoresBacklog: () => isGranted });
    ask();
    reads.unsettled(1n);
    expect(ended).toEqual(['old lease']);
    add('later get');
    ask();
    expect(asked).toEqual([1n, 2n]);
    isGranted = true;
    reads.confirmed(1n, 5);
    expect(ended).toEqual(['old lease', 'new lease']);
    reads.applied(5);
    expect(ended.slice(2)).toEqual(['get: ok']);
  });

  test('an unsettled round that has served all its reads is not retried', () => {
    const { reads, ask } = world();
    reads.add(FOREVER, () => {}, 0, { ignoresBacklog: () => true });
    ask();
    reads.unsettled(1n);
    ask(READ_RETRY_MS);
    expect(reads.slowRoundsTotal).toBe(0);
  });

  test('a read that comes during a round waits for the next: the answer under way is too old for it', () => {
    const { reads, add, ask, asked, ended } = world();
    add('a');
    ask();
    add('b');
    ask();
    expect(asked).toEqual([1n]);
    reads.confirmed(1n, 5);
    ask();
    expect(asked).toEqual([1n, 2n]);
    reads.applied(9);
    expect(ended).toEqual(['a: ok']);
    reads.confirmed(2n, 6);
    reads.applied(9);
    expect(ended).toEqual(['a: ok', 'b: ok']);
  });

  test('sem-035 case-38 an unanswered question is repeated under a new context, and the old answer means nothing', () => {
    const { reads, add, ask, asked, ended } = world();
    add('a');
    ask(0);
    ask(READ_RETRY_MS - 1);
    expect(asked).toEqual([1n]);
    ask(READ_RETRY_MS);
    expect(asked).toEqual([1n, 2n]);
    reads.confirmed(1n, 5);
    reads.applied(9);
    expect(ended).toEqual([]);
    reads.confirmed(2n, 5);
    reads.applied(9);
    expect(ended).toEqual(['a: ok']);
  });

  test('with a long election timeout, a round may take half of it', () => {
    const { add, ask, asked } = world(5_000);
    add('a');
    for (const nowMs of [0, 2_499]) ask(nowMs);
    expect(asked).toEqual([1n]);
    ask(2_500);
    expect(asked).toEqual([1n, 2n]);
  });

  test('what raft drops or does not take is asked again', () => {
    const { reads, add, ask, asked } = world();
    add('a');
    ask(0, false);
    expect(asked).toEqual([]);
    ask(0);
    reads.dropped(2n);
    ask(0);
    expect(asked).toEqual([2n, 3n]);
  });

  test('sem-035 err-ErrGRPCLeaderChanged a change of leader ends the round under way, and no other read', () => {
    const { reads, add, ask, ended } = world();
    add('confirmed');
    ask();
    reads.confirmed(1n, 5);
    add('asked');
    ask();
    add('waiting');
    reads.leaderChanged();
    expect(ended).toEqual(['asked: LEADER_CHANGED']);
    expect(reads.size).toBe(2);
  });

  test('sem-016 err-ErrGRPCTimeout reads end at their deadline wherever they are', () => {
    const { reads, add, ask, ended } = world();
    add('applying', 10);
    ask();
    reads.confirmed(1n, 5);
    add('asked', 10);
    ask();
    add('waiting', 10);
    add('later', 11);
    reads.expire(10);
    expect(ended.sort()).toEqual(
      ['applying', 'asked', 'waiting'].map((name) => `${name}: REQUEST_TIMED_OUT`),
    );
    expect(reads.size).toBe(1);
  });
});

describe('overlapping rounds', () => {
  /** Round 1 takes `tripMs`. Then a read comes at each of `times`, and is named after it. */
  function after(tripMs: number, times: number[]) {
    const made = world();
    made.reads.add(FOREVER, () => {});
    made.ask(0);
    made.clock.nowMs = tripMs;
    made.reads.confirmed(1n, 0);
    made.reads.applied(0);
    for (const nowMs of times) {
      made.add(`${nowMs}`);
      made.ask(nowMs);
    }
    made.clock.nowMs = 200;
    return made;
  }

  test('on a long link a round starts every quarter of a trip, and serves no later read', () => {
    const { reads, asked, ended } = after(40, [100, 105, 110, 115]);
    expect(asked).toEqual([1n, 2n, 3n]);
    expect(reads.nextRoundMs).toBe(120);
    reads.confirmed(2n, 5);
    reads.applied(9);
    expect(ended).toEqual(['100: ok']);
  });

  test('an answer also serves earlier rounds, whose own may be lost', () => {
    const { reads, ended } = after(40, [100, 110, 120]);
    reads.confirmed(3n, 6);
    reads.confirmed(2n, 5);
    reads.applied(6);
    expect(ended).toEqual(['100: ok', '110: ok']);
  });

  test('one slow round on a short link does not make them overlap', () => {
    const { reads, add, ask, asked } = after(0.3, [100, 150]);
    reads.confirmed(2n, 5);
    ask(200);
    add('later');
    ask(300);
    expect(asked).toEqual([1n, 2n, 3n]);
  });

  test('without answers there are eight at most, and a retry takes all their reads in order', () => {
    const times = Array.from({ length: 20 }, (_, at) => 100 + 10 * at);
    const { reads, ask, asked, ended } = after(40, times);
    expect(asked).toHaveLength(1 + 8);
    expect(reads.nextRoundMs).toBe(FOREVER);
    ask(100 + READ_RETRY_MS);
    reads.confirmed(10n, 5);
    reads.applied(5);
    expect(ended).toEqual(times.map((nowMs) => `${nowMs}: ok`));
  });

  test('a change of leader ends them all', () => {
    const { reads, ended } = after(40, [100, 110]);
    reads.leaderChanged();
    expect(ended).toEqual(['100: LEADER_CHANGED', '110: LEADER_CHANGED']);
  });
});

test('reads that each wait for the disk end their slice after a few', () => {
  let nowMs = 0;
  const reads = new Reads({ monotonicMs: () => nowMs });
  for (let n = 0; n < 64; n++) reads.add(Number.POSITIVE_INFINITY, () => (nowMs += 15));
  const contexts: bigint[] = [];
  reads.startRound(0, (context) => contexts.push(context) > 0);
  reads.confirmed(contexts[0]!, 1);
  reads.applied(1);
  expect([nowMs, reads.hasReady]).toEqual([30, true]);
});

test('a member that stops ends every read, wherever it waits', () => {
  const { reads, add, ask, ended } = world();
  add('applying');
  ask();
  reads.confirmed(1n, 5);
  add('in flight');
  ask();
  add('waiting');
  reads.failAll(Object.assign(new Error(), { code: 'STOPPED' }));
  expect(ended).toEqual(['applying: STOPPED', 'in flight: STOPPED', 'waiting: STOPPED']);
  expect(reads.size).toBe(0);
});
