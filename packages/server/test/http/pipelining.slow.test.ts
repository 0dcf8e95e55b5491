/** Several requests on one HTTP/1.1 connection, sent without waiting for the answers. */
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { b64, call, type HttpServer, RawSocket, startWithThreads } from '../support/http-server.ts';

function post(path: string, message: object): string {
  const body = JSON.stringify(message);
  return `POST ${path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
}

const bodiesOf = ({ received }: RawSocket): string[] => received.match(/(?<=\r\n\r\n)\{.*\}/g) ?? [];

describe.each(['0', '2'])('with %s connection threads', (threads) => {
  let http: HttpServer;
  beforeAll(async () => {
    http = await startWithThreads(threads);
  });
  afterAll(() => http.stop());

  function send(...requests: string[]): RawSocket {
    const socket = new RawSocket(http.port).send(requests.join(''));
    onTestFinished(() => socket.end());
    return socket;
  }

  async function answers(socket: RawSocket, count: number): Promise<unknown[]> {
    await socket.until(() => socket.closed || bodiesOf(socket).length === count);
    return bodiesOf(socket).map((body) => JSON.parse(body));
  }

  const count = async (key: string) => (await call(http.port, 'kv/range', { key: b64(key) })).json.count;

  test('each read sees the write before it', async () => {
    const key = b64('ordered');
    const versions = Array.from({ length: 50 }, (_, index) => index + 1);
    const put = (version: number) => post('/v3/kv/put', { key, value: 'A'.repeat(version * 4_000) });
    const socket = send(
      ...versions.map((each) => put(each) + post('/v3/kv/range', { key, keys_only: true })),
    );
    expect(await answers(socket, 100)).toMatchObject(
      versions.flatMap((version) => [{}, { kvs: [{ version: `${version}` }] }]),
    );
  });

  test('a client may send thousands ahead', async () => {
    const socket = send(post('/v3/kv/range', { key: b64('absent') }).repeat(2_500));
    await socket.until(({ closed, received }) => closed || received.split('200 OK').length > 2_500);
    expect(socket.closed).toBe(false);
  });

  test('a write behind a lock waits for it, and is dropped if its client leaves', async () => {
    const name = b64('lock');
    const held = await call(http.port, 'lock/lock', { name });
    const guarded = (key: string) =>
      send(post('/v3/lock/lock', { name }), post('/v3/kv/put', { key: b64(key) }));
    const queueLength = () =>
      expect.poll(
        async () =>
          (await call(http.port, 'kv/range', { key: b64('lock/'), range_end: b64('lock0') })).json.count,
        { timeout: 15_000 },
      );
    const [patient, gone] = [guarded('patient'), guarded('gone')];
    await queueLength().toBe('3');
    gone.end();
    await queueLength().toBe('2');
    expect(await count('patient')).toBeUndefined();
    await call(http.port, 'lock/unlock', { key: held.json.key });
    await answers(patient, 2);
    expect([await count('patient'), await count('gone')]).toEqual(['1', undefined]);
  });

  test('a write is answered although a stray byte follows it', async () => {
    const socket = send(post('/v3/kv/put', { key: b64('stray') }), '\0');
    await socket.until(({ closed }) => closed);
    expect(socket.received.match(/HTTP\/1\.1 \d+/g)).toEqual(['HTTP/1.1 200']);
  });

  test('an answer that comes before the body has ended is not followed by a reset', async () => {
    // More than the kernel buffers, so that the write ends only if the server reads.
    const body = Buffer.alloc(24 * 1024 * 1024);
    const client = send(
      `POST /nowhere HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n`,
    );
    expect(await new Promise((resolve) => client.socket.write(body, resolve))).toBeFalsy();
    await client.until(({ closed }) => closed);
    expect(client.socket.errored).toBeNull();
    expect(client.received).toMatch(/^HTTP\/1\.1 404 .*page not found\n$/s);
  });

  test('nor does its connection stay if the body never comes', async () => {
    const client = send('POST /nowhere HTTP/1.1\r\nHost: localhost\r\nContent-Length: 10\r\n\r\n');
    await client.until(({ closed }) => closed);
    expect(client.received).toContain('page not found');
  });

  test('a target may be a whole URL', async () => {
    expect(
      await answers(send(post('http://localhost/v3beta/kv/put', { key: b64('whole') })), 1),
    ).toHaveLength(1);
  });
});
