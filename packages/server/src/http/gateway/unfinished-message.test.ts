import { expect, test } from 'vitest';
import { UnfinishedMessage } from './unfinished-message.ts';

test('control frames take no room between messages', () => {
  const message = new UnfinishedMessage();
  message.onRead(14);
  message.onControlFrame(7);
  message.onControlFrame(7);
  expect(message.heldBytes).toBe(0);
});

test('within a message they do, until its end', () => {
  const message = new UnfinishedMessage();
  message.onRead(20);
  message.onControlFrame(7);
  expect(message.heldBytes).toBe(20);
  message.onEnd();
  expect(message.heldBytes).toBe(0);
});
