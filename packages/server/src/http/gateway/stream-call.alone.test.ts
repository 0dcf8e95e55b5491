import { setImmediate } from 'node:timers/promises';
import { Status } from '@quorate/grpc-server';
import { schemaOf, services, WatchResponse } from '@quorate/proto';
import { Budget, WorkQueue } from '@quorate/runtime';
import { SimEnv } from '@quorate/testing';
import { describe, expect, test } from 'vitest';
import type { Env } from '../../env.ts';
import { jsonText } from '../json/encode.ts';
import { GatewayStreamCall, type LineSink } from './stream-call.ts';

const MANY_BYTES = 2 * 1024 * 1024;

/** It has room for one input of `MANY_BYTES`. */
const newBudget = () => new Budget(new SimEnv(), { maxBytes: 1.5 * MANY_BYTES });

function streams(budget: Budget, hasRoom = true) {
  const env = new SimEnv(1, 0);
  const method = services['etcdserverpb.Watch'].Watch;
  return () => {
    const seen = {
      status: null as Status | null,
      text: '',
      messages: 0,
      isReading: true,
      isHalfClosed: false,
      isDropped: false,
      drain: () => {},
    };
    const sink: LineSink = {
      begin(status) {
        seen.status = status;
      },
      write(text) {
        seen.text += text;
        return hasRoom;
      },
      onDrain(listener) {
        seen.drain = listener;
      },
      end() {},
      abort() {
        seen.isDropped = true;
      },
      pause() {
        seen.isReading = false;
      },
      resume() {
        seen.isReading = true;
      },
    };
    const call = new GatewayStreamCall(
      {
        path: method.path,
        kind: 'stream',
        headers: {},
        peer: '',
        env: env as unknown as Env,
        observer: null,
      },
      method as never,
      sink,
      new WorkQueue(env as unknown as Env, 'text'),
      { maxMessageBytes: MANY_BYTES, maxBodyBytes: 2 * MANY_BYTES, budget },
    );
    call.open({
      kind: 'stream',
      open: () => ({
        onMessage() {
          seen.messages++;
        },
        onHalfClose() {
          seen.isHalfClosed = true;
        },
      }),
    });
    const settle = () => env.advance(10);
    return { env, call, seen, settle };
  };
}

test('case-66 objects that streams begin and do not end share the room of unfinished bodies', () => {
  const budget = newBudget();
  const open = streams(budget);
  const first = open();
  first.call.feed(Buffer.from(`{"x":"${'y'.repeat(MANY_BYTES - 6)}`));
  const second = open();
  second.call.feed(Buffer.from('{'.padEnd(MANY_BYTES)));
  second.settle();
  expect(second.seen.status).toBe(Status.RESOURCE_EXHAUSTED);
  expect(second.seen.text).toContain('too many request bodies are under way');
  // What the first one held is free again when its object has ended, ...
  first.call.feed(Buffer.from('"}'));
  expect(first.seen.messages).toBe(1);
  const third = open();
  third.call.feed(Buffer.alloc(MANY_BYTES, '{"a":1,'));
  third.settle();
  expect(third.seen.status).toBeNull();
  // ... or when its caller has gone.
  third.call.abandon();
  expect(budget.heldBytes).toBe(0);
});

test('case-66 what is on its way to a stream counts until it is there', () => {
  const budget = newBudget();
  const open = streams(budget);
  const first = open();
  first.call.setUpstreamBytes(MANY_BYTES);
  expect(budget.heldBytes).toBe(MANY_BYTES);
  // It was no message after all.
  first.call.setUpstreamBytes(0);
  expect(budget.heldBytes).toBe(0);
  first.call.setUpstreamBytes(MANY_BYTES);
  first.call.feed(Buffer.from('{}'));
  expect(first.seen.messages).toBe(1);
  expect(budget.heldBytes).toBe(0);
  const second = open();
  second.call.setUpstreamBytes(2 * MANY_BYTES);
  second.settle();
  expect(second.seen.status).toBe(Status.RESOURCE_EXHAUSTED);
});

