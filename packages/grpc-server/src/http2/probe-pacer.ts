/**
 * Slows down grpc-go's bandwidth probes.
 *
 * To size its receive window, that client sends a PING with the first data that follows the acknowledgement
 * of its previous one. On a fast network that is a PING for nearly every response, which doubles the system
 * calls at both ends. A probe that follows closely on another is therefore acknowledged a little later. No
 * call waits for that, and the client sizes its window as for a longer link. Other PINGs are answered at
 * once.
 */
import type { TransportEnv } from '../options.ts';

/** The fixed payload by which grpc-go recognises its probe. */
export const BANDWIDTH_PROBE = Buffer.from([2, 4, 16, 16, 9, 14, 7, 7]);
export const PROBE_INTERVAL_MS = 20;

interface ProbedConnection {
  acknowledgeProbe(): void;
}

/** One timer for all connections of a server. */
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
