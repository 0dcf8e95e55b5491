/**
 * `--console read-only`. A browser names the page's origin in every call to the gateway, and a page cannot
 * prevent that. So each call with an origin that `--cors` does not name counts as the console's.
 */
import { type CallContext, type Handler, type HandlerTable, Status } from '@quorate/grpc-server';
import type { FastifyPluginAsync } from 'fastify';
import { parseOrigin } from '../config/browser-access.ts';
import { holds, methodPolicies } from '../services/auth/policy.ts';

const REFUSAL = 'the console is read-only: this member runs with --console read-only';

function pageTest(corsOrigins: readonly string[]): (origin: unknown) => boolean {
  const named = new Set<unknown>(corsOrigins.map(parseOrigin));
  return (origin) => origin !== undefined && !named.has(origin);
}

/** Adds the same guard for v2, which does not go through the gateway. Its GET and HEAD only read. */
export function withReadOnlyV2(
  routes: FastifyPluginAsync,
  corsOrigins: readonly string[],
): FastifyPluginAsync {
  const isPage = pageTest(corsOrigins);
  const plugin: FastifyPluginAsync = async (app) => {
    app.addHook('onRequest', ({ url, method, headers }, reply, done) => {
      const changes = /^\/+v2\//.test(url) && method !== 'GET' && method !== 'HEAD';
      if (changes && isPage(headers.origin)) reply.code(403).send({ message: REFUSAL });
      else done();
    });
    await app.register(routes);
  };
  // With this mark, Fastify applies the hook to the whole server instead of a scope of the plugin's own.
  return Object.assign(plugin, { [Symbol.for('skip-override')]: true });
}

export function readOnlyForPages(
  handlers: HandlerTable,
  corsOrigins: readonly string[],
  maxTxnOps: number,
): HandlerTable {
  const policies = methodPolicies(maxTxnOps);
  const isPageOrigin = pageTest(corsOrigins);
  const isPage = ({ metadata }: CallContext): boolean => isPageOrigin(metadata.get('grpcgateway-origin'));
  const guarded = (path: string, handler: Handler): Handler => {
    const onlyReads = policies.get(path)?.onlyReads;
    if (onlyReads === true) return handler;
    if (handler.kind === 'unary')
      return {
        kind: 'unary',
        handle(request, call) {
          if (isPage(call) && !holds(onlyReads, request)) call.fail(Status.PERMISSION_DENIED, REFUSAL);
          else handler.handle(request, call);
        },
      };
    return {
      kind: 'stream',
      open(call) {
        if (!isPage(call)) return handler.open(call);
        call.end(Status.PERMISSION_DENIED, REFUSAL);
        return { onMessage() {}, onHalfClose() {} };
      },
    };
  };
  return new Map(Array.from(handlers, ([path, handler]) => [path, guarded(path, handler)]));
}
