/**
 * Closes TLS connections that wait for a write although the caller has reset them.
 *
 * Node reports no error if the reset meets a message that TLS sends by itself, and no later write ends then.
 * `node:http` would wait for that write, and so keep the file descriptor for ever.
 */
import type { Socket } from 'node:net';
import { constants } from 'node:os';
import type { Env, Timer } from '../env.ts';

interface Internals {
  /** Only that of a TCP socket can tell its peer. */
  readonly _handle: { getpeername?(address: object): number } | null;
}

export class StuckWrites {
  readonly #env: Pick<Env, 'setTimer'>;
  readonly #intervalMs: number;
  readonly #sockets = new Set<Socket>();
  #timer: Timer | null = null;

  constructor(env: Pick<Env, 'setTimer'>, intervalMs: number) {
    this.#env = env;
    this.#intervalMs = intervalMs;
  }

  /** Checks an open socket until it closes. */
  watch(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on('close', () => this.#sockets.delete(socket));
    this.#timer ??= this.#env.setTimer(this.#intervalMs, () => this.#check());
  }

  close(): void {
    this.#timer?.cancel();
  }

  #check(): void {
    for (const socket of this.#sockets) if (socket.writableLength > 0 && isReset(socket)) socket.destroy();
    this.#timer = this.#sockets.size === 0 ? null : this.#env.setTimer(this.#intervalMs, () => this.#check());
  }
}

/** Asks the system, because `remoteAddress` keeps its first answer. */
function isReset(socket: Socket): boolean {
  return (socket as Socket & Internals)._handle?.getpeername?.({}) === -constants.errno.ENOTCONN;
}
