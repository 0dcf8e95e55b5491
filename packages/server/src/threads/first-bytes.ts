/** Waits for what a new connection sends first, which tells the pool its protocol. */
import type { Socket } from 'node:net';
import { SlotList } from '@quorate/grpc-server/relay';
import type { Env } from '../env.ts';

/** The transport that then gets the connection knows how long a silent one may stay. */
const MAX_SILENCE_MS = 1_000;

export const NO_BYTES = new Uint8Array();

/**
 * Gives a socket that is now served the bytes that were read from it before. They are pushed and not put
 * back, so that they count against the transport's input budget.
 */
export function replayInput(socket: Socket, input: Uint8Array): void {
  if (input.length > 0 && !socket.destroyed) socket.push(input);
}

export class FirstBytes {
  readonly #env: Pick<Env, 'setTimer'>;
  readonly #waiting = new SlotList<Socket>();

  constructor(env: Pick<Env, 'setTimer'>) {
    this.#env = env;
  }

  /**
   * @param done gets no bytes after a silence, and is not called if the socket closes first. The socket is
   *   flowing, so `done` must pause it or give it a reader.
   */
  read(socket: Socket, done: (bytes: Uint8Array) => void): void {
    const forget = this.#waiting.add(socket);
    const timer = this.#env.setTimer(MAX_SILENCE_MS, () => finish(NO_BYTES));
    function stopWaiting(): void {
      timer.cancel();
      forget();
      socket.off('data', finish).off('close', stopWaiting);
    }
    function finish(bytes: Uint8Array): void {
      stopWaiting();
      if (!socket.destroyed) done(bytes);
    }
    // An error is always followed by 'close'.
    socket.on('error', () => {});
    socket.on('data', finish).on('close', stopWaiting).resume();
  }

  /** Closes the connections that have sent nothing yet. */
  close(): void {
    for (const socket of this.#waiting.values()) socket.destroy();
  }
}
