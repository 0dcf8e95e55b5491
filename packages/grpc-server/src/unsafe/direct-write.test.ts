import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { socketPair } from '../../test/support/socket-pair.ts';
import { descriptorOf, writeDirectly } from './direct-write.ts';

test('a plain socket shows its descriptor, and takes bytes through it', async () => {
  const [reader, socket] = await socketPair('plain');
  expect(writeDirectly(descriptorOf(socket), [Buffer.from('past '), Buffer.from('the stream')])).toEqual([]);
  socket.end();
  expect(await text(reader)).toBe('past the stream');
});
