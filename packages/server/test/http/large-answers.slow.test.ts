/** Small HTTP requests with large answers. */
import { once } from 'node:events';
import { type ClientHttp2Session, connect, constants } from 'node:http2';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { DomainError } from '../../src/errors.ts';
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

/** Other clients have left so much unread that nothing more fits. Returns what they do when they read it. */
function fillWithUnread(): () => void {
  const { http_responses } = http.server.member.memory;
  let unreadBytes = http_responses.maxBytes;
  http_responses.include(() => unreadBytes);
  return () => {
    unreadBytes = 0;
  };
}

const PATIENCE = { timeout: 60_000 };
const waiters = () =>
  Object.values(http.server.member.memory).reduce((sum, each) => sum + each.waiterCount, 0);
const LIST = JSON.stringify({ key: b64('a'), range_end: b64('z'), serializable: true });

test.each([
  ['PUT', '/v2/keys/k?prevValue=x', '', 412, `"cause":"[x != ${ESCAPED}]"`],
  ['DELETE', '/v2/keys/k', '', 200, `"value":"${ESCAPED}"`],
  ['GET', '/v2/keys/', '', 200, `"value":"${ESCAPED}"`],
  ['GET', '/keys?key=k', '', 200, `{"keys":[{"key":"k","value":"${VALUE}","revision":2}]}\n`],
  ['POST', '/v3/kv/range', LIST, 200, b64(VALUE)],
  ['POST', '/v3/kv/put', JSON.stringify({ key: b64('k'), prev_kv: true }), 200, b64(VALUE)],
])('%s %s waits for slow readers, while small requests pass', async (method, path, body, status, part) => {
  const read = fillWithUnread();
  const stream = session.request({ ':method': method, ':path': path }, { endStream: false }).end(body);
  await vi.waitUntil(() => waiters() === 1, PATIENCE);
  expect((await ask(http.port, { method: 'PUT', path: '/v2/keys/leader?value=a' })).status).toBe(201);
  expect((await ask(http.port, '/v2/keys/leader')).status).toBe(200);
  expect((await call(http.port, 'kv/range', { key: b64('leader') })).status).toBe(200);
  expect(waiters()).toBe(1);
  read();
  const [headers] = await once(stream, 'response');
  expect(headers).toMatchObject({ ':status': status, 'content-type': 'application/json' });
  expect((await text(stream)).includes(part)).toBe(true);
  await vi.waitUntil(() => http.server.member.memory.http_responses.heldBytes === 0, PATIENCE);
});

test.each([
  ['GET', '/v2/keys/', ''],
  ['GET', '/keys?key=k', ''],
  ['POST', '/v3/kv/range', LIST],
])('%s %s waits no longer than its own client', async (method, path, body) => {
  fillWithUnread();
  const stream = session.request({ ':method': method, ':path': path }, { endStream: false }).end(body);
  await vi.waitUntil(() => waiters() === 1, PATIENCE);
  stream.on('error', () => {}).close(constants.NGHTTP2_CANCEL);
  await vi.waitUntil(() => waiters() === 0 && http.server.member.memory.reads.heldBytes === 0, PATIENCE);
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
