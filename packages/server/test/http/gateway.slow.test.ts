/** The JSON gateway of a whole server: calls, errors, streams, metadata, deadlines, both HTTP versions. */

import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:http2';
import { promisify } from 'node:util';
import { methods } from '@quorate/proto';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { WebSocket } from 'ws';
import { GATEWAY_ROUTES } from '../../src/http/gateway/routes.ts';
import { STOP_GRACE_MS } from '../../src/wiring/running-server.ts';
import { ask, b64, call, type HttpServer, RawSocket, startHttpServer } from '../support/http-server.ts';

const run = promisify(execFile);
let http: HttpServer;
let port = 0;

beforeAll(async () => {
  http = await startHttpServer({ 'max-request-bytes': '100000' });
  port = http.port;
});
afterAll(() => http.stop());

/** A call over HTTP/2 with prior knowledge. */
async function askHttp2(port: number, path: string, body: string): Promise<{ status: number; body: string }> {
  const session = connect(`http://127.0.0.1:${port}`);
  const stream = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/json' });
  let status = 0;
  stream.on('response', (headers) => {
    status = headers[':status'] ?? 0;
  });
  stream.end(body);
  let text = '';
  for await (const part of stream) text += part;
  session.close();
  return { status, body: text };
}

test('every method of the protocol has its route', () => {
  const withoutRoute = methods
    .filter(({ path }) => !GATEWAY_ROUTES.some(({ method }) => method.path === path))
    .map(({ path }) => path);
  expect(withoutRoute.filter((path) => !path.startsWith('/grpc.'))).toEqual([
    '/etcdserverpb.KV/RangeStream',
    '/quoratepb.Quorate/CertificateIssue',
    '/quoratepb.Quorate/AuthorityRotate',
    '/quoratepb.Quorate/Move',
    '/quoratepb.Recipes/Run',
  ]);
  const paths = GATEWAY_ROUTES.map(({ path }) => path);
  expect(new Set(paths).size).toBe(paths.length);
  expect(paths.filter((path) => !path.startsWith('/v3/quorate/'))).toHaveLength(51);
});

