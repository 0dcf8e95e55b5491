/** What all routes share, so that they answer as etcd's do. */
import type { OutgoingHttpHeaders } from 'node:http';
import type { FastifyInstance, FastifyReply } from 'fastify';
import { hasUnreadBody, send } from '../gateway/gateway.ts';

export const TEXT = 'text/plain; charset=utf-8';

/** Replies with the headers of Go's `http.Error`. */
export function sendText(reply: FastifyReply, code: number, text: string): void {
  reply.code(code).type(TEXT).header('X-Content-Type-Options', 'nosniff').send(text);
}

/** Lets the routes of this scope take a body of any type, which they leave unread. */
export function ignoreBodies(scope: FastifyInstance): void {
  scope.addContentTypeParser(['application/json', 'text/plain', '*'], (_request, _body, done) => done(null));
}

export function addReplyHook(app: FastifyInstance): void {
  app.addHook('onSend', (request, reply, payload = '', done) => {
    // etcd names no charset, and some clients compare the whole value.
    if (reply.getHeader('Content-Type') === 'application/json; charset=utf-8')
      reply.header('Content-Type', 'application/json');
    // Fastify would end the response at once, and a client that is still sending would lose it.
    if (hasUnreadBody(request.raw) && (typeof payload === 'string' || Buffer.isBuffer(payload)))
      send(reply.hijack().raw, reply.statusCode, reply.getHeaders() as OutgoingHttpHeaders, payload);
    else done();
  });
}
