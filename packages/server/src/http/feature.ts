/**
 * An optional part of the server. Each is one folder, whose `start.ts` returns this. What a feature does on
 * its own, such as timers and listeners, ends with the member.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { MetricsSource } from '../runtime/metrics-source.ts';

export interface Feature {
  readonly routes?: FeatureRoutes;
  readonly metrics?: MetricsSource;
  /** Finishes its work in a graceful stop, after the clients have left and while the member still runs. */
  stop?(): Promise<void>;
}

/** Serves the HTTP requests under a feature's paths. */
export interface FeatureRoutes {
  readonly maxBodyBytes: number;
  handle(request: IncomingMessage, response: ServerResponse, isForgeable: boolean): void;
  /** Ends the requests that would never end by themselves. */
  close(): void;
}
