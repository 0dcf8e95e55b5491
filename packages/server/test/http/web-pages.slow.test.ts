/** With default settings no web page but our own is served, on any listener, and programs are unaffected. */
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import {
  ask,
  b64,
  call,
  type HttpRequest,
  type HttpServer,
  portOf,
  startHttpServer,
} from '../support/http-server.ts';

let http: HttpServer;
let peerPort = 0;
beforeAll(async () => {
  const flags = {
    'enable-v2': 'true',
    'listen-metrics-urls': 'http://127.0.0.1:0',
    'listen-client-http-urls': 'http://127.0.0.1:0',
    'advertise-client-urls': 'http://store.example.com:2379',
  };
  http = await startHttpServer(flags, {
    log(_level, message, fields) {
      if (message === 'listening for peers') peerPort = portOf((fields!.addresses as string[])[0]!);
    },
  });
});
afterAll(() => http.stop());

const FORM = { 'content-type': 'application/x-www-form-urlencoded' };
const WEB_SOCKET = {
  connection: 'upgrade',
  upgrade: 'websocket',
  'sec-websocket-version': '13',
  'sec-websocket-key': 'AAAAAAAAAAAAAAAAAAAAAA==',
};
const PUT = { path: '/v3/kv/put', body: `{"key":"${b64('written')}"}` };
const clientPort = () => portOf(http.server.httpAddresses[0]!);

function reads(): [number, HttpRequest][] {
  const paths = ['/v2/keys/?recursive=true', '/services', '/metrics', '/debug/vars', '/version'];
  return [
    ...paths.map((path): [number, HttpRequest] => [clientPort(), { path }]),
    [portOf(http.server.metricsAddresses[0]!), { path: '/metrics' }],
    [peerPort, { path: '/members' }],
  ];
}

function writes(): [number, HttpRequest][] {
  const requests: HttpRequest[] = [
    { ...PUT, headers: { 'content-type': 'application/json' } },
    { ...PUT, headers: { 'content-type': 'text/plain' } },
    { ...PUT, method: 'OPTIONS' },
    { path: '/v2/keys/queue', body: 'value=1', headers: FORM },
    { path: '/counters/c', body: '' },
    { path: '/v3/watch', headers: WEB_SOCKET },
  ];
  return requests.map((request) => [clientPort(), request]);
}

async function statuses(
  requests: [number, HttpRequest][],
  headers: Record<string, string>,
): Promise<number[]> {
  const answers = await Promise.all(
    requests.map(([port, request]) => ask(port, { ...request, headers: { ...request.headers, ...headers } })),
  );
  for (const answer of answers) expect(answer.headers['access-control-allow-origin']).toBeUndefined();
  return [...new Set(answers.map(({ status }) => status))];
}

test.each([
  { origin: 'https://pages.example' },
  { origin: 'http://127.0.0.1:8080' },
  { origin: 'null' },
  { 'sec-fetch-site': 'cross-site', 'sec-fetch-dest': 'script' },
])('a page of another origin can neither read nor write: %o', async (headers) => {
  expect(await statuses([...reads(), ...writes()], headers)).toEqual([403]);
  expect((await call(clientPort(), 'kv/range', { key: b64('written') })).json.kvs).toBeUndefined();
});

test.each(['rebound.example:2379', 'etcd1.rebound.example', 'localhost.example.', '127.0.0.1.example'])(
  'a page that has rebound %s can neither read nor write',
  async (host) => {
    expect(await statuses([...reads(), ...writes()], { host, origin: `http://${host}` })).toEqual([421]);
    // A GET of the same origin has no Origin, and its page may have replaced the User-Agent.
    expect(await statuses(reads(), { host, 'user-agent': 'Mozilla/5.0 (X11)' })).toEqual([421]);
    expect(await statuses(reads(), { host, 'user-agent': 'curl/8', 'accept-language': '*' })).toEqual([421]);
  },
);

test.each(['etcd1:2379', 'etcd.default', 'etcd.corp.example:2379'])(
  'programs are served as %s',
  async (host) => {
    const nodeFetch = { 'user-agent': 'node', 'accept-language': '*', 'sec-fetch-mode': 'cors' };
    for (const headers of [{ 'user-agent': 'curl/8' }, nodeFetch]) {
      expect(await statuses(reads(), { host, ...headers })).toEqual([200]);
      const put = { path: '/v3/kv/put', body: '{"key":"YQ=="}', headers: FORM };
      expect(await statuses([[clientPort(), put]], { host, ...headers })).toEqual([200]);
    }
  },
);

test.each(['localhost:1', '[::1]', '10.0.0.1:1', 'etcd1:1', 'etcd.ns.svc:1', 'Store.example.com:2379'])(
  'a page of our own is served as %s, and no other may embed the answer',
  async (host) => {
    const headers = { host, origin: `http://${host}`, 'user-agent': 'Mozilla/5.0 (X11)' };
    const answer = await ask(clientPort(), { path: '/v3/kv/put', body: '{"key":"YQ=="}', headers });
    expect(answer).toMatchObject({ status: 200, headers: { 'cross-origin-resource-policy': 'same-origin' } });
  },
);

test('a link on another page may be followed', async () => {
  const headers = { 'sec-fetch-site': 'cross-site', 'sec-fetch-dest': 'document' };
  expect((await ask(clientPort(), { path: '/version', headers })).status).toBe(200);
});

test('--cors takes origins with and without their default port, and nothing else', async () => {
  const open = await startHttpServer({ cors: 'https://a.example/,https://B.example:443' });
  onTestFinished(() => open.stop());
  for (const origin of ['https://a.example', 'https://b.example']) {
    const answer = await ask(open.port, { ...PUT, headers: { origin } });
    expect(answer).toMatchObject({ status: 200, headers: { 'access-control-allow-origin': origin } });
  }
  for (const cors of ['a.example', 'a.example:80', 'https://a.example/app'])
    await expect(startHttpServer({ cors })).rejects.toThrow('neither * nor an origin');
});
