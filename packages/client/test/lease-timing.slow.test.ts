/** Leases whose server answers late or not at all. */
import { EventEmitter, getMaxListeners, on, once } from 'node:events';
import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import { setImmediate as turn } from 'node:timers/promises';
import { LeaseGrantResponse, LeaseKeepAliveResponse, RangeResponse } from '@quorate/proto';
import { describe, expect, test, vi } from 'vitest';
import { connect, LeaseSession, openLeaseSession } from '../src/index.ts';
import { cleanups, frame, grpcServer, HEADERS, onRequest, useFakeServers } from './support/fake-servers.ts';

useFakeServers();

test("many calls may wait on a session's signal without Node's warning of a leak", async () => {
  await using client = connect(await grpcServer(() => {}));
  expect(getMaxListeners(new LeaseSession(client, 5n, {}).signal)).toBe(0);
});

describe('leases on slow and silent servers', () => {
  const LEASE = { ID: 5n, TTL: 3n };

  interface Request {
    readonly method: string;
    readonly headers: IncomingHttpHeaders;
    readonly stream: ServerHttp2Stream;
  }

  /** A client of servers that grant leases and answer reads. Other requests are left to the test. */
  async function start(servers = 1) {
    const requests = new EventEmitter();
    const queue = on(requests, 'request');
    const reached = new Set<unknown>();
    const serve = (stream: ServerHttp2Stream, path: string, headers: IncomingHttpHeaders): void => {
      const method = path.split('/').at(-1);
      reached.add(headers[':authority']);
      stream.respond(HEADERS, { waitForTrailers: true });
      stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }));
      if (method === 'LeaseGrant') stream.end(frame(LeaseGrantResponse.encode(LEASE)));
      else if (method === 'Range') stream.end(frame(RangeResponse.encode({})));
      else onRequest(stream, () => requests.emit('request', { method, headers, stream }));
    };
    const endpoints = await Promise.all(Array.from({ length: servers }, () => grpcServer(serve)));
    const client = connect({ endpoints });
    cleanups.push(() => client.close(), vi.useRealTimers);
    while (reached.size < servers) await client.kv.get('k');
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance', 'Date'] });
    return { client, reached, nextRequest: async (): Promise<Request> => (await queue.next()).value![0] };
  }

  const renew = ({ stream }: Request): boolean => stream.write(frame(LeaseKeepAliveResponse.encode(LEASE)));

  test('sem-212 the time to live counts from the request, not from a late answer', async () => {
    const { client, nextRequest } = await start();
    const keepAlive = client.lease.keepAlive(LEASE.ID);
    const request = await nextRequest();
    await vi.advanceTimersByTimeAsync(2000);
    renew(request);
    await keepAlive[Symbol.asyncIterator]().next();
    await vi.advanceTimersByTimeAsync(990);
    expect(keepAlive.ended).toBe(false);
    await vi.advanceTimersByTimeAsync(20);
    expect(keepAlive.ended).toBe(true);
  });

  test('a session that is never renewed ends with its grant', async () => {
    const { client } = await start();
    const session = await openLeaseSession(client, { ttlSec: 3 });
    await vi.advanceTimersByTimeAsync(3010);
    expect(session.loss?.code).toBe('DEADLINE_EXCEEDED');
  });

  test('a session on a given lease opens once it knows when the lease ends', async () => {
    const { client, nextRequest } = await start();
    const opened = vi.fn();
    const opening = openLeaseSession(client, { leaseId: LEASE.ID }).finally(opened);
    const request = await nextRequest();
    expect(opened).not.toHaveBeenCalled();
    renew(request);
    const session = await opening;
    await vi.advanceTimersByTimeAsync(3010);
    expect(session.loss?.code).toBe('DEADLINE_EXCEEDED');
  });

  test('a session whose grant took longer than its time to live is renewed before it opens', async () => {
    const { client, nextRequest } = await start();
    const opening = openLeaseSession(client, { ttlSec: 3 });
    vi.advanceTimersByTime(4000);
    void nextRequest().then(renew);
    const session = await opening;
    await vi.advanceTimersByTimeAsync(2990);
    expect(session.loss).toBeNull();
    await vi.advanceTimersByTimeAsync(20);
    expect(session.loss?.code).toBe('DEADLINE_EXCEEDED');
  });

  test('an unanswered renewal is repeated on another endpoint', async () => {
    const { client, nextRequest } = await start(2);
    await openLeaseSession(client, { ttlSec: 3 });
    const unanswered = await nextRequest();
    // After this call it is the silent endpoint's turn again.
    await client.kv.get('k');
    await vi.advanceTimersByTimeAsync(2000);
    const repeated = await nextRequest();
    expect(repeated.headers[':authority']).not.toBe(unanswered.headers[':authority']);
  });

  test('other calls, such as a login, then avoid the silent endpoint for a while', async () => {
    const { client, nextRequest, reached } = await start(2);
    const keepAlive = client.lease.keepAlive(LEASE.ID, { deadlineMs: performance.now() + 3000 });
    await nextRequest();
    await vi.advanceTimersByTimeAsync(2000);
    const moved = await nextRequest();
    keepAlive.stop();
    reached.clear();
    for (let count = 0; count < 2; count++) await client.kv.get('k');
    expect([...reached]).toEqual([moved.headers[':authority']]);
    await vi.advanceTimersByTimeAsync(10_000);
    for (let count = 0; count < 2; count++) await client.kv.get('k');
    expect(reached.size).toBe(2);
  });

  test('renewals return to the silent endpoint if the other one fails', async () => {
    const { client, nextRequest } = await start(2);
    client.lease.keepAlive(LEASE.ID, { deadlineMs: performance.now() + 8000 });
    const silent = (await nextRequest()).headers[':authority'];
    await vi.advanceTimersByTimeAsync(4100);
    let request = await nextRequest();
    for (let count = 0; count < 2 && request.headers[':authority'] !== silent; count++) {
      request.stream.end();
      await once(request.stream, 'close');
      await client.kv.get('k');
      await client.kv.get('k');
      await vi.advanceTimersByTimeAsync(600);
      request = await nextRequest();
    }
    expect(request.headers[':authority']).toBe(silent);
  });

  test('a stream that is behind but still answers is kept', async () => {
    const { client, nextRequest } = await start(2);
    const first = client.lease.keepAlive(LEASE.ID, { deadlineMs: performance.now() + 3000 });
    const request = await nextRequest();
    const second = client.lease.keepAlive(LEASE.ID, { deadlineMs: performance.now() + 1200 });
    await nextRequest();
    for (const keepAlive of [first, second]) {
      await vi.advanceTimersByTimeAsync(400);
      renew(request);
      await keepAlive[Symbol.asyncIterator]().next();
    }
    expect(request.stream.closed).toBe(false);
  });

  test('a stream that always answers late is kept', async () => {
    const { client, nextRequest } = await start(2);
    const renewals = client.lease.keepAlive(LEASE.ID)[Symbol.asyncIterator]();
    for (let i = 0; i < 3; i++) {
      const request = await nextRequest();
      await vi.advanceTimersByTimeAsync(1200);
      renew(request);
      await Promise.race([renewals.next(), once(request.stream, 'close')]);
      expect(request.stream.closed).toBe(false);
    }
  });

  test('a keep-alive can require a leader', async () => {
    const { client, nextRequest } = await start();
    client.lease.keepAlive(LEASE.ID);
    expect((await nextRequest()).headers.hasleader).toBeUndefined();
    client.lease.keepAlive(LEASE.ID, { requireLeader: true });
    expect((await nextRequest()).headers.hasleader).toBe('true');
  });

  test('closing a session whose renewals were stopped revokes its lease, but does not wait long', async () => {
    const { client, nextRequest } = await start();
    const aborter = new AbortController();
    const session = await openLeaseSession(client, { ttlSec: 3, signal: aborter.signal });
    await nextRequest();
    aborter.abort();
    await turn();
    const closing = session.close();
    expect(await Promise.race([nextRequest(), closing])).toMatchObject({ method: 'LeaseRevoke' });
    await vi.advanceTimersByTimeAsync(1010);
    await closing;
  });
});
