/**
 * Bounds the unanswered requests of an HTTP/1.x connection, and ends them all when it closes.
 *
 * A half-close looks the same as a client that has gone, so it ends calls too, as in etcd. Probes are still
 * answered: they end by themselves, and some versions of `nc` half-close after the request.
 */
import { type Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Env } from '../env.ts';

const MAX_PIPELINED_REQUESTS = 2_048;
const PROBE_PATH = /^\/(health|livez|readyz|metrics)\b/;

/** The response that is being written to `socket`, if any. Node has no public way to ask. */
export function currentResponse(socket: Socket): ServerResponse | null {
  return (socket as Socket & { _httpMessage?: ServerResponse | null })._httpMessage ?? null;
}

export function limitPipelining(server: Server, env: Env): void {
  // Otherwise Node ends every socket at a half-close. With this, it does so after the last response.
  Object.assign(server, { httpAllowHalfOpen: true });
  // Arrays, because a long-lived Set makes a new table in the old generation every few requests.
  const bySocket = new WeakMap<Socket, ServerResponse[]>();

  function track(socket: Socket): ServerResponse[] {
    const open: ServerResponse[] = [];
    bySocket.set(socket, open);
    // Handlers release their resources on 'close', so every response has to get that event.
    const closeRemaining = (): void => {
      for (const response of [...open]) {
        response.req.destroy();
        response.emit('close');
      }
    };
    socket.once('close', () => env.afterPoll(closeRemaining));
    socket.once('end', () => {
      if (open.length === 0) return;
      if (open.every(({ req }) => PROBE_PATH.test(req.url ?? ''))) socket.allowHalfOpen = true;
      else socket.end();
    });
    return open;
  }

  server.on('request', ({ socket }, response) => {
    // The transport limits HTTP/2 streams. `httpVersion` cannot identify them, since the client chooses it.
    if (!(response instanceof ServerResponse)) return;
    const open = bySocket.get(socket) ?? track(socket);
    open.push(response);
    response.once('close', () => open.splice(open.indexOf(response), 1));
    if (open.length > MAX_PIPELINED_REQUESTS) socket.destroy();
  });
}
