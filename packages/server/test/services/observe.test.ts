/** Observers of an election, change by change: what they are told, and what that costs. */
import type { UnaryHandler } from '@quorate/grpc-server';
import type { EventBatch, KeyRecord, Store } from '@quorate/mvcc';
import { StoreReplacedError } from '@quorate/mvcc';
import { KeyValue, LeaderRequest, LeaderResponse, services } from '@quorate/proto';
import { describe, expect, test, vi } from 'vitest';
import { openAccounts } from '../../src/config/accounts.ts';
import type { Member } from '../../src/member/member.ts';
import { createElectionService } from '../../src/services/election/election.ts';
import { ObserveCall } from '../../src/services/election/observe.ts';
import { ResponseHeader } from '../../src/services/header.ts';
import type { LeaderLossMonitor } from '../../src/services/leader-loss.ts';
import { LockQueue } from '../../src/services/lock/lock-queue.ts';
import { TestStreamCall, TestUnaryCall } from '../support/calls.ts';
import { makeEvent } from '../support/memory-store.ts';

function world() {
  const state = { records: [] as KeyRecord[], failure: null as Error | null, reads: 0 };
  const store = {
    revision: 9,
    range: (_options: unknown, done: (error: Error | null, result: unknown) => void) => {
      state.reads++;
      const { failure } = state;
      state.failure = null;
      if (failure !== null) done(failure, null);
      else done(null, { records: state.records, revision: 9 });
    },
    get: (key: Uint8Array) => state.records.find((one) => Buffer.compare(one.key, key) === 0) ?? null,
  } as unknown as Store;
  const later: (() => void)[] = [];
  const applied: ((batch: EventBatch) => void)[] = [];
  const replaced: (() => void)[] = [];
  const member = {
    env: { afterPoll: (callback: () => void) => later.push(callback) },
    store,
    limits: { maxCallBytes: 1 << 30 },
    memory: openAccounts({} as never, { maxRequestBytes: 1 << 20 }),
    leader: 1n,
    ended: false,
    confirmRead: (_deadlineMs: number, done: (error: null) => void) => done(null),
    onApplied: (listener: (batch: EventBatch) => void) => applied.push(listener),
    onStoreReplaced: (listener: () => void) => replaced.push(listener),
  } as unknown as Member;
  const queue = new LockQueue(member);
  const header = new ResponseHeader(1n, 1n, { term: 1 });
  const call = new TestStreamCall('/observe', {});
  const observer = new ObserveCall(call, Buffer.from('e/'), {
    queue,
    header,
    onEnd() {},
  });
  return {
    state,
    queue,
    header,
    call,
    observer,
    told: () =>
      call.messages.map((message) => Buffer.from(LeaderResponse.decode(message).kv!.value).toString()),
    /** Runs the deferred work. */
    turn() {
      for (const callback of later.splice(0)) callback();
    },
    /** One revision that takes these keys away. */
    remove(...names: string[]) {
      state.records = state.records.filter(({ key }) => !names.includes(Buffer.from(key).toString()));
      const events = names.map((name) => makeEvent({ ...record(name, 0, ''), tombstone: true }));
      for (const listener of applied) listener({ revision: 10, events });
    },
    /** Simulates installing a snapshot with these records. */
    replace(...records: KeyRecord[]) {
      state.records = records;
      for (const listener of replaced) listener();
    },
  };
}

function record(name: string, createRevision: number, value: string): KeyRecord {
  const key = Buffer.from(name);
  const encoded = KeyValue.encode({ key, value: Buffer.from(value) });
  return {
    key,
    createRevision,
    modRevision: createRevision,
    tombstone: false,
    lease: BigInt(`0x${name.slice('e/'.length)}`),
    encoded,
  } as unknown as KeyRecord;
}

test('the next leader is told without another look through the candidates, however many go at once', () => {
  const { state, observer, told, remove } = world();
  const names = ['e/4', 'e/1', 'e/3', 'e/5', 'e/2'];
  state.records = names.map((name, index) => record(name, 2 + index, name)).sort(byKey);
  observer.begin();
  remove('e/4');
  remove('e/1', 'e/3');
  remove('e/2');
  expect(told()).toEqual(['e/4', 'e/1', 'e/5']);
  expect(state.reads).toBe(1);
});

test('a new leader is read and encoded once for all observers', () => {
  const { state, queue, header, observer, told, remove } = world();
  state.records = [record('e/1', 2, 'one'), record('e/2', 3, 'two')];
  new ObserveCall(new TestStreamCall('/observe', {}), Buffer.from('e/'), {
    queue,
    header,
    onEnd() {},
  }).begin();
  observer.begin();
  const reads = vi.spyOn(queue.member.store, 'get');
  const encodings = vi.spyOn(header, 'encode');
  remove('e/1');
  expect(told()).toEqual(['one', 'two']);
  expect(reads).toHaveBeenCalledOnce();
  expect(encodings).toHaveBeenCalledOnce();
});