test('small requests are served while others have taken all the room', () => {
  const budget = newBudget();
  budget.include(() => budget.maxBytes);
  const { call, seen, settle } = streams(budget)();
  call.setUpstreamBytes(30);
  call.feed(Buffer.from('{}{'));
  settle();
  expect(seen).toMatchObject({ messages: 1, status: null });
});

test('a request that does not end loses its room after ten minutes, however it trickles', () => {
  const budget = newBudget();
  const { env, call, seen } = streams(budget)();
  for (const text of ['{', '}{', '}{', ' ']) {
    call.feed(Buffer.from(text.padEnd(5_000)));
    expect(seen.isDropped).toBe(false);
    env.advance(400_000);
  }
  expect([seen.isDropped, call.cancelled, budget.heldBytes]).toEqual([true, true, 0]);
});

test('a reader is dropped once it has taken nothing for five minutes', () => {
  const { env, call, seen } = streams(newBudget(), false)();
  const response = WatchResponse.encode({ created: true });
  call.write(response);
  env.advance(299_000);
  seen.drain();
  env.advance(3_600_000);
  expect(seen.isDropped).toBe(false);
  call.write(response);
  env.advance(301_000);
  expect([seen.isDropped, call.cancelled]).toEqual([true, true]);
});

test('a caller that has gone leaves no timer', () => {
  const { env, call, settle } = streams(newBudget(), false)();
  call.feed(Buffer.from('{'.padEnd(2_000)));
  call.write(WatchResponse.encode({ created: true }));
  call.abandon();
  settle();
  expect(env.timerCount).toBe(0);
});

test('a flood of objects is delivered over many turns, and nothing more is read meanwhile', () => {
  const { call, seen, settle } = streams(newBudget())();
  call.feed(Buffer.from('{}'.repeat(1_000)));
  call.feedEnd();
  expect(seen.messages).toBeLessThan(1_000);
  expect(seen).toMatchObject({ isReading: false, isHalfClosed: false });
  settle();
  expect(seen).toMatchObject({ messages: 1_000, isReading: true, isHalfClosed: true, status: null });
});

test('a response that waits for its reader keeps no larger buffer alive', async () => {
  const { call } = streams(newBudget(), false)();
  const write = (): WeakRef<ArrayBuffer> => {
    const slab = new Uint8Array(65_536);
    slab.set([0x10, 1]);
    call.write(slab.subarray(0, 2));
    return new WeakRef(slab.buffer);
  };
  const slabs = [write(), write(), write()];
  await setImmediate();
  gc!();
  expect(slabs.map((slab) => slab.deref())).toEqual([undefined, undefined, undefined]);
  expect(call.queuedBytes).toBeGreaterThan(0);
});

describe('a large response in parts', () => {
  const header = WatchResponse.encode({ header: { revision: 5 } });
  const events = WatchResponse.encode({
    events: [{ kv: { key: Buffer.of(1), value: Buffer.alloc(200_000, 7) } }],
  });
  const message = Buffer.concat([header, events]);

  test.each([0, 1, header.length, header.length + 4, 100_000])(
    'is the same if it is cut at byte %i',
    (at) => {
      const { call, seen, settle } = streams(newBudget())();
      call.writeParts([message.subarray(0, at), message.subarray(at)]);
      settle();
      expect(seen.text).toBe(`{"result":${jsonText(message, schemaOf(WatchResponse.typeName))}}\n`);
    },
  );

  test('is the same if an announced field ends within a part', () => {
    const { call, seen, settle } = streams(newBudget())();
    const twice = Buffer.concat([events, events]);
    call.writeParts([twice.subarray(0, 4), twice.subarray(4)]);
    settle();
    expect(seen.text).toBe(`{"result":${jsonText(twice, schemaOf(WatchResponse.typeName))}}\n`);
  });

  test('is not copied for each watcher that does not read', () => {
    const open = streams(newBudget(), false);
    const watchers = Array.from({ length: 500 }, open);
    const before = process.memoryUsage().arrayBuffers;
    for (const { call } of watchers) call.writeParts([header, events]);
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(50 * events.length);
  });
});
