/** Answers a request without a route as etcd's router or its gateway would. */
import { Status } from '@quorate/grpc-server';
import type { FastifyInstance } from 'fastify';
import { cleanPath, redirectPage } from '../clean-path.ts';
import { PREFIX } from '../gateway/routes.ts';
import { ignoreBodies, sendText } from './replies.ts';

export async function notFound(
  app: FastifyInstance,
  { hasGateway }: { readonly hasGateway: boolean },
): Promise<void> {
  const has = (method: 'GET' | 'POST', url: string): boolean => app.hasRoute({ method, url });
  ignoreBodies(app);
  app.setNotFoundHandler(({ url, method }, reply) => {
    const path = url.replace(/\?.*$/s, '');
    const clean = path === PREFIX ? `${PREFIX}/` : cleanPath(path);
    if (clean !== path && (clean === `${PREFIX}/` || has('GET', clean) || has('POST', clean))) {
      const location = clean + url.slice(path.length);
      reply.code(307).header('Location', location);
      if (method !== 'GET' && method !== 'HEAD') reply.send();
      else reply.type('text/html; charset=utf-8').send(redirectPage(location));
    } else if (hasGateway && path.startsWith(`${PREFIX}/`)) {
      if (has('POST', path))
        reply.code(501).send({ code: Status.UNIMPLEMENTED, message: 'Method Not Allowed' });
      else reply.code(404).send({ code: Status.NOT_FOUND, message: 'Not Found' });
    } else if (has('GET', path)) sendText(reply.header('Allow', 'GET'), 405, 'Method Not Allowed\n');
    else sendText(reply, 404, '404 page not found\n');
  });
}