describe('a line of thousands is taken in over several turns', () => {
  const names = Array.from({ length: 3_000 }, (_, index) => `e/${index + 1_000}`);
  const thousands = names.map((name, index) => record(name, 2 + index, name));

  test('what changes meanwhile counts', () => {
    const { state, observer, told, remove, turn } = world();
    state.records = thousands;
    observer.begin();
    expect(told()).toEqual([]);
    remove('e/1000');
    turn();
    expect(told()).toEqual(['e/1001']);
    expect(state.reads).toBe(1);
  });

  test('that ends when the last observer has gone', () => {
    const { state, call, observer, turn } = world();
    const last = record('e/3999', 3_001, '');
    state.records = thousands.with(-1, last);
    observer.begin();
    const looks = vi.spyOn(last, 'key', 'get');
    call.cancel();
    turn();
    expect(looks).not.toHaveBeenCalled();
  });

  test('but not while a search for the head waits, which still sees every change', () => {
    const { state, queue, call, observer, remove, turn } = world();
    state.records = thousands;
    observer.begin();
    const found = vi.fn();
    queue.indexes.head(Buffer.from('e/'), found);
    call.cancel();
    remove('e/1000');
    turn();
    expect(found).toHaveBeenCalledExactlyOnceWith(null, thousands[1], 9);
    expect(queue.indexes.size).toBe(0);
  });

  test('what was taken in is worth nothing when the store is replaced meanwhile', () => {
    const { state, observer, told, replace, turn } = world();
    state.records = thousands;
    observer.begin();
    replace(record('e/9', 9_000, 'another'));
    turn();
    expect(told()).toEqual(['another']);
  });
});

test('nothing is kept of a line when its last observer has gone', () => {
  const { queue, call, observer } = world();
  observer.begin();
  expect(queue.indexes.size).toBe(1);
  call.cancel();
  expect(queue.indexes.size).toBe(0);
});

test('a leader that changed with the store is told, one that did not is not told again', () => {
  const { state, observer, told, replace } = world();
  state.records = [record('e/1', 2, 'one')];
  observer.begin();
  replace(record('e/1', 2, 'one'));
  expect(told()).toEqual(['one']);
  replace(record('e/2', 5, 'two'));
  expect(told()).toEqual(['one', 'two']);
});

test('the first leader after a vacancy is told', () => {
  const { observer, told, replace } = world();
  observer.begin();
  replace(record('e/1', 2, 'one'));
  expect(told()).toEqual(['one']);
});

test('a read that the replacement ended is made again', () => {
  const { state, call, observer, told } = world();
  state.records = [record('e/1', 2, 'one')];
  state.failure = new StoreReplacedError('replaced');
  observer.begin();
  expect(call.ended).toBeNull();
  expect(told()).toEqual(['one']);
});

test('and so is that of Leader: a member that got an image answers from it', () => {
  const { state, queue, header } = world();
  const { handlers } = createElectionService(queue, header, {} as LeaderLossMonitor);
  const { path } = services['v3electionpb.Election'].Leader;
  const handler = new Map(handlers).get(path);
  if (handler?.kind !== 'unary') throw new Error('not unary');
  state.records = [record('e/1', 2, 'one')];
  state.failure = new StoreReplacedError('replaced');
  const asked = new TestUnaryCall(path, {});
  handler.handle(LeaderRequest.encode({ name: Buffer.from('e') }), asked);
  expect(asked.failure).toBeNull();
  expect(Buffer.from(LeaderResponse.decode(asked.response!).kv!.value).toString()).toBe('one');
});

test('those who ask for the leader in one turn share its value', () => {
  const { state, queue, header } = world();
  const { handlers } = createElectionService(queue, header, {} as LeaderLossMonitor);
  const { path } = services['v3electionpb.Election'].Leader;
  const handler = new Map(handlers).get(path) as UnaryHandler;
  const replyParts = vi.fn<(parts: readonly Uint8Array[]) => void>();
  for (let calls = 0; calls < 2; calls++) {
    // The store copies a record for each read.
    state.records = [record('e/1', 2, 'one')];
    const asked = Object.assign(new TestUnaryCall(path, {}), { replyParts });
    handler.handle(LeaderRequest.encode({ name: Buffer.from('e') }), asked);
  }
  const [first, second] = replyParts.mock.calls.map(([parts]) => parts.at(-1));
  expect(first).toEqual(state.records[0]!.encoded);
  expect(second).toBe(first);
});

function byKey(one: KeyRecord, other: KeyRecord): number {
  return Buffer.compare(one.key, other.key);
}
