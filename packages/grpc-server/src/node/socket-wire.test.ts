import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import type { Socket } from 'node:net';
import { devNull } from 'node:os';
import { PassThrough } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { SOCKET_KINDS, socketPair } from '../../test/support/socket-pair.ts';
import { SocketWire } from './socket-wire.ts';

describe.each(SOCKET_KINDS)('%s', (kind) => {
  test.each([
    { chunkCount: 1, chunkBytes: 40_001 },
    { chunkCount: 7, chunkBytes: 9_001 },
    // More than one system call takes.
    { chunkCount: 1_500, chunkBytes: 101 },
  ])('a reader that stops and goes on gets every byte of $chunkCount chunks a write', async (size) => {
    const [reader, socket] = await socketPair(kind);
    const wire = new SocketWire(socket);
    const sent: Buffer[] = [];
    let written = 0;
    const send = async () => {
      const bytes = randomBytes(size.chunkCount * size.chunkBytes);
      sent.push(Buffer.from(bytes));
      const chunks = Array.from({ length: size.chunkCount }, (_, at) =>
        bytes.subarray(at * size.chunkBytes, (at + 1) * size.chunkBytes),
      );
      const takesMore = wire.write(chunks, () => {
        bytes.fill(0);
        written++;
      });
      await nextTurn();
      return takesMore;
    };
    while (sent.length < written + 10 && sent.length < 5_000) await send();
    expect(await send()).toBe(false);

    const received = buffer(reader);
    for (let more = 0; more < 30; more++) await send();
    await expect.poll(() => written).toBe(sent.length);
    wire.end();
    expect((await received).equals(Buffer.concat(sent))).toBe(true);
  });
});

test('a write to a connection that was reset is reported by the socket', async () => {
  const [client, socket] = await socketPair('plain');
  await once(client.resetAndDestroy(), 'close');
  const wire = new SocketWire(socket);
  const errors: Error[] = [];
  socket.on('error', (error) => errors.push(error));
  await expect
    .poll(() => {
      wire.write([Buffer.from('late')], () => {});
      return errors.length;
    })
    .toBe(1);
});

test('a destroyed socket does not write to the next owner of its descriptor', async () => {
  const [, socket] = await socketPair('plain');
  const wire = new SocketWire(socket);
  let written = 0;
  wire.write([Buffer.from('early')], () => written++);
  socket.destroy();
  // Descriptors are handed out from the lowest free one.
  const files = Array.from({ length: 20 }, () => openSync(devNull, 'w'));
  wire.write([Buffer.from('late')], () => written++);
  for (const file of files) closeSync(file);
  expect(written).toBe(1);
});

test('a stream that passes its chunks on keeps them', async () => {
  const stream = new PassThrough();
  const chunk = Buffer.from('kept');
  new SocketWire(stream as unknown as Socket).write([chunk], () => chunk.fill(0));
  await nextTurn();
  expect(String(stream.read())).toBe('kept');
});
