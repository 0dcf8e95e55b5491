import { promisify } from 'node:util';
import { Client, credentials, Server, ServerCredentials } from '@grpc/grpc-js';
import { expect, onTestFinished, test, vi } from 'vitest';
import { batchWriter } from './batch-writer.ts';

const asIs = (bytes) => bytes;

test('messages that wait together leave in one write, and arrive in order', async () => {
  const received = [];
  const server = new Server();
  const collect = (call) => call.on('data', (bytes) => received.push(String(bytes)));
  server.register('/test/Stream', collect, asIs, asIs, 'bidi');
  const port = await promisify(server.bindAsync).call(
    server,
    '127.0.0.1:0',
    ServerCredentials.createInsecure(),
  );
  const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure());
  // A call gets its filters only once the name is resolved.
  await promisify(client.waitForReady).call(client, Number.POSITIVE_INFINITY);
  const call = client.makeBidiStreamRequest('/test/Stream', asIs, asIs).on('error', () => {});
  onTestFinished(() => {
    client.close();
    server.forceShutdown();
  });
  const writes = vi.spyOn(call, 'write');
  const write = batchWriter(call, 100);
  const messages = Array.from({ length: 100 }, (_, number) => String(number));
  for (const message of messages) write(Buffer.from(message));
  await expect.poll(() => received).toEqual(messages);
  expect(writes).toHaveBeenCalledOnce();
});
