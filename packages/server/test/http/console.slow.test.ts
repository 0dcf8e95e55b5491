/** What a member serves for the console, and what it lets the console's page do. */
import { expect, onTestFinished, test } from 'vitest';
import { ask, b64, startHttpServer } from '../support/http-server.ts';

async function start(flags: Record<string, string> = {}) {
  const urls: unknown[] = [];
  const http = await startHttpServer(flags, {
    log: (_level, message, fields) => void (message === 'serving the console' && urls.push(fields!.url)),
  });
  onTestFinished(() => http.stop());
  const origin = `http://127.0.0.1:${http.port}`;
  const post = (path: string, body: object, from?: string) =>
    ask(http.port, {
      method: 'POST',
      path: `/v3/${path}`,
      body: JSON.stringify(body),
      headers: from ? { origin: from } : {},
    });
  return { port: http.port, origin, urls, post };
}

test('the page is served with a strict policy, at the address in the log', async () => {
  const { port, origin, urls } = await start();
  expect(urls).toEqual([`${origin}/console/`]);
  for (const path of ['/', '/console', '/console/']) {
    const answer = await fetch(origin + path, { headers: { accept: 'text/html' } });
    expect([answer.url, answer.status]).toEqual([`${origin}/console/`, 200]);
    expect(answer.headers.get('content-security-policy')).toMatch(
      /^default-src 'none'; script-src 'self'; style-src 'self';/,
    );
    expect(await answer.text()).toContain('<title>Quorate</title>');
  }
  // This client does not take gzip.
  expect((await ask(port, { path: '/console/' })).body).toContain('<title>Quorate</title>');
  for (const path of ['/', '/console/missing.js', '/console/constructor'])
    expect((await ask(port, { path })).status).toBe(404);
});

test.each([{ console: 'off' }, { 'enable-grpc-gateway': 'false' }])(
  'there is none with %o',
  async (flags) => {
    const { port, urls } = await start(flags);
    expect([(await ask(port, { path: '/console/' })).status, urls]).toEqual([404, []]);
  },
);

test('read-only guards v2 too', async () => {
  const { port, origin } = await start({ console: 'read-only', 'enable-v2': 'true' });
  const status = async (method: string, headers: Record<string, string>) =>
    (await ask(port, { method, path: '/v2/keys/key?value=1', headers })).status;
  expect(await status('PUT', {})).toBe(201);
  for (const method of ['PUT', 'POST', 'DELETE']) expect(await status(method, { origin })).toBe(403);
  expect(await status('GET', { origin })).toBe(200);
});

test('read-only refuses every change of a page, but not those of programs or of a page that --cors names', async () => {
  const { origin, post } = await start({ console: 'read-only', cors: 'http://app.example' });
  const key = b64('key');
  const changes: [string, object][] = [
    ['kv/put', { key }],
    ['kv/deleterange', { key }],
    ['kv/txn', { failure: [{ request_txn: { success: [{ request_put: { key } }] } }] }],
    ['kv/compaction', { revision: 1 }],
    ['lease/grant', { TTL: 60 }],
    ['lease/keepalive', { ID: 1 }],
    ['maintenance/alarm', { action: 'ACTIVATE', alarm: 'NOSPACE' }],
    ['auth/user/add', { name: 'user' }],
    ['quorate/maintain', { member_id: 1, task: 'DEFRAGMENT' }],
    ['quorate/quota/set', { prefix: key, max_keys: 1 }],
  ];
  for (const [path, body] of changes)
    expect((await post(path, body, origin)).body, path).toContain('read-only');
  const reads: [string, object][] = [
    ['kv/range', { key }],
    ['kv/txn', { success: [{ request_range: { key } }] }],
    ['maintenance/alarm', { action: 'GET' }],
    ['quorate/members', {}],
  ];
  for (const [path, body] of reads) expect((await post(path, body, origin)).status, path).toBe(200);
  for (const from of [undefined, 'http://app.example'])
    expect((await post('kv/put', { key }, from)).status).toBe(200);
});
