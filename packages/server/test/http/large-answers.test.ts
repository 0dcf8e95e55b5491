/** Small requests with large answers, outside the JSON gateway. */
import { once } from 'node:events';
import { type ClientHttp2Session, connect, constants } from 'node:http2';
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

/** Lets one unread answer to a listing fill its limiter. */
async function fillWithUnread(method: string, path: string, body = ''): Promise<void> {
  const { hold } = ResponseMemoryLimiter.prototype;
  vi.spyOn(ResponseMemoryLimiter.prototype, 'hold').mockImplementationOnce(function (
    this: ResponseMemoryLimiter,
  ) {
    // The transport may take all of so short an answer, which would release it.
    return { ...hold.call(this, 64 * 1024 * 1024, () => {}), release() {} };
  });
  const stream = session.request({ ':method': method, ':path': path }, { endStream: false });
  await once(stream.on('error', () => {}).end(body), 'response');
}

const LIST = JSON.stringify({ key: b64('a'), range_end: b64('z'), serializable: true });

test('a v2 key is read while a slow reader holds up the listings', async () => {
  await fillWithUnread('GET', '/v2/keys/');
  expect((await ask(http.port, '/v2/keys/k')).body).toContain(ESCAPED);
});

test.each([
  ['GET', '/v2/keys/', ''],
  ['POST', '/v3/kv/range', LIST],
  ['POST', '/v3/election/leader', JSON.stringify({ name: b64('e') })],
])('%s %s waits behind a slow reader, until its own client goes', async (method, path, body) => {
  await call(http.port, 'lease/grant', { ID: 1, TTL: 60 });
  await call(http.port, 'kv/put', { key: b64('e/1'), value: b64(VALUE), lease: 1 });
  await fillWithUnread(method, path, body);
  const enter = vi.spyOn(ResponseMemoryLimiter.prototype, 'enter');
  const withdraw = vi.spyOn(ResponseMemoryLimiter.prototype, 'withdraw');
  const stream = session.request({ ':method': method, ':path': path }, { endStream: false }).end(body);
  await vi.waitFor(() => expect(enter).toHaveBeenCalled(), 10_000);
  stream.on('error', () => {}).close(constants.NGHTTP2_CANCEL);
  await vi.waitFor(() => expect(withdraw).toHaveReturnedWith(true), 10_000);
});

test('the keys of a lease wait for their own turn, and not behind a slow reader of ranges', async () => {
  await call(http.port, 'lease/grant', { ID: 1, TTL: 60 });
  await fillWithUnread('POST', '/v3/kv/range', JSON.stringify({ key: b64('a'), range_end: b64('z') }));
  const enter = vi.spyOn(ResponseMemoryLimiter.prototype, 'enter');
  expect((await call(http.port, 'lease/timetolive', { ID: 1, keys: true })).status).toBe(200);
  expect((await call(http.port, 'lease/leases', {})).status).toBe(200);
  expect(enter).toHaveBeenCalledTimes(2);
});

test('a crowd that asks for the leader shares one wait for the quorum', async () => {
  await call(http.port, 'lease/grant', { ID: 1, TTL: 60 });
  await call(http.port, 'kv/put', { key: b64('e/1'), lease: 1 });
  const crowd = 60;
  const confirm = vi.spyOn(http.server.member, 'confirmRead').mockImplementation(() => {
    if (confirm.mock.calls.length === crowd) for (const [, done] of confirm.mock.calls) done(null);
  });
  const request = { ':method': 'POST', ':path': '/v3/election/leader' };
  const leader = () => text(session.request(request).end(JSON.stringify({ name: b64('e') })));
  for (const answer of await Promise.all(Array.from({ length: crowd }, leader)))
    expect(answer).toContain(b64('e/1'));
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