describe('calls', () => {
  test('put, range and txn answer as etcd does: names of the proto file, text for 64 bits, zeros left out', async () => {
    const put = await call(port, 'kv/put', { key: b64('foo'), value: b64('bar') });
    expect(put).toMatchObject({
      status: 200,
      json: { header: { revision: expect.stringMatching(/^\d+$/) } },
    });
    const { json } = await call(port, 'kv/range', { key: b64('foo') });
    const { header, ...rest } = json as unknown as { header: { revision: string } };
    expect(rest).toEqual({
      kvs: [
        {
          key: b64('foo'),
          create_revision: header.revision,
          mod_revision: header.revision,
          version: '1',
          value: b64('bar'),
        },
      ],
      count: '1',
    });
    const txn = await call(port, 'kv/txn', {
      compare: [{ key: b64('foo'), target: 'VALUE', value: b64('bar') }],
      success: [
        { requestRange: { key: b64('foo'), keysOnly: true } },
        { request_delete_range: { key: b64('no') } },
      ],
    });
    expect(txn.json).toMatchObject({
      succeeded: true,
      responses: [{ response_range: { count: '1' } }, { response_delete_range: {} }],
    });
  });

  test('PUT /v3/kv/put, earlier prefixes, an empty body, what follows the first value', async () => {
    const body = `{"key":"${b64('p')}"} and more`;
    for (const path of ['/v3/kv/put', '/v3beta/kv/put', '/%763/kv%2fput']) {
      expect((await ask(port, { method: 'PUT', path, body })).status).toBe(200);
      expect((await ask(port, { method: 'POST', path, body })).status).toBe(200);
    }
    expect((await ask(port, { path: '/v3/cluster/member/list', body: '' })).status).toBe(200);
    expect((await ask(port, { path: '/v3/maintenance/status', method: 'POST' })).status).toBe(200);
  });

  test.each([
    ['/v3/kv/range', '{}', 400, { code: 3, message: 'etcdserver: key is not provided' }],
    ['/v3/kv/range', '{"key":', 400, { code: 3, message: 'unexpected EOF' }],
    ['/v3/kv/range', '[]', 400, { code: 3, message: 'proto: syntax error (line 1:1): unexpected token [' }],
    [
      '/v3/kv/range',
      '{"key":"YQ==","revision":"99999"}',
      400,
      { code: 11, message: 'etcdserver: mvcc: required revision is a future revision' },
    ],
    ['/v3/lease/revoke', '{"ID":"77"}', 404, { code: 5, message: 'etcdserver: requested lease not found' }],
    ['/v3/kv/nope', '{}', 404, { code: 5, message: 'Not Found' }],
    ['/v3beta/nope', '{}', 404, { code: 5, message: 'Not Found' }],
  ])('%s %s is %i', async (path, body, status, error) => {
    const answer = await ask(port, { path, body });
    expect(answer.status).toBe(status);
    expect(answer.headers['content-type']).toBe('application/json');
    expect(JSON.parse(answer.body)).toEqual(error);
  });

  test.each(['json', '', 'a/b/c', 'text/plain'])('the content type %j is accepted', async (type) => {
    const body = `{"key":"${b64('a')}"}`;
    const answer = await ask(port, { path: '/v3/kv/range', body, headers: { 'content-type': type } });
    expect(answer.status).toBe(200);
  });

  test('methods and paths that are not there', async () => {
    expect(await ask(port, '/v3/kv/range')).toMatchObject({
      status: 501,
      body: '{"code":12,"message":"Method Not Allowed"}',
    });
    expect(await ask(port, { path: '/v3/kv/range', method: 'PUT', body: '{}' })).toMatchObject({
      status: 501,
    });
    expect(await ask(port, '/nope')).toMatchObject({ status: 404, body: '404 page not found\n' });
    expect(await ask(port, { path: '/%zz', method: 'POST', body: 'x' })).toMatchObject({ status: 400 });
  });

  test('a path that is not clean leads to the one that is', async () => {
    expect(await ask(port, '//health?a=<"&\'')).toMatchObject({
      status: 307,
      headers: { location: '/health?a=<"&\'', 'content-type': 'text/html; charset=utf-8' },
      body: '<a href="/health?a=&lt;&#34;&amp;&#39;">Temporary Redirect</a>.\n\n',
    });
    expect(await ask(port, { path: '/v3/x/.././/kv/range', body: '{}' })).toMatchObject({
      status: 307,
      headers: { location: '/v3/kv/range' },
      body: '',
    });
    expect((await ask(port, '//metrics')).headers.location).toBe('/metrics');
    expect((await ask(port, '/v3')).headers.location).toBe('/v3/');
    for (const path of ['//else.where', '/..//\\else.where', '//nope', '/health/']) {
      expect(await ask(port, path)).toMatchObject({ status: 404, body: '404 page not found\n' });
    }
  });

  test('a request that is too large for the log, and one that is too large for a message', async () => {
    const value = (bytes: number): string =>
      JSON.stringify({ key: b64('k'), value: Buffer.alloc(bytes).toString('base64') });
    const large = await ask(port, { path: '/v3/kv/put', body: value(100_001) });
    expect(large).toMatchObject({
      status: 400,
      body: '{"code":3,"message":"etcdserver: request is too large"}',
    });
    const limit = 100_000 + 512 * 1024;
    const larger = await ask(port, { path: '/v3/kv/put', body: value(limit) });
    expect(larger.status).toBe(429);
    expect(JSON.parse(larger.body).message).toMatch(
      /^grpc: received message larger than max \(\d+ vs\. 624288\)$/,
    );
    // Far above the limit. The response must still reach a caller that sends the whole body first.
    const largest = await ask(port, { path: '/v3/kv/put', body: value(20 * limit) });
    const refusal = { status: 429, body: '{"code":8,"message":"request body is too large"}' };
    expect(largest).toMatchObject(refusal);
    expect(await askHttp2(port, '/v3/kv/put', value(20 * limit))).toEqual(refusal);
  });

  test('a body that is too large is still invited, as Java waits for that', async () => {
    const body = ' '.repeat(2_000_000);
    const raw = new RawSocket(port).send(
      `POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\nContent-Length: ${body.length}\r\n\r\n`,
    );
    await raw.until(({ received }) => received.includes('\r\n\r\n'));
    expect(raw.received).toBe('HTTP/1.1 100 Continue\r\n\r\n');
    await raw.send(body).until(({ received }) => received.includes('request body is too large'));
    expect(raw.received).toContain('HTTP/1.1 429');
    raw.end();
  });

  test('large values come back alone and in a sorted list', async () => {
    const kvs = ['large/2', 'large/1'].map((key) => ({ key: b64(key), value: b64(key.repeat(10_000)) }));
    const post = async (method: string, request: object) =>
      JSON.parse((await ask(port, { path: `/v3/kv/${method}`, body: JSON.stringify(request) })).body);
    for (const kv of kvs) await post('put', kv);
    const all = { key: b64('large/'), range_end: b64('large0') };
    expect((await post('range', { key: kvs[0]!.key })).kvs).toMatchObject([kvs[0]]);
    expect((await post('range', { ...all, sort_order: 'DESCEND' })).kvs).toMatchObject(kvs);
    await post('deleterange', all);
  });

  test('metadata and deadlines come with headers', async () => {
    const range = { path: '/v3/kv/range', body: `{"key":"${b64('a')}"}` };
    expect(
      (await ask(port, { ...range, headers: { 'Grpc-Timeout': '10S', 'Grpc-Metadata-hasleader': 'true' } }))
        .status,
    ).toBe(200);
    expect(await ask(port, { ...range, headers: { 'Grpc-Timeout': '1n' } })).toMatchObject({
      status: 504,
      body: '{"code":4,"message":"context deadline exceeded"}',
    });
    expect(await ask(port, { ...range, headers: { 'Grpc-Timeout': '9' } })).toMatchObject({
      status: 400,
      body: '{"code":3,"message":"invalid grpc-timeout: 9"}',
    });
    expect((await ask(port, { ...range, headers: { 'Grpc-Metadata-x-bin': '%' } })).status).toBe(400);
  });

  test('HTTP/2 with prior knowledge', async () => {
    const { status, body } = await askHttp2(port, '/v3/kv/range', `{"key":"${b64('foo')}"}`);
    expect(status).toBe(200);
    expect(JSON.parse(body)).toMatchObject({ count: '1' });
  });

  test('curl, as the documents use it: form type, an offered upgrade, HTTP/2', async () => {
    const url = `http://127.0.0.1:${port}/v3/kv/range`;
    for (const how of [[], ['--http2'], ['--http2-prior-knowledge']]) {
      const { stdout } = await run('curl', [
        '-s',
        '-L',
        ...how,
        url,
        '-X',
        'POST',
        '-d',
        `{"key": "${b64('foo')}"}`,
      ]);
      expect(JSON.parse(stdout)).toMatchObject({ count: '1' });
    }
  });
});

