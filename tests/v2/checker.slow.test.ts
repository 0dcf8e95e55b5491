import { expect, it } from 'vitest';
import { type Call, check, type History } from './checker.ts';
import type { V2Event, V2Node } from './support.ts';

const file = (value: string, index: number): V2Node => ({
  key: '/k',
  value,
  modifiedIndex: index,
  createdIndex: 4,
});
const first = file('a', 4);
const second = { ...file('b', 5), expiration: new Date(100).toISOString() };
const log: V2Event[] = [
  { action: 'create', node: first },
  { action: 'compareAndSwap', node: second, prevNode: first },
  { action: 'expire', node: { key: '/k', modifiedIndex: 6, createdIndex: 4 }, prevNode: second },
];
const watch = (events: V2Event[], wallMs = 100) => events.map((event) => ({ event, wallMs }));

function call(kind: Call['kind'], value: string, startMs: number, index: number, node?: V2Node): Call {
  return { kind, key: '/k', value, prevIndex: 4, startMs, answer: { endMs: startMs + 1, index, node } };
}

const calls = [
  call('create', 'a', 0, 4, first),
  call('swap', 'b', 10, 5, second),
  call('create', 'c', 20, 5),
];
const good: History = { calls, watches: [watch(log)], trees: [[]] };

it('passes a correct history', () => expect(check(good)).toEqual([]));

it.each<[string, Partial<History>]>([
  ['watchers agree', { watches: [watch(log), watch(log.slice(1))] }],
  ['no early expiry', { watches: [watch(log, 99)] }],
  ['no gap', { watches: [watch(log.toSpliced(1, 1))] }],
  ['events chain', { watches: [watch(log.with(1, { action: 'set', node: second }))] }],
  ['at most once', { watches: [watch([...log, { action: 'create', node: file('a', 7) }])] }],
  ['every TTL ends', { watches: [watch(log.slice(0, 2))] }],
  ['conditions hold', { calls: calls.with(1, call('create', 'b', 10, 5, second)) }],
  ['reads are exact', { calls: [...calls, call('get', 'd', 30, 5, first)] }],
  ['real time', { calls: [...calls, call('get', 'd', 30, 4, first)] }],
  ['refusals are true', { calls: [...calls, call('create', 'd', 30, 6)] }],
  ['no lost write', { calls: [...calls, call('set', 'd', 30, 7, file('d', 7))] }],
  ['members agree', { trees: [[], [first]] }],
])('finds a violation of "%s"', (rule, change) => {
  expect(check({ ...good, ...change }).map((violation) => violation.split(':')[0])).toContain(rule);
});
