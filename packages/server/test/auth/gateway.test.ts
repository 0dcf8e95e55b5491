/** The ways in which a token reaches the built program over HTTP. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { type ServerProcess, startQuorate } from '@quorate/testing';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';

let server: ServerProcess;
let token: string;
const post = (path: string, body: object, headers = {}) =>
  fetch(`http://${server.endpoint}/v3/${path}`, { method: 'POST', headers, body: JSON.stringify(body) });

beforeAll(async () => {
  server = await startQuorate({ flags: ['--bcrypt-cost=4', '--cors=*'] });
  const root = { name: 'root', password: 'secret' };
  await post('auth/user/add', root);
  await post('auth/user/grant', { user: 'root', role: 'root' });
  await post('auth/enable', {});
  ({ token } = (await (await post('auth/authenticate', root)).json()) as { token: string });
});
afterAll(() => server?.stop());

it('a request carries it in Authorization, and probes need none', async () => {
  const ways = [{ authorization: token }, { authorization: 'x' }, { cookie: `token=${token}` }];
  const answers = await Promise.all(ways.map((headers) => post('kv/range', { key: 'YQ==' }, headers)));
  expect(answers.map(({ status }) => status)).toEqual([200, 401, 400]);
  expect(answers[1]!.headers.get('www-authenticate')).toBe('etcdserver: invalid auth token');
  expect((await fetch(`http://${server.endpoint}/health`)).status).toBe(200);
});

it('a WebSocket carries it in a header, as a subprotocol, or in a cookie of our own origin', async () => {
  const mayWatch = async (headers: Record<string, string>, protocols: string[] = []) => {
    const socket = new WebSocket(`ws://${server.endpoint}/v3/watch`, protocols, { headers });
    await once(socket, 'open');
    socket.send('{"create_request":{"key":"YQ=="}}');
    const [message] = await once(socket, 'message');
    socket.terminate();
    return JSON.parse(String(message)).result.canceled !== true;
  };
  const cookie = `token=${token}`;
  expect(await mayWatch({})).toBe(false);
  expect(await mayWatch({ authorization: token })).toBe(true);
  expect(await mayWatch({}, ['Bearer', token])).toBe(true);
  expect(await mayWatch({ cookie, origin: `http://${server.endpoint}` })).toBe(true);
  expect(await mayWatch({ cookie: `a=b; token="${token}"` })).toBe(true);
  expect(await mayWatch({ cookie: `token="${token}` })).toBe(false);
  expect(await mayWatch({ cookie, origin: 'http://elsewhere.example' })).toBe(false);
});

it('a WebSocket that is refused for its token closes at once', async () => {
  const headers = { authorization: 'x.1' };
  const socket = new WebSocket(`ws://${server.endpoint}/v3/lease/keepalive`, { headers });
  onTestFinished(() => socket.terminate());
  await once(socket, 'open');
  // The stream is paused while the member checks that it has not missed a login.
  socket.send('{"ID":1}');
  expect(String((await once(socket, 'message'))[0])).toContain('invalid auth token');
  await expect.poll(() => socket.readyState, { timeout: 5_000 }).toBe(WebSocket.CLOSED);
});

it('a connection is still read after a stream has failed in the middle of its body', async () => {
  const asRoot = { authorization: token };
  const guest = { name: 'guest', password: 'secret' };
  await post('auth/user/add', guest, asRoot);
  await post('lease/grant', { ID: 2, TTL: 60 }, asRoot);
  await post('kv/put', { key: 'Yg==', lease: 2 }, asRoot);
  const login = (await (await post('auth/authenticate', guest)).json()) as { token: string };
  const { hostname, port } = new URL(`http://${server.endpoint}`);
  const socket = connect(Number(port), hostname);
  onTestFinished(() => void socket.destroy());
  let received = '';
  socket.on('data', (part) => {
    received += part;
  });
  const allowed = '{"ID":1}';
  // The first of these pauses the stream. The others are more than Node buffers before it stops reading.
  const denied = '{"ID":2}'.repeat(40_000);
  socket.write(`POST /v3/lease/keepalive HTTP/1.1\r\nHost: localhost\r\nAuthorization: ${login.token}\r\n`);
  socket.write(`Content-Length: ${allowed.length + denied.length}\r\n\r\n${allowed}`);
  await expect.poll(() => received, { timeout: 5_000 }).toContain('"result"');
  socket.write(denied);
  await expect.poll(() => received, { timeout: 5_000 }).toContain('permission denied');
  socket.end();
  await expect.poll(() => socket.closed, { timeout: 5_000 }).toBe(true);
});