describe('streams', () => {
  test('watch: several requests in one body, one line for each answer', async () => {
    const socket = new RawSocket(port);
    const body = `{"create_request":{"key":"${b64('w')}"}} {"createRequest":{"key":"${b64('w')}","watch_id":"7"}}{"progress_request":{}}`;
    socket.send(`POST /v3/watch HTTP/1.1\r\nHost: x\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
    await socket.until(({ received }) => received.split('"result"').length >= 3);
    await call(port, 'kv/put', { key: b64('w'), value: b64('1') });
    await socket.until(({ received }) => received.split('"events"').length >= 3);
    await call(port, 'kv/deleterange', { key: b64('w') });
    await socket.until(({ received }) => received.split('"DELETE"').length >= 3);
    expect(socket.received).toContain('"created":true}}\n');
    expect(socket.received).toContain('"watch_id":"7","created":true}}\n');
    const { watches } = {
      watches: (await ask(port, '/metrics')).body.match(/^etcd_debugging_mvcc_watcher_total (\d+)$/m)?.[1],
    };
    expect(watches).toBe('2');
    socket.end();
  });

  test('watch: requests that come later on the same request; a bad one ends it with an error line', async () => {
    const socket = new RawSocket(port);
    const chunk = (text: string): string => `${text.length.toString(16)}\r\n${text}\r\n`;
    socket.send('POST /v3/watch HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n');
    socket.send(chunk('{"create_request":{"key":"'));
    socket.send(chunk(`${b64('later')}"}}`));
    await socket.until(({ received }) => received.includes('"created":true'));
    socket.send(chunk('{"cancel_request":{"watch_id":"0"}}\n'));
    await socket.until(({ received }) => received.includes('"canceled":true'));
    socket.send(chunk('nonsense'));
    await socket.until(({ received }) =>
      received.includes('{"error":{"code":3,"message":"invalid character \'o\' in literal null'),
    );
    socket.end();
  });

  test.each([1, 20_000, 90_000])(
    'watch: each line is one HTTP chunk, with values of %i bytes',
    async (bytes) => {
      const key = b64(`chunks/${bytes}`);
      const value = b64('v'.repeat(bytes));
      const socket = new RawSocket(port);
      const request = JSON.stringify({ create_request: { key } }).repeat(3);
      socket.send(
        `POST /v3/watch HTTP/1.1\r\nHost: x\r\nContent-Length: ${request.length}\r\n\r\n${request}`,
      );
      await socket.until(({ received }) => received.split('"created"').length > 3);
      await call(port, 'kv/put', { key, value });
      await socket.until(({ received }) => received.split('}\n').length > 6 && received.endsWith('\r\n'));
      socket.end();
      const body = socket.received.split('\r\n\r\n')[1]!;
      const values = [...body.matchAll(/(\w+)\r\n([^\r]*)\r\n/g)].map(([, size, chunk]) => {
        expect(chunk).toHaveLength(Number.parseInt(size!, 16));
        return JSON.parse(chunk!).result.events?.[0].kv.value;
      });
      expect(values).toEqual([undefined, undefined, undefined, value, value, value]);
    },
  );

  test('an error before the first answer has its HTTP status', async () => {
    expect(await ask(port, { path: '/v3/watch', body: 'abc' })).toMatchObject({
      status: 400,
      body: '{"error":{"code":3,"message":"invalid character \'a\' looking for beginning of value"}}\n',
    });
    expect(await ask(port, { path: '/v3/election/observe', body: '{' })).toMatchObject({ status: 400 });
  });

  test('lease keepalive: a line for each request, then the end', async () => {
    await call(port, 'lease/grant', { ID: '70', TTL: '60' });
    const answer = await ask(port, { path: '/v3/lease/keepalive', body: '{"ID":70}{"ID":"71"}' });
    expect(answer.status).toBe(200);
    const lines = answer.body
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    expect(lines).toMatchObject([{ result: { ID: '70', TTL: '60' } }, { result: { ID: '71' } }]);
  });

  test('snapshot: lines of blobs, whose bytes end with their SHA-256', async () => {
    const answer = await ask(port, { path: '/v3/maintenance/snapshot', body: '{}' });
    expect(answer.status).toBe(200);
    const blobs = answer.body
      .trim()
      .split('\n')
      .map((line) => Buffer.from(JSON.parse(line).result.blob ?? '', 'base64'));
    expect(blobs.at(-1)).toHaveLength(32);
    expect(blobs.length).toBeGreaterThan(1);
  });

  test('a caller that goes away ends its watch', async () => {
    const before = await watchStreams();
    const socket = new RawSocket(port);
    const body = `{"create_request":{"key":"${b64('gone')}"}}`;
    socket.send(`POST /v3/watch HTTP/1.1\r\nHost: x\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
    await socket.until(({ received }) => received.includes('"created":true'));
    expect(await watchStreams()).toBe(before + 1);
    socket.end();
    await expect.poll(watchStreams, { timeout: 60_000 }).toBe(before);
  });

  test('Grpc-Timeout ends a stream', async () => {
    const body = `{"create_request":{"key":"${b64('t')}"}}`;
    const answer = await ask(port, { path: '/v3/watch', body, headers: { 'Grpc-Timeout': '100m' } });
    expect(answer.body.trim().split('\n').at(-1)).toBe(
      '{"error":{"code":4,"message":"context deadline exceeded"}}',
    );
  });
});

async function watchStreams(): Promise<number> {
  const { body } = await ask(port, '/metrics');
  return Number(/^etcd_debugging_mvcc_watch_stream_total (\d+)$/m.exec(body)?.[1]);
}

describe('WebSockets', () => {
  function open(path: string, options: { protocols?: string[]; origin?: string } = {}): Promise<WebSocket> {
    const socket = new WebSocket(`ws://127.0.0.1:${port}${path}`, options.protocols ?? [], {
      ...(options.origin === undefined ? {} : { origin: options.origin }),
    });
    return new Promise((resolve, reject) => {
      socket.once('open', () => resolve(socket));
      socket.once('error', reject);
    });
  }

  const handshake = (path: string, upgrade = 'websocket'): string =>
    `GET ${path} HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: ${upgrade}\r\n` +
    'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n';

  test('watch: a text message for each request and each answer', async () => {
    const socket = await open('/v3/watch', { protocols: ['Bearer', 'abc.1'] });
    expect(socket.protocol).toBe('Bearer');
    const messages: string[] = [];
    socket.on('message', (data) => messages.push(String(data)));
    socket.send(`{"create_request":{"key":"${b64('ws')}"}}`);
    await expect.poll(() => messages.length, { timeout: 60_000 }).toBe(1);
    await call(port, 'kv/put', { key: b64('ws'), value: 'A'.repeat(60_000) });
    await expect.poll(() => messages.length, { timeout: 60_000 }).toBe(2);
    expect(JSON.parse(messages[0]!)).toMatchObject({ result: { created: true } });
    expect(JSON.parse(messages[1]!).result.events[0].kv.value).toHaveLength(60_000);
    const closed = new Promise<number>((resolve) => socket.once('close', resolve));
    socket.send('{"oops"');
    socket.send('}');
    expect(await closed).toBe(1011);
    expect(JSON.parse(messages[2]!)).toMatchObject({ error: { code: 3 } });
  });

  test.each([
    { events: 40, frames: 1 },
    { events: 220, frames: 2 },
  ])('an answer is one frame unless it is huge: $events events of 80 KB', async ({ events, frames }) => {
    const keys = Array.from({ length: events }, (_, i) => b64(`long/${i}`));
    for (const key of keys) await call(port, 'kv/put', { key, value: 'A'.repeat(80_000) });
    const range = { key: b64('long/'), range_end: b64('long0') };
    const socket = await open('/v3/watch');
    socket.send(JSON.stringify({ create_request: { ...range, prev_kv: true } }));
    await once(socket, 'message');
    const send = vi.spyOn(WebSocket.prototype, 'send');
    const answer = once(socket, 'message');
    await call(port, 'kv/deleterange', range);
    expect(JSON.parse(String((await answer)[0])).result.events).toHaveLength(events);
    expect(send.mock.calls.length).toBe(frames);
    send.mockRestore();
    socket.terminate();
  });

  test('a stream that is complete closes normally', async () => {
    const socket = await open('/v3/maintenance/snapshot');
    socket.send('{}');
    expect((await once(socket, 'close'))[0]).toBe(1000);
  });

  test('a member that stops tells each of them so, and closes them as failed', async () => {
    const own = await startHttpServer();
    onTestFinished(() => own.stop());
    const watchers = Array.from({ length: 200 }, async () => {
      const socket = new WebSocket(`ws://127.0.0.1:${own.port}/v3/watch`);
      await once(socket, 'open');
      socket.send('{"create_request":{"key":"YQ=="}}');
      await once(socket, 'message');
      return socket;
    });
    const endings = (await Promise.all(watchers)).map(async (socket) => {
      let last = '';
      socket.on('message', (data) => {
        last = String(data);
      });
      const [code] = await once(socket, 'close');
      return `${code} ${last}`;
    });
    await own.server.stop();
    expect(new Set(await Promise.all(endings))).toEqual(
      new Set(['1011 {"error":{"code":14,"message":"etcdserver: server stopped"}}']),
    );
  });

  test.each([
    ['has sent no request to observe', '/v3/election/observe'],
    ['has sent no request for a snapshot', '/v3/maintenance/snapshot'],
    ['watches nothing', '/v3/watch'],
  ])('a stop does not wait out its grace for a silent client that %s', async (_, path) => {
    const own = await startHttpServer();
    onTestFinished(() => own.stop());
    const client = new RawSocket(own.port).send(handshake(path));
    onTestFinished(() => client.end());
    await client.until(({ received }) => received.includes('Switching Protocols'));
    // A stop that needs the grace to run out never ends.
    const { env } = own.server.member;
    const setTimer = env.setTimer.bind(env);
    vi.spyOn(env, 'setTimer').mockImplementation((delayMs, callback) =>
      delayMs === STOP_GRACE_MS ? { cancel() {} } : setTimer(delayMs, callback),
    );
    await own.server.stop();
    await client.until(({ closed }) => closed);
    expect(client.received).toContain('etcdserver: server stopped');
  });

  test('a stop lets a snapshot that is under way finish', async () => {
    const own = await startHttpServer();
    onTestFinished(() => own.stop());
    await call(own.port, 'kv/put', { key: b64('k'), value: 'A'.repeat(1_000_000) });
    const socket = new WebSocket(`ws://127.0.0.1:${own.port}/v3/maintenance/snapshot`);
    await once(socket, 'open');
    socket.once('message', () => void own.server.stop()).send('{}');
    expect((await once(socket, 'close'))[0]).toBe(1000);
  });

  test.each([
    ['websocket, h2c', 101],
    ['h2c,WebSocket', 101],
    ['h2c\r\nUpgrade: websocket', 101],
    ['websocket/13', 501],
  ])('an offer of %j is answered with %i, as by etcd', async (upgrade, status) => {
    const client = new RawSocket(port).send(handshake('/v3/watch', upgrade));
    await client.until(({ received }) => received.includes('\r\n'));
    client.end();
    expect(client.received).toMatch(`HTTP/1.1 ${status} `);
  });

  test.each(['Content-Length: 5', 'Content-Length: 5000', 'Transfer-Encoding: chunked'])(
    'frames are not taken for the body of an upgrade with %j, as by etcd',
    async (field) => {
      const client = new RawSocket(port).send(handshake('/v3/watch', `websocket\r\n${field}`));
      onTestFinished(() => client.end());
      await client.until(({ received }) => received.includes('Switching Protocols'));
      const message = Buffer.from('{"create_request":{"key":"YQ=="}}');
      client.send(Buffer.concat([Buffer.of(0x81, 0x80 | message.length, 0, 0, 0, 0), message]));
      await expect.poll(() => client.received, { timeout: 20_000 }).toContain('"created":true');
    },
  );

  test('only for streams that exist', async () => {
    await expect(open('/v3/nope')).rejects.toThrow('404');
    await expect(open('/v3/kv/put')).rejects.toThrow('400');
    await expect(open('/nope')).rejects.toThrow('404');
    await expect(open('/v3/watch', { origin: 'http://else.where' })).rejects.toThrow('403');
    (await open('/v3beta/lease/keepalive')).terminate();
  });
});
