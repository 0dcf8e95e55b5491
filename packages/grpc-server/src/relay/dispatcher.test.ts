import { expect, test } from 'vitest';
import type { UnaryCall } from '../handler.ts';
import { Backlog } from './backlog.ts';
import { Dispatcher, type DispatcherOptions } from './dispatcher.ts';
import { Kind, TIMES_BYTES } from './protocol.ts';

function withCalls(count: number) {
  const calls: UnaryCall[] = [];
  const written: Kind[] = [];
  const write = (kind: Kind): void => void written.push(kind);
  const dispatcher = new Dispatcher({
    channel: { write, writeParts: write },
    handlers: new Map([
      ['/s/m', { kind: 'unary', handle: (_: unknown, call: UnaryCall) => calls.push(call) }],
    ]),
    backlog: new Backlog(),
    env: {},
  } as unknown as DispatcherOptions);
  const receive = (kind: Kind, id: number, payload: Buffer) =>
    dispatcher.onRecord(kind, id, 0, payload, 0, payload.length);
  const replyWith = (bytes: number) => {
    calls.pop()!.reply(new Uint8Array(bytes));
    return written.pop();
  };
  dispatcher.onBatchStart(new DataView(new ArrayBuffer(TIMES_BYTES)));
  receive(Kind.CALLER, 0, Buffer.from('["","",[]]'));
  for (let id = 0; id < count; id++) receive(Kind.OPEN, id, Buffer.alloc(TIMES_BYTES));
  return { dispatcher, calls, receive, replyWith };
}

test('an offered response counts until it is copied or cancelled', () => {
  const { dispatcher, receive, replyWith } = withCalls(2);
  for (const bytes of [100_000, 200_000]) expect(replyWith(bytes)).toBe(Kind.OFFER);
  const counted = [dispatcher.backlog.offeredBytes];
  for (const [kind, id] of [
    [Kind.PULL, 1],
    [Kind.CANCEL, 1],
    [Kind.CANCEL, 0],
  ] as const) {
    receive(kind, id, Buffer.alloc(0));
    counted.push(dispatcher.backlog.offeredBytes);
  }
  expect(counted).toEqual([300_000, 200_000, 200_000, 0]);
});

test('a response of medium size is only offered while a crowd might get the like', () => {
  const { dispatcher, calls, replyWith } = withCalls(5_000);
  while (calls.length > 2) expect(replyWith(8_000)).toBe(Kind.REPLY);
  expect(replyWith(50_000)).toBe(Kind.OFFER);
  dispatcher.onTurnEnd();
  expect(replyWith(50_000)).toBe(Kind.REPLY);
});
