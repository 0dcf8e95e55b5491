import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { expect, test } from 'vitest';
import { SOCKET_KINDS, socketPair } from '../../test/support/socket-pair.ts';
import { InputBudget } from '../input-budget.ts';
import { ReadPacer } from '../read-pacer.ts';
import { readDirectly } from './direct-read.ts';

const pacerOf = (socket: Socket, monotonicMs = () => 0) =>
  ReadPacer.attach(socket, new InputBudget({ monotonicMs, afterPoll: setImmediate }));

const until = async (holds: () => boolean): Promise<void> => {
  while (!holds()) await new Promise((resolve) => setImmediate(resolve));
};

test.each(SOCKET_KINDS)('%s: all bytes come in order and past the stream, and then its end', async (kind) => {
  const [client, accepted] = await socketPair(kind);
  const chunks: Buffer[] = [];
  let events = 0;
  accepted.on('data', () => events++);
  readDirectly(accepted, pacerOf(accepted), (chunk) => chunks.push(Buffer.from(chunk)));
  accepted.resume();
  const sent = Buffer.from(Array.from({ length: 1 << 20 }, (_, index) => (index * 7) >> 3));
  client.end(sent);
  await once(accepted, 'end');
  expect(Buffer.concat(chunks).equals(sent)).toBe(true);
  expect(events).toBe(0);
});

test.each(SOCKET_KINDS)('%s: what the stream holds already comes first', async (kind) => {
  const [client, accepted] = await socketPair(kind);
  client.write('a');
  accepted.read(0);
  await until(() => accepted.readableLength > 0);
  let text = '';
  readDirectly(accepted, pacerOf(accepted), (chunk) => {
    text += chunk;
  });
  client.write('b');
  await until(() => accepted.readableLength > 1);
  accepted.resume();
  client.end('c');
  await once(accepted, 'end');
  expect(text).toBe('abc');
});

test.each(SOCKET_KINDS)('%s: a socket whose internals are unknown is read through events', async (kind) => {
  const [client, accepted] = await socketPair(kind);
  (accepted as unknown as { _handle: { useUserBuffer: unknown } })._handle.useUserBuffer = undefined;
  const chunks: Buffer[] = [];
  readDirectly(accepted, pacerOf(accepted), (chunk) => chunks.push(chunk));
  accepted.resume();
  client.end('abc');
  await once(accepted, 'end');
  expect(Buffer.concat(chunks).toString()).toBe('abc');
});

test.each(SOCKET_KINDS)(
  '%s: reads that wait for a later turn stay in order, before the end',
  async (kind) => {
    const [client, accepted] = await socketPair(kind);
    const chunks: Buffer[] = [];
    let heldChunks = 0;
    accepted.on('data', () => heldChunks++);
    const pacer = pacerOf(accepted, () => 1_000 * chunks.length);
    readDirectly(accepted, pacer, (chunk) => chunks.push(Buffer.from(chunk)));
    accepted.resume();
    const sent = randomBytes(1 << 20);
    client.end(sent);
    await once(accepted, 'end');
    expect(Buffer.concat(chunks).equals(sent)).toBe(true);
    expect(heldChunks).toBeGreaterThan(0);
  },
);
