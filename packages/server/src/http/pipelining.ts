/**
 * Serves the requests of an HTTP/1.x connection in order, bounds those that wait, and ends them all when it
 * closes.
 *
 * A half-close looks the same as a client that has gone, so it ends calls too, as in etcd. Probes are still
 * answered: they end by themselves, and some versions of `nc` half-close after the request.
 */
import { type IncomingMessage, type Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Env } from '../env.ts';

const MAX_PIPELINED_REQUESTS = 2_048;
const MAX_PIPELINED_BYTES = 16 * 1024 * 1024;
const PROBE_PATH = /^\/(health|livez|readyz|metrics)\b/;

interface Pipeline {
  /** An array, because a long-lived Set makes a new table in the old generation every few requests. */
  readonly open: ServerResponse[];
  /** Of the requests that arrived behind another. */
  bytes: number;
}

/** The response that is being written to `socket`, if any. Node has no public way to ask. */
export function currentResponse(socket: Socket): ServerResponse | null {
  return (socket as Socket & { _httpMessage?: ServerResponse | null })._httpMessage ?? null;
}

/**
 * Calls `serve` when the earlier requests of the connection have been answered, or never if it ends first.
 * Node would run them side by side, so that a read could miss the write before it (RFC 9112, 9.3.2).
 */
export function serveInTurn(response: ServerResponse, env: Env, serve: () => void): void {
  if (response.socket !== null) serve();
  else response.once('socket', (socket: Socket) => env.afterPoll(() => socket.writable && serve()));
}

export function limitPipelining(server: Server, env: Env): void {
  // Otherwise Node ends every socket at a half-close. With this, it does so after the last response.
  Object.assign(server, { httpAllowHalfOpen: true });
  const bySocket = new WeakMap<Socket, Pipeline>();

  function track(socket: Socket): Pipeline {
    const pipeline: Pipeline = { open: [], bytes: 0 };
    const { open } = pipeline;
    bySocket.set(socket, pipeline);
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
    return pipeline;
  }

  server.on('request', (request, response) => {
    // The transport limits HTTP/2 streams. `httpVersion` cannot identify them, since the client chooses it.
    if (!(response instanceof ServerResponse)) return;
    const { socket } = request;
    const pipeline = bySocket.get(socket) ?? track(socket);
    const { open } = pipeline;
    const bytes = open.length === 0 ? 0 : bufferedBytes(request);
    open.push(response);
    pipeline.bytes += bytes;
    response.once('close', () => {
      open.splice(open.indexOf(response), 1);
      pipeline.bytes -= bytes;
    });
    if (open.length > MAX_PIPELINED_REQUESTS || pipeline.bytes > MAX_PIPELINED_BYTES) socket.destroy();
  });
}

/** About what a request holds while it waits. Node stops reading a body at the stream's high-water mark. */
function bufferedBytes({ url = '', rawHeaders, headers, readableHighWaterMark }: IncomingMessage): number {
  const declared = 'transfer-encoding' in headers ? Infinity : Number(headers['content-length'] ?? 0);
  const head = rawHeaders.reduce((sum, text) => sum + text.length, url.length);
  return head + Math.min(declared, readableHighWaterMark);
}
