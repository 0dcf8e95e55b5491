/**
 * Closes connections that are stuck on messages which TLS sends by itself. Node does not report those.
 *
 * Gain: This is needed for correctness. A client could otherwise make a member keep descriptors or fill its
 * memory.
 *
 * Fallback: There is none. If the handle changes, such connections stay open.
 *
 * Test: `node-internals.test.ts` fails if the handle no longer has these members.
 */
import type { Socket } from 'node:net';
import { constants } from 'node:os';
import type { Env, Timer } from '../env.ts';

/** The most bytes that TLS may queue by itself. The tickets and alerts of a connection take far less. */
const MAX_OWN_BYTES = 256 * 1024;
/** `writableLength` counts a string in characters of up to three bytes, and each record adds a little. */
const MAX_BYTES_PER_UNIT = 4;

interface Internals {
  readonly _handle: {
    /** Encrypted bytes that have not left yet. */
    readonly writeQueueSize: number;
    /** Only a handle over TCP has this. */
    getpeername?(address: object): number;
  } | null;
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
    for (const socket of this.#sockets) if (waitsInVain(socket) || isPilingUp(socket)) socket.destroy();
    this.#timer = this.#sockets.size === 0 ? null : this.#env.setTimer(this.#intervalMs, () => this.#check());
  }
}

/**
 * If such a message meets a reset, no later write ends. `node:http` would wait for that, and so keep the file
 * descriptor for ever. The system is asked, because `remoteAddress` keeps its first answer.
 */
function waitsInVain(socket: Socket): boolean {
  if (socket.writableLength === 0) return false;
  return (socket as Socket & Internals)._handle?.getpeername?.({}) === -constants.errno.ENOTCONN;
}

/**
 * No backpressure applies to the messages of TLS, so they could fill the memory while a caller does not read.
 */
function isPilingUp(socket: Socket): boolean {
  const queuedBytes = (socket as Socket & Internals)._handle?.writeQueueSize ?? 0;
  return queuedBytes > MAX_OWN_BYTES + MAX_BYTES_PER_UNIT * socket.writableLength;
}
