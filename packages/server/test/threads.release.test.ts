/** A whole server with connection threads. */

import { execFileSync } from 'node:child_process';
import { channel } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { readSync } from 'node:fs';
import { connect as connectHttp2 } from 'node:http2';
import { request as httpsRequest } from 'node:https';
import { Session } from 'node:inspector';
import { syncBuiltinESMExports } from 'node:module';
import { connect as connectTcp, type Socket } from 'node:net';
import os from 'node:os';
import { createInterface } from 'node:readline';
import { type Duplex, PassThrough, type Readable, type Writable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { BroadcastChannel, type Worker } from 'node:worker_threads';
import { connect } from '@quorate/client';
import { findProgram, startQuorate, type TestCertificate } from '@quorate/testing';
import { expect, onTestFinished, test, vi } from 'vitest';
import { createWebSocketStream, WebSocket } from 'ws';
import { MAX_UNANSWERED_BEATS, Pulse, STALLED_BEATS } from '../src/threads/pulse.ts';
import { SpareWorkers } from '../src/threads/spare-workers.ts';
import { CROWD } from '../src/threads/thread-load.ts';
import { ask, call, portOf } from './support/http-server.ts';
import {
  ca,
  dial,
  exchange,
  type Flags,
  HTTP,
  HTTPS,
  isServed,
  mutualTls,
  newPath,
  own,
  save,
  serve,
} from './tls/support.ts';

os.availableParallelism = () => 8;
syncBuiltinESMExports();

async function start(flags: Flags = {}) {
  const workers: Worker[] = [];
  const onWorker = (worker: Worker): void => {
    if (worker.threadName !== 'quorate-clients') return;
    workers.push(worker);
    pretendBusyShare(worker, 0);
  };
  process.on('worker', onWorker);
  onTestFinished(() => void process.off('worker', onWorker));
  const served = await serve({
    'listen-client-urls': HTTP,
    'listen-peer-urls': HTTP,
    'transport-threads': '1',
    ...flags,
  });
  const metrics = async () => (await ask(portOf(served.server.metricsAddresses[0]!), '/metrics')).body;
  return { ...served, workers, metrics, port: portOf(served.address) };
}

function clientOf(address: string, caller?: TestCertificate) {
  const tls = caller && {
    ca: Buffer.from(ca.cert),
    cert: Buffer.from(caller.cert),
    key: Buffer.from(caller.key),
  };
  const client = tls ? connect({ endpoints: `https://${address}`, tls }) : connect(`http://${address}`);
  onTestFinished(() => client.close());
  return client;
}

test('threads answer gets and are counted with the main thread; the port is taken; a stop ends them', async () => {
  const socketPath = newPath();
  const { server, address, port, metrics, workers } = await start({
    'transport-threads': '2',
    'listen-client-urls': `${HTTP},unix://${socketPath}`,
  });
  const { kv } = clientOf(address);
  expect(await kv.get('k')).toBeFalsy();
  for (const value of ['1', '2', 'large'.repeat(100_000)]) {
    await kv.put('k', value);
    expect((await call(port, 'maintenance/defragment', {})).status).toBe(200);
    expect((await kv.get('k'))?.text === value).toBe(true);
  }
  expect((await ask(0, { socketPath, path: '/v3/kv/range', body: '{"key":"YQ=="}' })).status).toBe(200);
  expect((await metrics()).split('\n')).toEqual(
    expect.arrayContaining([
      'quorate_transport_cached_gets_total 3',
      'etcd_mvcc_range_total 5',
      'etcd_server_request_duration_seconds_count{success="true",type="Range"} 5',
      'etcd_server_request_duration_seconds_count{success="true",type="Put"} 3',
    ]),
  );
  // A first start would fail before it has threads to end.
  const used = { 'data-dir': newPath() };
  await (await start({ ...used, 'transport-threads': '0' })).server.stop();
  await expect(start({ ...used, 'listen-client-urls': `http://${address}` })).rejects.toThrow('EADDRINUSE');

  const propose = server.member.propose.bind(server.member);
  vi.spyOn(server.member, 'propose').mockImplementationOnce((...request) => {
    void server.stop();
    setTimeout(() => propose(...request), 50);
  });
  await kv.put('k', 'under way during the stop');
  expect(await server.stopped).toBeNull();
  expect(workers.map(({ threadId }) => threadId)).toEqual([-1, -1, -1]);
});

test('certificates name their users, guard cached keys, and are reloaded and revoked', async () => {
  const [root, guest] = [ca.issue('root'), ca.issue('guest')];
  const [crl, certFile, keyFile] = [save(ca.revocationList([])), save(own.cert), save(own.key)];
  const { server, port, metrics } = await start({
    ...mutualTls(certFile, keyFile),
    'listen-client-urls': `${HTTP},${HTTPS}`,
    'client-cert-auth': 'true',
    'client-crl-file': crl,
  });
  const secure = server.addresses[1]!;
  const [asRoot, asGuest] = [clientOf(secure, root), clientOf(secure, guest)];
  await asRoot.kv.put('k', 'secret');
  expect((await asGuest.kv.get('k'))?.text).toBe('secret');
  await call(port, 'auth/user/add', { name: 'root', options: { no_password: true } });
  await call(port, 'auth/user/grant', { user: 'root', role: 'root' });
  expect((await call(port, 'auth/enable', {})).status).toBe(200);
  await expect(asGuest.kv.get('k')).rejects.toThrow('permission denied');
  expect((await asRoot.kv.get('k'))?.text).toBe('secret');
  expect(await exchange(dial(secure, root), 'POST /v3/kv/range HTTP/1.0\r\n\r\n')).toContain('CommonName');

  expect(await isServed(dial(secure, null))).toBe(false);
  const doomed = dial(secure, guest);
  expect(await isServed(doomed)).toBe(true);
  const renewed = ca.issue('renewed');
  save(renewed.cert, certFile);
  save(renewed.key, keyFile);
  save(ca.revocationList([guest]), crl);
  await new Promise((resolve) => doomed.on('close', resolve));
  expect(await isServed(dial(secure, guest))).toBe(false);
  expect(await metrics()).toContain('quorate_tls_refused_total{reason="revoked",scope="client"}');
  const showsRenewed = async () => {
    const socket = dial(secure, root);
    await once(socket, 'secureConnect');
    return socket.getPeerCertificate().subject.CN === 'renewed';
  };
  await vi.waitUntil(showsRenewed, { timeout: 60_000 });
});

test('sem-034 gets are confirmed again as soon as the only member has company', async () => {
  const { server, address, port } = await start();
  const { member } = server;
  // Dates the permits ahead, so that only a revocation ends them.
  const nowMs = member.env.monotonicMs.bind(member.env);
  const clock = vi.spyOn(member.env, 'monotonicMs');
  const { kv } = clientOf(address);
  await kv.put('k', 'v');
  const confirmRead = member.confirmRead.bind(member);
  const confirmations = vi.spyOn(member, 'confirmRead').mockImplementationOnce((deadlineMs, done) =>
    confirmRead(deadlineMs, (error) => {
      clock.mockImplementation(() => nowMs() + 600_000);
      done(error);
      clock.mockRestore();
    }),
  );
  const confirmationsOfFiveGets = async () => {
    const before = confirmations.mock.calls.length;
    for (let count = 0; count < 5; count++) expect((await kv.get('k'))?.text).toBe('v');
    return confirmations.mock.calls.length - before;
  };
  expect(await confirmationsOfFiveGets()).toBe(1);
  const added = await call(port, 'cluster/member/add', { peerURLs: ['http://127.0.0.1:1'], isLearner: true });
  expect(added.status).toBe(200);
  expect(await confirmationsOfFiveGets()).toBe(5);
});

test('a stop waits for the bytes of an HTTP answer that a thread still holds', async () => {
  const { server, address } = await start({
    'listen-client-urls': HTTPS,
    'cert-file': save(own.cert),
    'key-file': save(own.key),
  });
  const responses = channel('http.server.response.finish');
  const { promise: answered, resolve } = Promise.withResolvers<unknown>();
  responses.subscribe(resolve);
  onTestFinished(() => void responses.unsubscribe(resolve));
  const socket = dial(address, null).pause();
  socket.write('GET /version HTTP/1.1\r\nHost: a\r\n\r\n');
  const { socket: tunnel } = (await answered) as { socket: Duplex };
  // Passes the tunnel's window, since how much the kernel takes is not known.
  const tail = Buffer.alloc(16 * 1024 * 1024);
  tunnel._writev!([{ chunk: tail, encoding: 'binary' }], () => {});
  void server.stop();
  await server.member.stopped;
  expect((await buffer(socket)).length).toBeGreaterThan(tail.length);
});

/** A server whose HTTP passes through the tunnel from its one thread, and a put that does not. */
async function startWithTunnel() {
  const { server, port, metrics } = await start({
    'listen-client-urls': `${HTTP},${HTTPS}`,
    'cert-file': save(own.cert),
    'key-file': save(own.key),
  });
  const gauges = async () => {
    const text = await metrics();
    const gauge = (name: string) => Number(new RegExp(`^${name}\\S* (\\d+)$`, 'm').exec(text)?.[1]);
    return {
      tunnels: gauge('quorate_transport_thread_connections'),
      watches: gauge('etcd_debugging_mvcc_watcher_total'),
    };
  };
  const put = (value: string) => call(port, 'kv/put', { key: 'aw==', value });
  return { secure: server.addresses[1]!, gauges, put };
}

interface GatewayStream {
  send(text: string): void;
  readonly answers: Readable;
  close(): void;
}

function linesOf(request: Writable, response: Promise<Readable>, close: () => void): GatewayStream {
  const answers = new PassThrough({ objectMode: true });
  void response.then((input) => {
    createInterface({ input })
      .on('line', (line) => answers.write(line))
      .on('error', () => {});
  });
  return { send: (text) => void request.write(text), answers, close };
}

const WATCH_STREAMS: Record<string, (address: string) => Promise<GatewayStream>> = {
  async 'a WebSocket'(address) {
    const socket = new WebSocket(`wss://${address}/v3/watch`, { ca: ca.cert });
    await once(socket, 'open');
    const answers = createWebSocketStream(socket, { readableObjectMode: true });
    return { send: (text) => socket.send(text), answers, close: () => socket.terminate() };
  },
  async 'HTTP/1.1'(address) {
    const request = httpsRequest(`https://${address}/v3/watch`, {
      method: 'POST',
      ca: ca.cert,
      agent: false,
    });
    const response = once(request, 'response').then(([incoming]) => incoming);
    return linesOf(request, response, () => request.destroy());
  },
  async 'HTTP/2'(address) {
    const session = connectHttp2(`https://${address}`, { ca: ca.cert });
    const stream = session.request({ ':method': 'POST', ':path': '/v3/watch' });
    return linesOf(stream, Promise.resolve(stream), () => session.destroy());
  },
};

test.each(Object.entries(WATCH_STREAMS))(
  'a watch over %s and TLS passes through a thread',
  async (_, open) => {
    const { secure, gauges, put } = await startWithTunnel();
    const { send, answers, close } = await open(secure);
    const iterator = answers[Symbol.asyncIterator]();
    const next = async () => JSON.parse((await iterator.next()).value).result;
    send('{"create_request":{"key":"aw=="}}');
    expect(await next()).toMatchObject({ created: true });
    // This request and the events are each larger than the tunnel's window.
    const large = 'A'.repeat(1_000_000);
    send(JSON.stringify({ create_request: { key: large } }));
    expect(await next()).toMatchObject({ created: true, watch_id: '1' });
    for (const value of [`BBBB${large}`, `CCCC${large}`]) {
      await put(value);
      expect((await next()).events[0].kv.value === value).toBe(true);
    }
    expect(await gauges()).toEqual({ tunnels: 1, watches: 2 });
    close();
    await expect.poll(gauges).toEqual({ tunnels: 0, watches: 0 });
  },
);

test('a thread that dies ends the member', async () => {
  const { server, workers } = await start();
  await workers[0]!.terminate();
  expect((await server.stopped)?.message).toContain('a connection thread failed');
});

/** Call it before `start`. The pulse then beats only when the test says so. */
function takeOverPulse() {
  const beat = Pulse.prototype.start;
  const starts = vi.spyOn(Pulse.prototype, 'start').mockImplementation(() => {});
  const followers = vi.spyOn(Pulse.prototype, 'addFollower');
  onTestFinished(() => void vi.restoreAllMocks());
  return {
    beat(count: number): void {
      const noTimers = { setTimer: () => ({ cancel() {} }) };
      for (let index = 0; index < count; index++) beat.call(starts.mock.contexts[0], noTimers);
    },
    isAnswered: () => followers.mock.results[0]!.value.unanswered[0] === 0,
  };
}

/** Sends a thread into an endless loop. Resolves once it is in there. */
async function hang({ threadId }: Worker): Promise<void> {
  const session = new Session();
  session.connect();
  onTestFinished(() => session.disconnect());
  const { promise: looping, resolve } = Promise.withResolvers<unknown>();
  const signal = new BroadcastChannel('hang');
  signal.onmessage = resolve;
  const expression = `new BroadcastChannel('hang').postMessage(0); for (;;);`;
  const message = JSON.stringify({ id: 1, method: 'Runtime.evaluate', params: { expression } });
  session.on('NodeWorker.attachedToWorker', ({ params: { sessionId, workerInfo } }) => {
    if (workerInfo.title.startsWith(`[worker ${threadId}]`))
      session.post('NodeWorker.sendMessageToWorker', { sessionId, message });
  });
  session.post('NodeWorker.enable', { waitForDebuggerOnStart: false });
  await looping;
  signal.close();
}

test('a thread that hangs ends the member, even if it cannot be terminated', async () => {
  const pulse = takeOverPulse();
  const { server, workers, lines } = await start();
  const worker = workers[0]!;
  for (let round = 0; round < 2; round++) {
    pulse.beat(MAX_UNANSWERED_BEATS);
    await expect.poll(pulse.isAnswered).toBe(true);
  }
  expect(server.member.ended).toBe(false);

  await hang(worker);
  const terminate = vi.spyOn(worker, 'terminate').mockReturnValue(new Promise(() => {}));
  onTestFinished(async () => {
    terminate.mockRestore();
    await worker.terminate();
  });
  pulse.beat(MAX_UNANSWERED_BEATS + 1);
  expect(server.member.ended).toBe(true);
  expect(terminate).toHaveBeenCalled();
  const error = await server.stopped;
  expect(error?.message).toBe('a connection thread failed: it hangs');
  expect(lines).toContainEqual(expect.objectContaining({ fields: expect.objectContaining({ error }) }));
});

test('long before that, the member is live but not ready, and new connections avoid the thread', async () => {
  const pulse = takeOverPulse();
  const { address, port, workers, lines } = await start();
  const worker = workers[0]!;
  const paths = ['/readyz', '/health', '/livez', '/health?serializable=true'];
  const probe = () => Promise.all(paths.map(async (path) => (await ask(port, path)).status));
  await hang(worker);
  onTestFinished(async () => void (await worker.terminate()));
  expect(await probe()).toEqual([200, 200, 200, 200]);

  pulse.beat(STALLED_BEATS);
  expect(await probe()).toEqual([503, 503, 200, 200]);
  expect((await ask(port, '/readyz')).body).toContain('a connection thread does not respond');
  expect(JSON.stringify(lines)).toContain('a connection thread does not respond');
  expect(await clientOf(address).kv.get('k')).toBeFalsy();
});

test('a thread that hangs while it starts on demand leaves the connections to the main thread', async () => {
  const pulse = takeOverPulse();
  const { server, port, workers } = await start({ 'transport-threads': '-1' });
  await openConnections(port, 1);
  // It never learns what to serve.
  const { take } = SpareWorkers.prototype;
  vi.spyOn(SpareWorkers.prototype, 'take').mockImplementation(function (this: SpareWorkers) {
    return Object.assign(take.call(this), { postMessage() {} });
  });
  const waiting = openConnections(port, 1);
  await vi.waitUntil(() => workers.length === 1, { timeout: 60_000 });
  pulse.beat(MAX_UNANSWERED_BEATS + 1);
  await waiting;
  expect(server.member.ended).toBe(false);
});

/** Sends an empty SETTINGS frame, and tells whether anything has arrived after blocking for a second. */
function isAnsweredWhileBlocked(socket: Socket): boolean {
  socket.write(Uint8Array.of(0, 0, 0, 4, 0, 0, 0, 0, 0));
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_000);
  try {
    return readSync((socket as Socket & { _handle: { fd: number } })._handle.fd, Buffer.alloc(1024)) > 0;
  } catch (error) {
    expect(error).toMatchObject({ code: 'EAGAIN' });
    return false;
  }
}

