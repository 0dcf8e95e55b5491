/** Serves `/metrics`. */
import type { FastifyInstance } from 'fastify';
import { prefersGzip } from '../metrics/gzip.ts';
import type { MetricsRegistry } from '../metrics/registry.ts';
import { ignoreBodies, sendText } from './replies.ts';

export async function metricsRoutes(
  app: FastifyInstance,
  { registry }: { readonly registry: MetricsRegistry },
): Promise<void> {
  ignoreBodies(app);
  app.setErrorHandler((error: Error, _request, reply) => sendText(reply, 500, `${error.message}\n`));
  // Prometheus's handler for Go accepts any method too.
  app.all('/metrics', async (request, reply) => {
    const isGzip = prefersGzip(request.headers['accept-encoding']);
    const body = await registry.scrape(isGzip ? 'gzip' : 'text');
    reply.type(registry.contentType).headers(isGzip ? { 'Content-Encoding': 'gzip' } : {});
    return body;
  });
}
