/** Each test fails if a release of Node changes an internal that this folder relies on. */
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { connect, createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { TLSSocket } from 'node:tls';
import { Worker } from 'node:worker_threads';
import { expect, onTestFinished, test } from 'vitest';
import { answerAfterHalfClose, currentResponse, pauseReading } from './http-server.ts';
import { moveSocket } from './move-socket.ts';

const GET = 'GET / HTTP/1.1\r\nHost: localhost\r\n\r\n';

async function connectTo(server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = connect(server.address().port, '127.0.0.1').on('error', () => {});
  const [socket] = await once(server, 'connection');
  onTestFinished(() => {
    client.destroy();
    socket.destroy();
    server.close();
  });
  return { client, socket };
}

async function nextResponse(server, client) {
  client.write(GET);
  return (await once(server, 'request'))[1];
}

test('a socket names the response that is being written to it', async () => {
  const server = createHttpServer();
  const { client, socket } = await connectTo(server);
  expect(currentResponse(socket)).toBeNull();
  const first = await nextResponse(server, client);
  await nextResponse(server, client);
  expect(currentResponse(socket)).toBe(first);
});

test('a request that waits stops the reading of its connection', async () => {
  const server = createHttpServer();
  const { client, socket } = await connectTo(server);
  await nextResponse(server, client);
  const waiting = await nextResponse(server, client);
  expect(socket.isPaused()).toBe(false);
  pauseReading(waiting);
  await nextResponse(server, client);
  expect(socket.isPaused()).toBe(true);
});

test('a request is answered after its client has half-closed', async () => {
  const server = createHttpServer();
  answerAfterHalfClose(server);
  const { client, socket } = await connectTo(server);
  const response = await nextResponse(server, client);
  client.end();
  await once(socket, 'end');
  response.end('late');
  expect(await text(client)).toMatch(/late$/);
});

test('a socket that has been read from moves to another thread', async () => {
  const { client, socket } = await connectTo(createServer());
  client.write('first bytes');
  await once(socket, 'data');
  const program = `require('node:worker_threads').parentPort.once('message', (socket) => socket.end('moved'))`;
  const worker = new Worker(program, { eval: true, execArgv: [] });
  onTestFinished(() => worker.terminate());
  expect(moveSocket(socket.pause(), (list) => worker.postMessage(socket, list))).toBeNull();
  expect(await text(client)).toBe('moved');
});

test('the handle of a TLS socket tells its queue, and asks the system for its peer', async () => {
  const { socket } = await connectTo(createServer());
  const { _handle: handle } = new TLSSocket(socket, { isServer: true }).on('error', () => {});
  expect([handle.writeQueueSize, handle.getpeername({})]).toEqual([0, 0]);
});