test('a thread falls silent while the main thread hangs, so that clients leave; then it goes on', async () => {
  const { port } = await start();
  const socket = connectTcp(port, '127.0.0.1');
  onTestFinished(() => void socket.destroy());
  socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
  await once(socket, 'data');
  let answers = 0;
  while (answers < 20 && isAnsweredWhileBlocked(socket)) answers++;
  expect(answers).toBeLessThan(20);
  await once(socket, 'data');
});

test('by default the first connection starts no thread, and the others are spread over two', async () => {
  const { port, workers, metrics } = await start({ 'transport-threads': '-1' });
  const counts: number[] = [];
  for (let index = 0; index < 5; index++) {
    const socket = connectTcp(port, '127.0.0.1');
    onTestFinished(() => void socket.destroy());
    expect(await isServed(socket)).toBe(true);
    counts.push(workers.length);
  }
  expect(counts).toEqual([0, 1, 2, 2, 2]);
  expect((await metrics()).match(/^quorate_transport_thread_connections.* 2$/gm)).toHaveLength(2);
});

test('plain HTTP/1 and probes of the port neither start a thread, nor take the place of the first client', async () => {
  const { port, workers } = await start({ 'transport-threads': '-1' });
  for (let index = 0; index < 3; index++) {
    const socket = connectTcp(port, '127.0.0.1');
    onTestFinished(() => void socket.destroy());
    socket.write('GET /version HTTP/1.1\r\nHost: a\r\n\r\n');
    expect(String(await once(socket, 'data'))).toContain('200 OK');
    await once(connectTcp(port, '127.0.0.1').end().resume(), 'close');
  }
  await openConnections(port, 1);
  expect(workers).toHaveLength(0);
});

