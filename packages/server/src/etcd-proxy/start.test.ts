import { once } from 'node:events';
import { constants, createServer } from 'node:http2';
import { Client, credentials } from '@grpc/grpc-js';
import { Status } from '@quorate/grpc-server';
import { expect, onTestFinished, test } from 'vitest';
import { statusOf } from './start.ts';

const reset = (code) => (stream) => stream.close(code);
const refuse = (status, message) => (stream) =>
  stream.respond(
    { 'content-type': 'application/grpc', 'grpc-status': status, 'grpc-message': message },
    { endStream: true },
  );

test.each([
  ['a cancelled stream', reset(constants.NGHTTP2_CANCEL), Status.UNAVAILABLE],
  ['a failed stream', reset(constants.NGHTTP2_INTERNAL_ERROR), Status.UNAVAILABLE],
  ['a stream without a status', reset(constants.NGHTTP2_NO_ERROR), Status.UNAVAILABLE],
  ["etcd's own CANCELLED", refuse(Status.CANCELLED, 'Call cancelled'), Status.CANCELLED],
  ["etcd's own INTERNAL", refuse(Status.INTERNAL, 'Received RST_STREAM'), Status.INTERNAL],
  ['another refusal', refuse(Status.NOT_FOUND, 'no such lease'), Status.NOT_FOUND],
])('%s reaches the caller with the right status', async (_, answer, status) => {
  const server = createServer().on('stream', (stream) => answer(stream.on('error', () => {})));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = new Client(`127.0.0.1:${server.address().port}`, credentials.createInsecure(), {
    'grpc.enable_http_proxy': 0,
  });
  onTestFinished(() => {
    client.close();
    server.close();
  });
  const same = (bytes) => bytes;
  const error = await new Promise((resolve) =>
    client.makeUnaryRequest('/a/b', same, same, Buffer.alloc(0), resolve),
  );
  expect(statusOf(error)).toBe(status);
});
