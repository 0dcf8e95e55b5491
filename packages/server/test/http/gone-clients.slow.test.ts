/** HTTP/1.1 clients that close their connection, or only its sending half, before they have an answer. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { b64, call, type HttpServer, RawSocket, startWithThreads } from '../support/http-server.ts';

const head = (path: string, bytes: number): string =>
  `POST /v3/${path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${bytes}\r\n\r\n`;
const post = (path: string, message: object): string => {
  const body = JSON.stringify(message);
  return head(path, body.length) + body;
};

describe.each(['0', '2'])('with %s connection threads', (threads) => {
  let http: HttpServer;
  beforeAll(async () => {
    http = await startWithThreads(threads);
    await call(http.port, 'kv/range', { key: b64('ready') });
  });
  afterAll(() => http.stop());

  test('a write that has waited long for its turn is run only if its client is still there', async () => {
    const { uploads } = http.server.member.memory;
    // Other uploads take the whole account, and the one place beyond it.
    const others = [uploads.open('one'), uploads.open('other')];
    for (const other of others) other.resize(uploads.maxBytes);
    const put = (key: string) =>
      new RawSocket(http.port).send(post('kv/put', { key: b64(key), value: 'A'.repeat(300_000) }));
    const gone = put('gone');
    gone.socket.end();
    const patient = put('patient');
    await expect.poll(() => uploads.waiterCount, { timeout: 60_000 }).toBe(2);
    // A wait counts as long after a second.
    await sleep(1_200);
    for (const other of others) other.release();
    await patient.until(({ received }) => received.includes('200 OK'));
    await gone.until(({ closed }) => closed);
    patient.end();
    expect((await call(http.port, 'kv/range', { key: b64('gone') })).json).not.toHaveProperty('kvs');
  });

  test.each(['/metrics', '/health', '/readyz?verbose'])('%s is answered after a half-close', async (path) => {
    for (let count = 0; count < 5; count++) {
      const probe = new RawSocket(http.port);
      probe.socket.end(`GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`);
      await probe.until(({ closed }) => closed);
      expect(probe.received).toContain('200 OK');
    }
  });

  test.each(['', 'GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n'])(
    'a half-close ends a watch, also behind %j',
    async (before) => {
      const watcher = new RawSocket(http.port);
      watcher.socket.end(before + post('watch', { create_request: { key: b64('quiet') } }));
      await watcher.until(({ closed }) => closed);
    },
  );
});
