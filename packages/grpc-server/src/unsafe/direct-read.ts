/**
 * Reads sockets into one buffer that all of a thread's connections share.
 *
 * Node's readable stream allocates memory outside the heap for every read, and adds an event and a
 * `nextTick`. Its `onread` option avoids all that, but only a socket's creator can give it, and `net.Server`
 * does not. So this sets the same fields afterwards. A TLS socket puts what it has decrypted into the buffer.
 *
 * Gain: Without this and `direct-write.ts`, a range of 100 keys takes 12 % more CPU time, a get 5 %, and the
 * get of a lone client 15 %.
 *
 * Fallback: Where the fields are missing, ordinary events deliver the chunks.
 *
 * Test: `direct-read.test.ts` fails if the chunks come by events.
 */
import type { Socket } from 'node:net';
import type { ReadPacer } from '../read-pacer.ts';

/** libuv reads up to 32 times in a row while the buffer comes back full, so a larger one lengthens stalls. */
const READ_BYTES = 64 * 1024;

interface Internals extends Record<symbol, unknown> {
  readonly _handle?: { useUserBuffer?(buffer: Uint8Array): void } | null;
}

let memory: ArrayBuffer | undefined;

/**
 * Calls `onChunk` with everything that `socket` reads from now on. Nothing may pause the socket.
 * @param onChunk its bytes are valid until it returns
 */
export function readDirectly(socket: Socket, pacer: ReadPacer, onChunk: (chunk: Buffer) => void): void {
  // The listener also starts the flow of data.
  socket.on('data', onChunk);
  const internals = socket as unknown as Internals;
  const handle = internals._handle;
  const [bufferField, callbackField] = ['kBuffer', 'kBufferCb'].map((name) => unsetField(internals, name));
  if (!bufferField || !callbackField || handle?.useUserBuffer === undefined) return;
  memory ??= new ArrayBuffer(READ_BYTES);
  const shared = memory;
  const buffer = new Uint8Array(shared);
  internals[bufferField] = buffer;
  internals[callbackField] = (length: number): boolean => {
    const chunk = Buffer.from(shared, 0, length);
    // Preserve the order if the stream has buffered data. The pacer holds what is pushed without its leave.
    if (socket.readableLength > 0 || !pacer.admits(length)) return socket.push(Buffer.from(chunk));
    onChunk(chunk);
    return true;
  };
  handle.useUserBuffer(buffer);
}

function unsetField(object: Internals, name: string): symbol | undefined {
  return Object.getOwnPropertySymbols(object).find((key) => key.description === name && object[key] === null);
}
