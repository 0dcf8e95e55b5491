/**
 * Slows down grpc-go's bandwidth probes.
 *
 * To size its receive window, that client sends a PING with the first data that follows the acknowledgement
 * of its previous one. On a fast network that is a PING for nearly every response, which doubles the system
 * calls at both ends. A probe that follows closely on another is therefore acknowledged a little later. No
 * call waits for that, and the client sizes its window as for a longer link. Other PINGs are answered at
 * once.
 *
 * The client enlarges its window only at a new record of bandwidth. A late acknowledgement shows it an
 * average, which may never beat an earlier burst. So probes do not wait while responses are held up behind a
 * window that has failed to grow.
 */

import type { TransportEnv } from '../options.ts';
import { DEFAULT_WINDOW_BYTES } from './flow-control.ts';

/** The fixed payload by which grpc-go recognises its probe. */
export const BANDWIDTH_PROBE = Buffer.from([2, 4, 16, 16, 9, 14, 7, 7]);
export const PROBE_INTERVAL_MS = 20;

interface ProbedConnection {
  acknowledgeProbe(): void;
}

interface ProbeHost {
  readonly probes: ProbePacer;
  monotonicMs(): number;
}

/** Decides how long each probe of one connection waits. */
export class ConnectionProbes implements ProbedConnection {
  /** The client's window for a new stream. */
  windowBytes = DEFAULT_WINDOW_BYTES;
  readonly #host: ProbeHost;
  readonly #sendAcknowledgement: () => void;
  #acknowledgedMs = Number.NEGATIVE_INFINITY;
  /** Output since then. */
  #sentBytes = 0;
  /** The most that any probe has covered. A client that follows its probes has twice this window. */
  #mostSentBytes = 0;

  constructor(host: ProbeHost, sendAcknowledgement: () => void) {
    this.#host = host;
    this.#sendAcknowledgement = sendAcknowledgement;
  }

  /** @param isBacklogged whether responses wait to be sent */
  received(nowMs: number, isBacklogged: boolean): void {
    const isWindowStuck = isBacklogged && this.windowBytes < this.#mostSentBytes;
    if (isWindowStuck || nowMs - this.#acknowledgedMs >= PROBE_INTERVAL_MS) this.acknowledgeProbe();
    else this.#host.probes.delay(this);
  }

  sent(bytes: number): void {
    this.#sentBytes += bytes;
  }

  acknowledgeProbe(): void {
    this.#acknowledgedMs = this.#host.monotonicMs();
    this.#mostSentBytes = Math.max(this.#mostSentBytes, this.#sentBytes);
    this.#sentBytes = 0;
    this.#sendAcknowledgement();
  }
}

/** Shared by all connections of a server, so that they need no timers of their own. */
export class ProbePacer {
  readonly #env: Pick<TransportEnv, 'setTimer'>;
  #waiting = new Set<ProbedConnection>();

  constructor(env: Pick<TransportEnv, 'setTimer'>) {
    this.#env = env;
  }

  /** Has the probe acknowledged within `PROBE_INTERVAL_MS`, or at once if another is already waiting. */
  delay(connection: ProbedConnection): void {
    if (this.#waiting.size === 0) this.#env.setTimer(PROBE_INTERVAL_MS, () => this.#release());
    if (this.#waiting.has(connection)) connection.acknowledgeProbe();
    else this.#waiting.add(connection);
  }

  #release(): void {
    const due = this.#waiting;
    this.#waiting = new Set();
    for (const connection of due) connection.acknowledgeProbe();
  }
}
