/** Small requests with large answers, outside the JSON gateway. */
import { once } from 'node:events';
import { type ClientHttp2Session, connect } from 'node:http2';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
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
])('%s %s waits for room, and its answer counts as held memory', async (method, path, status, ending) => {
  const enter = vi.spyOn(ResponseMemoryLimiter.prototype, 'enter');
  const leave = vi.spyOn(ResponseMemoryLimiter.prototype, 'leave');
  const hold = vi.spyOn(ResponseMemoryLimiter.prototype, 'hold');
  const stream = session.request({ ':method': method, ':path': path }, { endStream: true });
  const [headers] = await once(stream, 'response');
  expect(headers).toMatchObject({ ':status': status, 'content-type': 'application/json' });
  expect((await text(stream)).endsWith(ending)).toBe(true);
  for (const step of [enter, leave, hold]) expect(step).toHaveBeenCalledOnce();
  expect(hold.mock.calls[0]![0]).toBeGreaterThan(VALUE.length);
});
