import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { Channel } from './channel.ts';
import { Kind } from './protocol.ts';

/** Two channels, whose turns end and whose messages arrive when the test says so. */
function connect() {
  const messages: unknown[] = [];
  const turnEnds: (() => void)[] = [];
  const receiverTurnEnds: (() => void)[] = [];
  const received: { id: number; payload?: Buffer }[] = [];
  let receive: (message: never) => void;
  const sender = new Channel<{ id: number }>(
    { postMessage: (message) => void messages.push(message), on() {} },
    (callback) => turnEnds.push(callback),
  );
  const receiver = new Channel<never, { id: number }>(
    { postMessage() {}, on: (_, listener) => (receive = listener) },
    (callback) => receiverTurnEnds.push(callback),
  );
  receiver.onObject = (object) => received.push(object);
  receiver.listener = {
    onRecord: (_kind, id, _value, batch, start, end) =>
      received.push({ id, payload: batch.subarray(start, end) }),
    onBatchEnd() {},
  };
  const deliverOne = () => messages.length > 0 && receive(messages.shift() as never);
  /** Also ends the receiver's turn. */
  function deliver(): void {
    while (messages.length > 0) deliverOne();
    receiverTurnEnds.shift()?.();
  }
  return { sender, messages, received, deliverOne, deliver, endTurn: () => turnEnds.shift()?.() };
}

test('a busy receiver gets one message for many turns of the sender', () => {
  const { sender, messages, received, deliver, endTurn } = connect();
  sender.write(Kind.MESSAGE, 0);
  sender.post({ id: 0 });
  deliver();
  for (let id = 0; id < 100; id++) {
    sender.write(Kind.MESSAGE, id);
    endTurn();
  }
  expect(messages).toHaveLength(1);
  deliver();
  expect(received).toHaveLength(102);
});

test('a flush that cannot allocate keeps its records for the next', () => {
  const { sender, received, deliver, endTurn } = connect();
  sender.write(Kind.MESSAGE, 1);
  vi.stubGlobal('SharedArrayBuffer', undefined);
  try {
    expect(() => sender.flush()).toThrow();
  } finally {
    vi.unstubAllGlobals();
  }
  endTurn();
  deliver();
  expect(received).toMatchObject([{ id: 1 }]);
});

test('a sender that never pauses does not keep the receiver in one turn', () => {
  const { sender, received, deliverOne, deliver, endTurn } = connect();
  for (let id = 0; id < 100; id++) {
    sender.write(Kind.MESSAGE, id);
    endTurn();
    deliverOne();
  }
  expect(received.length).toBeLessThan(3);
  deliver();
  expect(received).toHaveLength(100);
});

test('records of any size and objects arrive once, whole and in order', async () => {
  const sizes = fc.constantFrom(0, 300, 15_000, 60_000, 300_000);
  const step = fc.oneof(sizes, fc.constantFrom('object', 'deliver', 'one', 'one', 'end', 'end'));
  const overflow = Array.from({ length: 20 }, () => [15_000, 'end', 300, 'end'] as const).flat();
  const property = fc.property(fc.array(step, { size: 'medium' }), (steps) => {
    const { sender, received, deliverOne, deliver, endTurn } = connect();
    const sent: (Buffer | undefined)[] = [];
    for (const step of steps) {
      const id = sent.length;
      if (step === 'deliver') deliver();
      else if (step === 'one') deliverOne();
      else if (step === 'end') endTurn();
      else {
        sent.push(typeof step === 'number' ? Buffer.alloc(step, id) : undefined);
        if (step === 'object') sender.post({ id });
        else sender.write(Kind.MESSAGE, id, 0, sent[id]);
      }
    }
    endTurn();
    deliver();
    expect(received.map(({ id }) => id)).toEqual([...sent.keys()]);
    expect(received.every(({ id, payload }) => sent[id]?.equals(payload!) ?? true)).toBe(true);
  });
  await fc.assert(property, { examples: [[overflow]] });
});
