/**
 * Routes `/v3/` to the JSON gateway.
 *
 * This is the hot path of HTTP. Fastify finds the route, and the gateway then takes Node's request and
 * response, because it reads and writes them in parts, under the member's limits on memory.
 */
import type { FastifyInstance } from 'fastify';
import type { Gateway } from '../gateway/gateway.ts';
import { refuseForgeable } from './access.ts';

export async function gatewayRoutes(
  app: FastifyInstance,
  { gateway }: { readonly gateway: Gateway },
): Promise<void> {
  app.addHook('onRequest', refuseForgeable);
  for (const { path, verbs, method } of gateway.routes) {
    app.route({
      method: [...verbs],
      url: path,
      // A hook runs before Fastify checks the content type, which etcd ignores.
      onRequest: (request, reply, _done) => gateway.handle(method, request.raw, reply.hijack().raw),
      handler: () => {},
    });
  }
}
