/** The checks that every request passes before its route sees it. */
import type { IncomingMessage } from 'node:http';
import { Status } from '@quorate/grpc-server';
import type { FastifyInstance, onRequestHookHandler } from 'fastify';
import type { Access } from '../../config/browser-access.ts';
import type { Env } from '../../env.ts';
import { serveInTurn } from '../pipelining.ts';
import { sendText } from './replies.ts';

declare module 'fastify' {
  interface FastifyRequest {
    /** Whether a foreign page could have sent this without a preflight. See `Access.isForgeable`. */
    readonly isForgeable: boolean;
  }
}

export interface Refusal {
  readonly status: number;
  readonly text: string;
}

/** Answers refused requests and preflights, and adds the headers of CORS to all others. */
export function guardClients(
  app: FastifyInstance,
  env: Env,
  access: Access,
  refusalOf: (request: IncomingMessage) => Refusal | null,
): void {
  app.decorateRequest('isForgeable', {
    getter() {
      return access.isForgeable(this.raw);
    },
  });
  app.addHook('onRequest', (request, reply, done) => {
    serveInTurn(reply.raw, env, () => {
      const refusal = refusalOf(request.raw);
      if (refusal !== null) return sendText(reply, refusal.status, refusal.text);
      // The headers go on Node's response, because the gateway writes to that directly.
      for (const [name, value] of access.responseHeaders(request.raw)) reply.raw.setHeader(name, value);
      if (request.method === 'OPTIONS') reply.send();
      else done();
    });
  });
}

/** Refuses web pages on the listeners that serve only health and metrics. */
export function guardProbes(app: FastifyInstance, access: Access): void {
  app.addHook('onRequest', (request, reply, done) => {
    const refusal = access.refusal(request.raw, true);
    if (refusal === null) done();
    else sendText(reply, refusal.status, refusal.text);
  });
}

/** An `onRequest` hook for the JSON routes that change data, which a foreign page's form must not reach. */
export const refuseForgeable: onRequestHookHandler = (request, reply, done) => {
  const message = 'requests of other origins must have the content type application/json';
  if (request.isForgeable) reply.code(415).send({ code: Status.INVALID_ARGUMENT, message });
  else done();
};
