/** What a watch or keep-alive tells when it runs out of time. */
import { EventEmitter, once } from 'node:events';
import type { ServerHttp2Stream } from 'node:http2';
import { setImmediate as turn } from 'node:timers/promises';
import { errorFacts, GrpcStatus, LeaseKeepAliveResponse, WatchResponse } from '@quorate/proto';
import { describe, expect, test, vi } from 'vitest';
import { type Client, connect } from '../src/index.ts';
import { cleanups, frame, grpcServer, HEADERS, rawServer, useFakeServers } from './support/fake-servers.ts';

useFakeServers();

const LIMIT_MS = 5_000;
const NOBODY = '127.0.0.1:1';

/** Its time passes only when the test says so. */
function clientOf(...endpoints: string[]): Client {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance', 'Date'] });
  const client = connect({ endpoints });
  cleanups.push(() => client.close(), vi.useRealTimers);
  return client;
}

async function failureOf(work: Promise<unknown>): Promise<unknown> {
  await vi.advanceTimersByTimeAsync(LIMIT_MS + 10);
  return work.catch((error: unknown) => error);
}

/** Refuses the first stream, and leaves the second to the test. */
async function refusingOnce() {
  const streams = new EventEmitter();
  let isFirst = true;
  const endpoint = await grpcServer((stream) => {
    const refusal = { 'grpc-status': GrpcStatus.UNAVAILABLE, 'grpc-message': errorFacts.NO_LEADER.message };
    if (isFirst) stream.respond({ ...HEADERS, ...refusal }, { endStream: true });
    else streams.emit('stream', stream);
    isFirst = false;
  });
  const reopened = once(streams, 'stream');
  async function secondStream(): Promise<ServerHttp2Stream> {
    // The pause before the second stream begins whenever the refusal arrives.
    while (!(await Promise.race([reopened, turn()]))) {
      if (!isFirst) await vi.advanceTimersByTimeAsync(1);
    }
    return (await reopened)[0];
  }
  return { endpoint, secondStream };
}

const watch = (client: Client) => client.watch('k', { establishTimeoutMs: LIMIT_MS }).created;
const keepAlive = (client: Client) =>
  client.lease.keepAlive(5n, { deadlineMs: performance.now() + LIMIT_MS });

describe.each([
  ['the watch could not be created in time', watch],
  ['the lease was not renewed in time', (client: Client) => keepAlive(client).lost],
])('%s', (text, start) => {
  test('names each endpoint that is not connected, and why', async () => {
    const mute = await rawServer(() => {});
    const client = clientOf(NOBODY, mute);
    const work = start(client);
    while (client.rpc.endpoints.outage()?.message.includes(`${NOBODY} (still connecting)`)) await turn();
    expect(await failureOf(work)).toMatchObject({
      code: 'DEADLINE_EXCEEDED',
      message: expect.stringContaining(`${text}: no connection to ${NOBODY} (`),
      cause: {
        code: 'CONNECTION_FAILED',
        cause: [
          { endpoint: NOBODY, reason: expect.stringContaining('ECONNREFUSED') },
          { endpoint: mute, reason: 'still connecting' },
        ],
      },
    });
  });

  test("passes on the server's refusal, although another endpoint is down", async () => {
    const { endpoint, secondStream } = await refusingOnce();
    const work = start(clientOf(NOBODY, endpoint));
    await secondStream();
    expect(await failureOf(work)).toMatchObject({
      code: 'DEADLINE_EXCEEDED',
      message: `${text}: etcdserver: no leader`,
      cause: { code: 'NO_LEADER' },
    });
  });

  test('does not blame what ended an earlier one', async () => {
    const { endpoint, secondStream } = await refusingOnce();
    const client = clientOf(endpoint);
    const earlier = start(client);
    await secondStream();
    await failureOf(earlier);
    expect(await failureOf(start(client))).toHaveProperty('message', text);
  });
});

describe('a failure that has been overcome is not blamed', () => {
  async function answer(stream: Promise<ServerHttp2Stream>, response: Uint8Array): Promise<void> {
    (await stream).respond(HEADERS);
    (await stream).write(frame(response));
  }

  test('by a later watch', async () => {
    const { endpoint, secondStream } = await refusingOnce();
    const client = clientOf(endpoint);
    const first = watch(client);
    await answer(secondStream(), WatchResponse.encode({ created: true }));
    await first;
    expect(await failureOf(watch(client))).toHaveProperty(
      'message',
      'the watch could not be created in time',
    );
  });

  test('by a lease that was renewed since', async () => {
    const { endpoint, secondStream } = await refusingOnce();
    const lease = keepAlive(clientOf(endpoint));
    await answer(secondStream(), LeaseKeepAliveResponse.encode({ ID: 5n, TTL: 3n }));
    await lease[Symbol.asyncIterator]().next();
    expect(await failureOf(lease.lost)).toHaveProperty('message', 'the lease was not renewed in time');
  });
});
