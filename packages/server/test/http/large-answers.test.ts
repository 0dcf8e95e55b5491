/** Small requests with large answers, outside the JSON gateway. */
import { once } from 'node:events';
import { type ClientHttp2Session, connect } from 'node:http2';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { DomainError } from '../../src/errors.ts';
import { ResponseMemoryLimiter } from '../../src/http/gateway/memory-limiter.ts';
import { ask, b64, call, type HttpServer, startHttpServer } from '../support/http-server.ts';

/** Each piece of an answer would end inside a surrogate pair sooner or later. */
const VALUE = '<😀'.repeat(40_000);
const ESCAPED = VALUE.replaceAll('<', '\\u003c');

let http: HttpServer;
let session: ClientHttp2Session;

beforeEach(async () => {
  http = await startHttpServer({ 'enable-v2': 'true', 'transport-threads': '0' });
  await call(http.port, 'kv/put', { key: b64('k'), value: b64(VALUE) });
  const headers = { 'content-type': 'application/x-www-form-urlencoded' };
  await ask(http.port, { method: 'PUT', path: '/v2/keys/k', headers, body: `value=${VALUE}` });
  session = connect(`http://127.0.0.1:${http.port}`);
});

afterEach(async () => {
  vi.restoreAllMocks();
  session.destroy();
  await http.stop();
});

test.each([
  ['PUT', '/v2/keys/k?prevValue=x', 412, `"cause":"[x != ${ESCAPED}]","index":4}\n`],
  ['DELETE', '/v2/keys/k', 200, `"value":"${ESCAPED}","modifiedIndex":4,"createdIndex":4}}\n`],
  ['GET', '/keys?key=k', 200, `{"keys":[{"key":"k","value":"${VALUE}","revision":2}]}\n`],
])('%s %s has an answer that counts as held memory', async (method, path, status, ending) => {
  const hold = vi.spyOn(ResponseMemoryLimiter.prototype, 'hold');
  const stream = session.request({ ':method': method, ':path': path }, { endStream: true });
  const [headers] = await once(stream, 'response');
  expect(headers).toMatchObject({ ':status': status, 'content-type': 'application/json' });
  expect((await text(stream)).endsWith(ending)).toBe(true);
  expect(hold).toHaveBeenCalledOnce();
  expect(hold.mock.calls[0]![0]).toBeGreaterThan(VALUE.length);
});

test('a recipe that reads waits for room', async () => {
  const enter = vi.spyOn(ResponseMemoryLimiter.prototype, 'enter');
  const leave = vi.spyOn(ResponseMemoryLimiter.prototype, 'leave');
  await text(session.request({ ':path': '/keys?key=k' }));
  for (const step of [enter, leave]) expect(step).toHaveBeenCalledOnce();
});

test('v2 writes do not wait for a client that does not read: its oldest answer is cut off', async () => {
  const { hold } = ResponseMemoryLimiter.prototype;
  // Each answer counts as 20 MiB, so that two exceed the limit.
  vi.spyOn(ResponseMemoryLimiter.prototype, 'hold').mockImplementation(function (
    this: ResponseMemoryLimiter,
    _bytes,
    disconnect,
  ) {
    return hold.call(this, 20 * 1024 * 1024, disconnect);
  });
  const unread = async () => {
    const stream = session.request({ ':method': 'PUT', ':path': '/v2/keys/k?prevValue=x' }).end();
    await once(stream, 'response');
    return stream;
  };
  const olderCutOff = once(await unread(), 'error');
  const newer = await unread();
  expect((await ask(http.port, { method: 'PUT', path: '/v2/keys/leader?value=a' })).status).toBe(201);
  expect(await text(newer)).toContain(ESCAPED);
  expect(await olderCutOff).toMatchObject([{ code: 'ERR_HTTP2_STREAM_ERROR' }]);
});

test('v2 writes do not wait for others that wait for a quorum', async () => {
  const count = 80;
  const propose = vi.spyOn(http.server.member, 'propose').mockImplementation(() => {
    if (propose.mock.calls.length < count) return;
    for (const [, , , done] of propose.mock.calls) done(new DomainError('REQUEST_TIMED_OUT'), null);
  });
  const put = () => text(session.request({ ':method': 'PUT', ':path': '/v2/keys/small?value=a' }).end());
  for (const answer of await Promise.all(Array.from({ length: count }, put)))
    expect(answer).toContain('request timed out');
});
