/**
 * Moves a socket that has been read from to another thread. Node refuses that, lest the input be lost, so
 * this hides the socket's `bytesRead`. The caller sends the input along.
 *
 * Gain: Connection threads need this to work. Only a connection's first bytes tell whether it speaks gRPC,
 * and only later does it show that it is busy. A machine with two cores has no such threads.
 *
 * Fallback: If Node refuses, the main thread serves the connection.
 *
 * Test: `node-internals.test.ts` fails if Node refuses.
 */
import { Socket, type SocketConstructorOpts } from 'node:net';
import type { Transferable } from 'node:worker_threads';

interface Internals {
  /** `fd` is negative once the handle is closed. */
  readonly _handle: { readonly fd: number };
}

/**
 * @param post sends a message that holds the socket, with this transfer list
 * @returns null, or the connection if it is still in this thread
 */
export function moveSocket(socket: Socket, post: (list: Transferable[]) => void): Socket | null {
  const { _handle: handle } = socket as Socket & Internals;
  Object.defineProperty(socket, 'bytesRead', { value: 0, configurable: true });
  try {
    post([socket as unknown as Transferable]);
  } catch {
    Reflect.deleteProperty(socket, 'bytesRead');
    return socket;
  }
  // The transfer needs a second file descriptor. Without one, `socket` is spent and its handle open.
  return handle.fd < 0 ? null : new Socket({ handle } as unknown as SocketConstructorOpts);
}
