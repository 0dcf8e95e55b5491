import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { SimEnv } from '@quorate/testing';
import { expect, onTestFinished, test } from 'vitest';
import { endAfterRequest, pipelinedResponses } from './pipelining.ts';

/** Answers a request of whose body nothing has come yet. Time passes only when the test says so. */
async function answerEarly(method: string) {
  const env = new SimEnv();
  const server = createServer({ ServerResponse: pipelinedResponses(env, 0) }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  onTestFinished(() => {
    client.destroy();
    server.close().closeAllConnections();
  });
  client.write(`${method} / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000\r\n\r\n`);
  const [request, response] = (await once(server, 'request')) as [IncomingMessage, ServerResponse];
  endAfterRequest(response.writeHead(404, { 'Content-Length': 2 }), 'no');
  return { env, client, request, response };
}

test('an unwanted body that drips is not awaited for ever', async () => {
  const { env, client, request, response } = await answerEarly('POST');
  let seconds = 0;
  for (; !response.writableEnded && seconds < 100; seconds++) {
    client.write('x');
    await once(request, 'data');
    env.advance(1_000);
  }
  expect(seconds).toBe(30);
});

test('the answer to a HEAD does not wait for its body', async () => {
  const { client } = await answerEarly('HEAD');
  expect(String(await once(client, 'data'))).toMatch(/^HTTP\/1\.1 404 /);
});
