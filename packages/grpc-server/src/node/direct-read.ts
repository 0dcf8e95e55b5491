/**
 * Delivers a plain socket's chunks without going through Node's readable stream.
 *
 * The stream adds an event and a `nextTick` to every chunk, which is about a tenth of the CPU time of a
 * single get. A socket passes what it reads to its own `push` method, so overriding
 * that intercepts the chunks. The end of the stream, TLS and other duplex streams still use ordinary events.
 */
import { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';

/** Calls `onChunk` with everything that `socket` reads from now on. Nothing may pause the socket. */
export function readDirectly(socket: Socket, onChunk: (chunk: Buffer) => void): void {
  // The listener also starts the flow of data.
  socket.on('data', onChunk);
  if (!(socket instanceof Socket) || socket instanceof TLSSocket) return;
  const push = socket.push.bind(socket);
  socket.push = (chunk: Buffer | null): boolean => {
    // Preserve the order if the stream has buffered data.
    if (chunk === null || socket.readableLength > 0) return push(chunk);
    onChunk(chunk);
    return true;
  };
}
