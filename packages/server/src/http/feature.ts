/**
 * An optional part of the server. Each is one folder, whose `start.ts` returns this. What a feature does on
 * its own, such as timers and listeners, ends with the member.
 */
import type { FastifyPluginAsync } from 'fastify';
import type { MetricsSource } from '../telemetry/metrics-source.ts';

export interface Feature {
  readonly routes?: FeatureRoutes;
  readonly metrics?: MetricsSource;
  /** Finishes its work in a graceful stop, after the clients have left and while the member still runs. */
  stop?(): Promise<void>;
}

/** The HTTP side of a feature. It is served to clients, behind the checks of Host and Origin. */
export interface FeatureRoutes {
  /**
   * The server registers this when it loads Fastify, which is usually at the first HTTP request.
   * @internal
   */
  readonly plugin: FastifyPluginAsync;
  /** The size of the largest request body that the routes take. The default is no body. */
  readonly maxBodyBytes?: number;
  /** Ends the requests that would never end by themselves. */
  close?(): void;
}
