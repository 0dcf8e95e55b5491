/**
 * Serves the requests of an HTTP/1.x connection in order, stops reading it while they wait, and ends them all
 * when it closes.
 *
 * A half-close looks the same as a client that has gone, so it ends calls too, as in etcd. Probes are still
 * answered: they end by themselves, and some versions of `nc` half-close after the request.
 */
import { type IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Env, Timer } from '../env.ts';
import { pauseReading } from '../unsafe/http-server.ts';

const MAX_PIPELINED_REQUESTS = 2_048;
/**
 * A connection may stay unread this much longer than a request's timeout. Only watches and locks need more.
 */
const UNREAD_GRACE_MS = 3_000;
/** The rest of an unwanted body is awaited until nothing has come in a period of this length. */
const BODY_SILENCE_MS = 2_000;
/** An unwanted body is awaited no longer than this, however slowly it keeps arriving. */
const DISCARD_TIMEOUT_MS = 30_000;
const PROBE_PATH = /^\/(health|livez|readyz|metrics)\b/;
/** A socket holds its pipeline under this key. In a `WeakMap`, closed ones would outlive every scavenge. */
const PIPELINE = Symbol('pipeline');
type PipelinedSocket = Socket & { [PIPELINE]?: UnansweredRequests };

/**
 * Calls `serve` when the earlier requests of the connection have been answered, or never if it ends first.
 * Node would run them side by side, so that a read could miss the write before it (RFC 9112, 9.3.2).
 */
export function serveInTurn(response: ServerResponse, env: Env, serve: () => void): void {
  if (response.socket !== null) {
    serve();
    return;
  }
  const { socket } = response.req;
  const resumeReading = pauseReading(response);
  response.once('socket', () =>
    env.afterPoll(() => {
      if (!socket.writable) return;
      resumeReading();
      serve();
    }),
  );
}

/**
 * Sends the rest of a response now, but over HTTP/1.x ends it only after the request. Closing a socket with
 * unread bytes resets it, and a proxy that is still sending then loses the answer.
 */
export function endAfterRequest(response: ServerResponse, body: string | Buffer): void {
  const pipeline = (response.req.socket as PipelinedSocket)[PIPELINE];
  if (pipeline === undefined) response.end(body);
  else {
    response.write(body);
    // Node ignores that write if the answer has no body, as that to a HEAD.
    response.flushHeaders();
    pipeline.discardBody(response);
  }
}

/**
 * The `ServerResponse` option of a server, which limits its HTTP/1.x connections. A listener for 'request'
 * would miss those that Node refuses by itself, for a missing Host or an unknown Expect.
 */
export function pipelinedResponses(env: Env, requestTimeoutMs: number): typeof ServerResponse {
  return class<Request extends IncomingMessage> extends ServerResponse<Request> {
    // Node passes more than its types declare.
    constructor(...parameters: [request: Request]) {
      super(...parameters);
      const socket: PipelinedSocket = this.req.socket;
      socket[PIPELINE] ??= new UnansweredRequests(socket, env, requestTimeoutMs + UNREAD_GRACE_MS);
      socket[PIPELINE].add(this);
    }
  };
}

/** The unanswered requests of one connection. */
class UnansweredRequests {
  readonly #socket: Socket;
  readonly #env: Env;
  readonly #maxUnreadMs: number;
  /**
   * This is an array, because a long-lived Set makes a new table in the old generation every few requests.
   */
  readonly #open: ServerResponse[] = [];
  #timer: Timer | null = null;

  constructor(socket: Socket, env: Env, maxUnreadMs: number) {
    this.#socket = socket;
    this.#env = env;
    this.#maxUnreadMs = maxUnreadMs;
    socket.once('close', () => env.afterPoll(() => this.#closeRemaining()));
    socket.once('end', () => {
      if (this.#open.length === 0) return;
      if (this.#open.every(({ req }) => PROBE_PATH.test(req.url ?? ''))) socket.allowHalfOpen = true;
      else socket.end();
    });
  }

  add(response: ServerResponse): void {
    this.#open.push(response);
    response.once('close', () => {
      this.#open.splice(this.#open.indexOf(response), 1);
      this.#restartTimer();
    });
    if (this.#open.length > MAX_PIPELINED_REQUESTS) this.#socket.destroy();
    else if (this.#timer === null) this.#restartTimer();
  }

  /** Ends `response` when its request has ended, stalls or takes too long. */
  discardBody(response: ServerResponse): void {
    const untilMs = this.#env.monotonicMs() + DISCARD_TIMEOUT_MS;
    let isArriving = false;
    const check = (): void => {
      if (isArriving && this.#env.monotonicMs() < untilMs) timer = this.#env.setTimer(BODY_SILENCE_MS, check);
      else response.end();
      isArriving = false;
    };
    let timer = this.#env.setTimer(BODY_SILENCE_MS, check);
    response.once('close', () => timer.cancel());
    response.req.on('data', () => {
      isArriving = true;
    });
    response.req.once('end', () => response.end()).resume();
  }

  #restartTimer(): void {
    this.#timer?.cancel();
    this.#timer =
      this.#open.length < 2 ? null : this.#env.setTimer(this.#maxUnreadMs, () => this.#closeIfUnread());
  }

  /** A socket that is not read does not tell that its client has gone, unless a write is pending. */
  #closeIfUnread(): void {
    const isRead = this.#open.length === 2 && this.#open[1]!.req.complete && !this.#socket.isPaused();
    if (isRead || this.#socket.writableLength > 0) this.#restartTimer();
    else this.#socket.destroy();
  }

  /** Handlers release their resources on 'close', so every response has to get that event. */
  #closeRemaining(): void {
    for (const response of [...this.#open]) {
      response.req.destroy();
      response.emit('close');
    }
  }
}
