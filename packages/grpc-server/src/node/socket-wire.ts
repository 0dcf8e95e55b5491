/** A `net` or `tls` socket as a connection sees it. Node's stream quirks stay here. */
import { Socket } from 'node:net';
import type { Wire } from '../http2/wire.ts';
import { descriptorOf, writeDirectly } from '../unsafe/direct-write.ts';

export class SocketWire implements Wire {
  readonly #socket: Socket;
  #descriptor: number | undefined;

  constructor(socket: Socket) {
    this.#socket = socket;
  }

  write(chunks: Uint8Array[], onWritten: () => void): boolean {
    const socket = this.#socket;
    if (socket.destroyed || socket.writableEnded) return true;
    if (socket.writableLength > 0 || socket.connecting) return this.#queue(chunks, onWritten);
    this.#descriptor ??= descriptorOf(socket);
    const rest = this.#descriptor < 0 ? chunks : writeDirectly(this.#descriptor, chunks);
    if (rest.length > 0) return this.#queue(rest, onWritten);
    onWritten();
    return true;
  }

  #queue(chunks: Uint8Array[], onWritten: () => void): boolean {
    const socket = this.#socket;
    const done = (error?: Error | null): void => {
      // Another kind of duplex stream may hold on to what it reports as written.
      if (!error && !socket.destroyed && socket instanceof Socket) onWritten();
    };
    const last = chunks.length - 1;
    if (last === 0) return socket.write(chunks[0]!, done);
    // Corked writes leave in one writev.
    socket.cork();
    for (let at = 0; at < last; at++) socket.write(chunks[at]!);
    const takesMore = socket.write(chunks[last]!, done);
    socket.uncork();
    return takesMore;
  }

  end(): void {
    if (!this.#socket.writableEnded) this.#socket.end();
  }

  destroy(): void {
    this.#socket.destroy();
  }
}
