import { expect, test, vi } from 'vitest';
import type { Caller } from './caller-slots.ts';
import { Channel } from './channel.ts';
import { DispatchedStream, type DispatchLink } from './dispatched-call.ts';
import { CREDIT_BYTES, Kind } from './protocol.ts';

/** In a turn that never ends, with parts that take no room in the batch. */
function fullStream() {
  const postMessage = vi.fn();
  const link: Partial<DispatchLink> = {
    channel: new Channel({ postMessage, on() {} }, () => {}),
    share: () => 0,
  };
  const stream = new DispatchedStream(link as DispatchLink, 1, '/s/m', {} as Caller, 0, 0);
  const event = Buffer.alloc(20_000);
  for (let count = 0; count < 100 && stream.writeParts([event]); count++)
    expect(postMessage).not.toHaveBeenCalled();
  return { stream, postMessage };
}

test('a stream that has filled its window does not wait for the end of the turn', () => {
  expect(fullStream().postMessage).toHaveBeenCalled();
});

test('it goes on as soon as there is room', () => {
  const { stream } = fullStream();
  const onDrain = vi.fn();
  stream.onDrain(onDrain);
  stream.receive(Kind.CREDIT, CREDIT_BYTES, Buffer.of());
  expect(onDrain).toHaveBeenCalledOnce();
});
