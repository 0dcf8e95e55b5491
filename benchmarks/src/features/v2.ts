/** Compares the v2 API with that of etcd 3.4, over connections that stay open. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { findProgram, processUsage, type ServerProcess, startOldEtcd, startQuorate } from '@quorate/testing';
import { median } from '../figures.ts';
import { type Course, forEachIndex, ratio, sizesOf, table } from './support.ts';

export const V2_CASE = 'v2: gets, puts and listings';

const USUAL_KEYS = 1_000;
const CLIENTS = 32;
const TURN_MS = 700;
const FORM = `value=${'v'.repeat(64)}`;

const get = (path: string): string => `GET /v2/keys/${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`;
const put = (key: number): string =>
  `PUT /v2/keys/dir/key-${key} HTTP/1.1\r\nHost: localhost\r\n` +
  `Content-Type: application/x-www-form-urlencoded\r\nContent-Length: ${FORM.length}\r\n\r\n${FORM}`;

type Requests = (key: number) => string;

const LOADS: Record<string, { readonly clients: number; readonly request: Requests }> = {
  get: { clients: CLIENTS, request: (key) => get(`dir/key-${key}`) },
  put: { clients: CLIENTS, request: put },
  listing: { clients: 2, request: () => get('dir') },
  'recursive listing': { clients: 2, request: () => get('?recursive=true') },
};

export async function compareV2(course: Course): Promise<string> {
  const rows = [];
  for (const keys of sizesOf(USUAL_KEYS, course)) {
    await using stack = new AsyncDisposableStack();
    const servers: ServerProcess[] = [];
    for (const start of findProgram('etcd') === null ? [startQuorate] : [startQuorate, startOldEtcd])
      servers.push(stack.adopt(await start({ flags: ['--enable-v2'] }), (server) => server.stop()));
    for (const server of servers) await load(server, CLIENTS, (sent) => (sent < keys ? put(sent) : null));
    for (const [name, { clients, request }] of Object.entries(LOADS)) {
      const turns = servers.map((): Figures[] => []);
      for (let repeat = 0; repeat <= course.repeats; repeat++) {
        for (const [at, server] of servers.entries()) {
          const endMs = performance.now() + Math.max(100, TURN_MS * course.scale);
          const next = (sent: number) => (performance.now() < endMs ? request(sent % keys) : null);
          turns[at]!.push(await load(server, clients, next));
        }
      }
      // The first turn warms the code up.
      const of = (at: number, figure: keyof Figures): number =>
        turns[at] === undefined ? Number.NaN : median(turns[at].slice(1).map((turn) => turn[figure]));
      const [ours, theirs] = [of(0, 'perSec'), of(1, 'perSec')];
      rows.push([name, keys, ours, theirs, ratio(ours / theirs), of(0, 'cpuMicros'), of(1, 'cpuMicros')]);
    }
  }
  const head = ['keys', 'Quorate, a second', 'etcd 3.4', 'speed', 'Quorate, µs of CPU', 'etcd 3.4'];
  return table([V2_CASE, ...head], rows);
}

interface Figures {
  readonly perSec: number;
  readonly cpuMicros: number;
}

/** @param next gives the next request, or null at the end */
async function load(
  server: ServerProcess,
  clients: number,
  next: (sent: number) => string | null,
): Promise<Figures> {
  const { cpuSec } = processUsage(server.pid);
  const startMs = performance.now();
  let sent = 0;
  await forEachIndex(clients, clients, async () => {
    const socket = connect({ host: '127.0.0.1', port: Number(server.endpoint.split(':')[1]), noDelay: true });
    await once(socket, 'connect');
    await converse(socket, () => {
      const request = next(sent);
      if (request !== null) sent++;
      return request;
    }).finally(() => socket.destroy());
  });
  const cpuMicros = (1e6 * (processUsage(server.pid).cpuSec - cpuSec)) / sent;
  return { perSec: (1_000 * sent) / (performance.now() - startMs), cpuMicros };
}

/** Node's own client would cost more than either server, so this one only looks for the end of a response. */
function converse(socket: Socket, next: () => string | null): Promise<void> {
  return new Promise((resolve, reject) => {
    let tail = '';
    const ask = (): void => {
      const request = next();
      tail = '';
      if (request === null) resolve();
      else socket.write(request);
    };
    socket.on('error', reject).on('end', () => reject(new Error('the server closed the connection')));
    let isChunked = false;
    socket.on('data', (bytes: Buffer) => {
      if (tail === '') {
        const head = bytes.toString('latin1', 0, 512);
        if (!head.startsWith('HTTP/1.1 20')) reject(new Error(head));
        isChunked = /transfer-encoding: chunked/i.test(head);
      }
      tail = (tail + bytes.toString('latin1', Math.max(0, bytes.length - 8))).slice(-8);
      if (tail.endsWith(isChunked ? '\r\n0\r\n\r\n' : '}\n')) ask();
    });
    ask();
  });
}
