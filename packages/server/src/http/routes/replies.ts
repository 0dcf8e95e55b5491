/** What all routes share, so that they answer as etcd's do. */
import type { IncomingMessage, OutgoingHttpHeader, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import type { FastifyInstance, FastifyReply } from 'fastify';
import { hasUnreadBody, send } from '../gateway/gateway.ts';

type HeaderList = OutgoingHttpHeaders | OutgoingHttpHeader[];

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

/** Fastify writes the names of headers in lower case, but simple clients look for Go's `Content-Length`. */
export function withCapitalizedHeaders(Base: typeof ServerResponse): typeof ServerResponse {
  return class<Request extends IncomingMessage> extends Base<Request> {
    override writeHead(code: number, reason?: string | HeaderList, given?: HeaderList): this {
      if (typeof reason === 'string') return super.writeHead(code, reason, given);
      if (reason === undefined || Array.isArray(reason)) return super.writeHead(code, reason);
      const headers: OutgoingHttpHeaders = {};
      for (const name in reason) headers[capitalized(name)] = reason[name];
      return super.writeHead(code, headers);
    }
  };
}

function capitalized(name: string): string {
  return name.replaceAll(/\b[a-z]/g, (letter) => letter.toUpperCase());
}
