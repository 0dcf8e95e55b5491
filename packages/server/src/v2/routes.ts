/** Mounts the v2 API on the HTTP server. */
import type { FastifyInstance } from 'fastify';
import type { FeatureRoutes } from '../http/feature.ts';
import type { V2Api } from './api.ts';

/** The path may have any number of slashes in front, which the API answers with a redirect. */
const V2_PATH = /^\/+v2\//;

/**
 * The API has rules of its own for paths, methods and forms, so it takes its requests before Fastify's
 * router can refuse them.
 */
export function v2Routes(api: V2Api): FeatureRoutes {
  async function plugin(app: FastifyInstance): Promise<void> {
    app.addHook('onRequest', (request, reply, done) => {
      if (V2_PATH.test(request.url)) api.handle(request.raw, reply.hijack().raw, request.isForgeable);
      else done();
    });
  }
  return {
    // With this mark, Fastify applies the hook to the whole server instead of a scope of the plugin's own.
    plugin: Object.assign(plugin, { [Symbol.for('skip-override')]: true }),
    maxBodyBytes: api.maxBodyBytes,
    close: () => api.close(),
  };
}
