import { expect, test, vi } from 'vitest';
import { BatchReclaimer } from './batch-reclaimer.ts';
import { ForwardedUnary, type ForwardingLink } from './forwarded-call.ts';
import { Kind } from './protocol.ts';

test("an offered response's batch is freed when it is sent, and no sooner", () => {
  const sink = { reply: vi.fn(), replyParts: vi.fn(), fail: vi.fn() };
  const link = { channel: { write() {} } } as unknown as ForwardingLink;
  const call = new ForwardedUnary(link, null, sink);
  const reclaimer = new BatchReclaimer();
  const batch = Buffer.alloc(100_000);
  call.receive(Kind.OFFER, batch.length, Buffer.alloc(0));
  reclaimer.lend(batch, batch, call);
  call.receive(Kind.REPLY, 0, batch);
  reclaimer.add(batch);
  reclaimer.sweep();
  expect(batch.length).toBe(100_000);
  const [, onSent] = sink.replyParts.mock.lastCall!;
  onSent();
  expect(batch.length).toBe(0);
});
