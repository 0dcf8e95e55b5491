/** The ways in which a token reaches the built program over HTTP. */
import { once } from 'node:events';
import { type ServerProcess, startQuorate } from '@quorate/testing';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';

let server: ServerProcess;
let token: string;
const post = (path: string, body: object, headers = {}) =>
  fetch(`http://${server.endpoint}/v3/${path}`, { method: 'POST', headers, body: JSON.stringify(body) });

beforeAll(async () => {
  server = await startQuorate({ flags: ['--bcrypt-cost=4'] });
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