test('a thread gets all that its connection had sent while the thread started', async () => {
  const { port, workers } = await start({ 'transport-threads': '-1' });
  await openConnections(port, 1);
  const value = Buffer.alloc(300_000, 'v').toString('base64');
  const body = JSON.stringify({ key: 'aw==', value });
  const socket = connectTcp(port, '127.0.0.1');
  // HTTP/2 begins with the same letter.
  socket.write('P');
  await vi.waitUntil(() => workers.length === 1, { interval: 1 });
  const rest = `OST /v3/kv/put HTTP/1.0\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
  expect(await exchange(socket, rest)).toContain('200 OK');
  expect((await call(port, 'kv/range', { key: 'aw==' })).json).toMatchObject({ kvs: [{ value }] });
});

test('a connection that Node refuses to move is served by the main thread', async () => {
  const { port, workers, metrics } = await start();
  const refusal = vi.spyOn(workers[0]!, 'postMessage').mockImplementation(() => {
    throw new Error('not transferable');
  });
  await openConnections(port, 1);
  expect(refusal).toHaveBeenCalled();
  refusal.mockRestore();
  expect(await metrics()).toContain('quorate_transport_thread_connections{thread="0"} 0');
});

test('a silent connection goes to a thread after a while, and a stop closes one that has not', async () => {
  const { server, port, workers } = await start({ 'transport-threads': '-1' });
  await openConnections(port, 1);
  const slow = connectTcp(port, '127.0.0.1');
  await vi.waitUntil(() => workers.length === 1, { timeout: 60_000 });
  expect(await exchange(slow, 'GET /version HTTP/1.0\r\n\r\n')).toContain('200 OK');

  const accepted = channel('net.server.socket');
  const { promise, resolve } = Promise.withResolvers<unknown>();
  accepted.subscribe(resolve);
  onTestFinished(() => void accepted.unsubscribe(resolve));
  connectTcp(port, '127.0.0.1').resume();
  const { socket } = (await promise) as { socket: Socket };
  await server.stop();
  expect(socket.destroyed).toBe(true);
});

test('a restart loads its threads during recovery, and ends those that no client has needed', async () => {
  const flags = { 'transport-threads': '-1', 'data-dir': newPath() };
  await (await start(flags)).server.stop();
  const { port, workers } = await start(flags);
  expect(workers).toHaveLength(2);
  const ends = workers.map((worker) => once(worker, 'exit'));
  const sockets = [connectTcp(port, '127.0.0.1'), connectTcp(port, '127.0.0.1')];
  for (const socket of sockets) {
    onTestFinished(() => void socket.destroy());
    expect(await isServed(socket)).toBe(true);
  }
  await ends[1];
  expect(workers.map(({ threadId }) => threadId > 0)).toEqual([true, false]);

  const late = connectTcp(port, '127.0.0.1');
  onTestFinished(() => void late.destroy());
  expect(await isServed(late)).toBe(true);
  expect(workers).toHaveLength(3);
});

async function openConnections(port: number, count: number): Promise<void> {
  for (let index = 0; index < count; index++) {
    const socket = connectTcp(port, '127.0.0.1');
    onTestFinished(() => void socket.destroy());
    expect(await isServed(socket)).toBe(true);
  }
}

/** A starved machine would make any thread look busy. */
function pretendBusyShare(worker: Worker, share: number): void {
  let seconds = 0;
  vi.spyOn(worker.performance, 'eventLoopUtilization').mockImplementation(() => {
    const ms = 1_000 * ++seconds;
    return { active: share * ms, idle: (1 - share) * ms, utilization: share };
  });
}

test.each([
  { shares: [0.9, 0.1], quietConnections: 2 * CROWD - 2 },
  { shares: [0.9, 0.9], quietConnections: 0 },
])('a third thread starts when both others are crowded or busy: %j', async ({ shares, quietConnections }) => {
  const { port, workers } = await start({ 'transport-threads': '-1' });
  await openConnections(port, 3);
  for (const [index, worker] of workers.entries()) pretendBusyShare(worker, shares[index]!);
  await openConnections(port, quietConnections);
  expect(workers).toHaveLength(2);
  await openConnections(port, 1);
  expect(workers).toHaveLength(3);
});

test('neither a stop nor a failed start leaves a spare thread behind', async () => {
  const flags = { 'transport-threads': '-1', 'data-dir': newPath() };
  await (await start(flags)).server.stop();
  const { server, workers } = await start(flags);
  await expect(start(flags)).rejects.toThrow('another process uses');
  expect(workers.map(({ threadId }) => threadId > 0)).toEqual([true, true, false, false]);
  await server.stop();
  expect(workers.map(({ threadId }) => threadId)).toEqual([-1, -1, -1, -1]);
});

test('a thread that starts on demand knows what was revoked before', async () => {
  const [good, revoked] = [ca.issue('good'), ca.issue('revoked')];
  const crl = save(ca.revocationList([]));
  const { address, workers } = await start({
    ...mutualTls(save(own.cert), save(own.key)),
    'listen-client-urls': HTTPS,
    'client-crl-file': crl,
    'transport-threads': '-1',
  });
  const doomed = dial(address, revoked);
  expect(await isServed(doomed)).toBe(true);
  save(ca.revocationList([revoked]), crl);
  await new Promise((resolve) => doomed.on('close', resolve));
  expect(workers).toHaveLength(0);
  for (let round = 0; round < 3; round++) {
    expect(await isServed(dial(address, good))).toBe(true);
    expect(await isServed(dial(address, revoked))).toBe(false);
    expect(await isServed(dial(address, null))).toBe(false);
  }
  expect(workers).toHaveLength(2);
});

test('a thread that fails to start on demand leaves the connections to the main thread', async () => {
  const { port, lines } = await start({ 'transport-threads': '-1' });
  const kill = (worker: Worker) => void (worker.threadName === 'quorate-clients' && worker.terminate());
  process.on('worker', kill);
  onTestFinished(() => void process.off('worker', kill));
  for (let index = 0; index < 3; index++) {
    const socket = connectTcp(port, '127.0.0.1').on('error', () => {});
    onTestFinished(() => void socket.destroy());
    expect(await isServed(socket)).toBe(true);
  }
  expect(lines.map(({ message }) => message)).toContain('cannot start another connection thread');
});

test.skipIf(findProgram('prlimit') === null)(
  'case-69 without file descriptors, a connection is served or closed, never left hanging',
  async () => {
    const server = await startQuorate({ flags: ['--transport-threads=1'] });
    onTestFinished(() => server.stop());
    const port = portOf(server.endpoint);
    // This loads everything that needs descriptors of its own.
    await call(port, 'maintenance/defragment', {});
    execFileSync('prlimit', ['--pid', String(server.pid), '--nofile=100:100']);
    const outcomes = new Set<boolean>();
    for (let index = 0; index < 100; index++) {
      const socket = connectTcp(port, '127.0.0.1').on('error', () => {});
      onTestFinished(() => void socket.destroy());
      outcomes.add(await isServed(socket));
    }
    expect([...outcomes]).toEqual([true, false]);
    await vi.waitUntil(() => server.output().includes('no file descriptors left'), { timeout: 60_000 });
  },
);
