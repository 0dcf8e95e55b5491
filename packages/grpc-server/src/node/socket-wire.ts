/** A `net` or `tls` socket as a connection sees it. Node's stream quirks stay here. */
import type { Socket } from 'node:net';
import type { Wire } from '../http2/wire.ts';
import { isPlain } from './peer.ts';

export class SocketWire implements Wire {
  readonly #socket: Socket;
  /** Only a plain socket passes writes straight to the kernel. TLS and wrappers may hold on to the chunks. */
  readonly #isPlain: boolean;

  constructor(socket: Socket) {
    this.#socket = socket;
    this.#isPlain = isPlain(socket);
  }

  write(chunks: Buffer[]): boolean {
    const socket = this.#socket;
    if (socket.destroyed || socket.writableEnded) return true;
    if (chunks.length === 1) return socket.write(chunks[0]!);
    // Corked writes leave in one writev.
    socket.cork();
    let takesMore = true;
    for (const chunk of chunks) takesMore = socket.write(chunk);
    socket.uncork();
    return takesMore;
  }

  /** Usually true right after `write`, since Node only buffers what the system call did not accept. */
  get isEmpty(): boolean {
    return this.#isPlain && this.#socket.writableLength === 0;
  }

  end(): void {
    if (!this.#socket.writableEnded) this.#socket.end();
  }

  destroy(): void {
    this.#socket.destroy();
  }
}
