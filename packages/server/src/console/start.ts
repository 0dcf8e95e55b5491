/**
 * The web console. It is only files: the page calls the JSON gateway as its user. They are loaded when a
 * browser first asks for one.
 */
import type { HandlerTable } from '@quorate/grpc-server';
import type { FastifyPluginAsync } from 'fastify';
import { parseOrigin } from '../config/browser-access.ts';
import type { ServerConfig } from '../config/config.ts';
import type { Env } from '../env.ts';
import type { Feature } from '../http/feature.ts';
import { ignoreBodies, sendText } from '../http/routes/replies.ts';
import type { ServedMember } from '../member/views.ts';
import { readOnlyForPages } from './read-only.ts';

const PATH = '/console';

export interface ConsoleFeature extends Feature {
  /** Whether another member serves its console there. That page asks every member for its status. */
  isMemberOrigin(origin: string): boolean;
  /** The handlers as the gateway may call them. */
  restrict(handlers: HandlerTable): HandlerTable;
}

/** Null with `--console off`, or without the gateway. */
export function startConsole(
  member: ServedMember,
  config: ServerConfig,
  build: string | undefined,
): ConsoleFeature | null {
  if (config.console === 'off' || !config.enableGateway) return null;
  const isReadOnly = config.console === 'read-only';
  const otherOrigins = (): string[] =>
    member
      .members()
      .flatMap(({ id, clientUrls }) => (id === member.memberId ? [] : clientUrls))
      .flatMap((url) => parseOrigin(url) ?? []);

  const plugin: FastifyPluginAsync = async (app) => {
    ignoreBodies(app);
    for (const url of [PATH, `${PATH}/*`]) {
      app.get(url, { exposeHeadRoute: true }, async (request, reply) => {
        const { servePage } = await import('@quorate/console');
        const site = {
          servedBy: 'member',
          isReadOnly,
          memberId: member.memberId.toString(16),
          ...(build && { build }),
        } as const;
        servePage(request.raw, reply.hijack().raw, request.url.slice(PATH.length), site, otherOrigins());
      });
    }
    app.all('/', async ({ headers }, reply) =>
      // Programs get what etcd answers.
      headers.accept?.startsWith('text/html')
        ? reply.redirect(`.${PATH}/`, 307)
        : sendText(reply, 404, '404 page not found\n'),
    );
  };
  return {
    routes: { plugin },
    isMemberOrigin: (origin) => otherOrigins().includes(origin),
    restrict: (handlers) =>
      isReadOnly ? readOnlyForPages(handlers, config.corsOrigins, member.limits.maxTxnOps) : handlers,
  };
}

/** Logs where a browser on this machine finds the console, unless HTTP is served only on Unix sockets. */
export function announceConsole(
  { log }: Env,
  { listenClientHttpUrls, listenClientUrls }: ServerConfig,
  bound: Readonly<Record<'addresses' | 'httpAddresses', readonly string[]>>,
): void {
  const [urls, addresses] =
    listenClientHttpUrls.length > 0
      ? [listenClientHttpUrls, bound.httpAddresses]
      : [listenClientUrls, bound.addresses];
  const at = urls.findIndex(({ text }) => text.startsWith('http'));
  const address = addresses[at]?.replace(/^(0\.0\.0\.0|\[::\]):/, 'localhost:');
  if (address === undefined) return;
  log.log('info', 'serving the console', { url: `${urls[at]!.text.split(':')[0]}://${address}${PATH}/` });
}
