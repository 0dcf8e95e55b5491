/**
 * A member's HTTP routes, on Fastify. The `client` app serves the gateway, versions, health and metrics
 * behind Host and CORS checks. The `metrics` app (`--listen-metrics-urls`) serves only health and metrics.
 *
 * An app does not listen itself: `@quorate/grpc-server` hands it the connections that are not gRPC.
 */

import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import { commonNameOf } from '@quorate/grpc-server';
import { etcdApi } from '@quorate/proto';
import { type FastifyInstance, type FastifyReply, type FastifyRequest, fastify } from 'fastify';
import { yieldToEventLoop } from '../env.ts';
import type { ServedMember } from '../member/views.ts';
import { Access, type AccessRules } from '../runtime/browser-access.ts';
import type { MetricsSource } from '../runtime/metrics-source.ts';
import { cleanPath, normalizeUrl, redirectPage } from './clean-path.ts';
import { onClientError } from './client-error.ts';
import type { FeatureRoutes } from './feature.ts';
import { isRefusedUnread } from './gateway/body.ts';
import { Gateway, type GatewayOptions, send } from './gateway/gateway.ts';
import { ResponseMemoryLimiter } from './gateway/memory-limiter.ts';
import { PREFIX } from './gateway/routes.ts';
import { WebSocketStreams } from './gateway/web-socket.ts';
import { Health, type HealthCheck } from './health.ts';
import { prefersGzip } from './metrics/gzip.ts';
import { fdLimit, memoryFigures } from './metrics/process.ts';
import { MetricsRegistry } from './metrics/registry.ts';
import { currentResponse, pipelinedResponses, serveInTurn } from './pipelining.ts';
import type { RecipeApi } from './recipes/api.ts';

export interface HttpAppOptions {
  readonly surface: 'client' | 'metrics';
  readonly member: ServedMember;
  /** Null if this app serves no gateway. */
  readonly gateway: GatewayOptions | null;
  /** Null without --enable-v2. */
  readonly v2: FeatureRoutes | null;
  readonly access: AccessRules;
  readonly metrics: readonly MetricsSource[];
  /** See `Health`. */
  readonly hasStalledThread: () => boolean;
  /** Receives each result of `/health` and of the checks behind `/livez` and `/readyz`. */
  readonly onHealthCheck: (type: 'health' | 'livez' | 'readyz', name: string, isHealthy: boolean) => void;
}

export interface HttpApp {
  /** Takes connections; see `nodeHttpHandOver`. */
  readonly server: Server;
  /** Waits up to `graceMs` for open requests and WebSockets, then closes all connections. */
  close(graceMs: number): Promise<void>;
}

/** With any number of slashes in front, which the v2 API answers with a redirect. */
const V2_PATH = /^\/+v2\//;

const TEXT = { 'Content-Type': 'text/plain; charset=utf-8' };
/** The headers of Go's `http.Error`. */
const ERROR_TEXT = { ...TEXT, 'X-Content-Type-Options': 'nosniff' };
const JSON_TYPE = { 'Content-Type': 'application/json' };
const COMMON_NAME_REFUSAL =
  'CommonName of client sending a request against gateway will be ignored and not used as expected\n';
const HTML = { 'Content-Type': 'text/html; charset=utf-8' };

/** Time allowed for the request headers to arrive. */
const HEAD_TIMEOUT_MS = 60_000;
/** Idle time before TCP keep-alive probes start. */
const KEEP_ALIVE_MS = 30_000;

const RECIPE_PATH = /^\/(services|sessions|keys|barriers|queues|counters)([/?]|$)/;

export async function createHttpApp(options: HttpAppOptions): Promise<HttpApp> {
  const { env, limits } = options.member;
  const app = fastify({
    logger: false,
    exposeHeadRoutes: false,
    routerOptions: { caseSensitive: true, maxParamLength: 256 },
    return503OnClosing: false,
    rewriteUrl: ({ url = '' }) => normalizeUrl(url),
    clientErrorHandler: onClientError,
    frameworkErrors: (_error, _request, reply) => {
      reply.hijack();
      send(reply.raw, 400, TEXT, '400 Bad Request');
    },
    http: {
      headersTimeout: HEAD_TIMEOUT_MS,
      requestTimeout: 0,
      maxHeaderSize: 64 * 1024,
      ServerResponse: pipelinedResponses(env, limits.requestTimeoutMs),
      // Other offers, such as h2c, are ignored, and their requests served as they are.
      shouldUpgradeCallback: claimUpgrade,
    },
  });
  // The gateway reads bodies itself, under its own limits.
  app.removeAllContentTypeParsers();
  app.addContentTypeParser('*', (_request, _payload, done) => done(null));

  // Each of these steps takes 10 to 20 ms.
  await yieldToEventLoop(env);
  const routes = new HttpRoutes(app, options);
  routes.addRoutes();
  await yieldToEventLoop(env);
  await app.ready();
  const { server } = app;
  // Otherwise Node ends every socket at a half-close. With this, it does so after the last response.
  Object.assign(server, { httpAllowHalfOpen: true });
  // etcd closes no idle connection, and a client cannot safely repeat a POST that meets a closed one.
  server.keepAliveTimeout = 0;
  // A stream may be idle for days, so only TCP keep-alive detects a dead client.
  server.on('connection', (socket) => socket.setKeepAlive(true, KEEP_ALIVE_MS));
  server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    // Node no longer listens for its errors.
    socket.on('error', () => {});
    // Node gives up the socket even if an earlier, pipelined request is still being answered on it.
    if (currentResponse(request.socket) === null) routes.upgrade(request, socket, head);
    else socket.destroy();
  });
  server.on('checkContinue', (request: IncomingMessage, response: ServerResponse) => {
    // Even a body that will be discarded is invited: Java 17's client hangs on an error in place of that.
    if (!isRefusedUnread(request, routes.maxBodyBytes(request))) response.writeContinue();
    server.emit('request', request, response);
  });
  let openCount = 0;
  let onIdle: () => void = () => {};
  const countUntilClosed = (answer: ServerResponse | Duplex): void => {
    openCount++;
    answer.once('close', () => {
      if (--openCount === 0) onIdle();
    });
  };
  server.on('request', (_request: IncomingMessage, response: ServerResponse) => countUntilClosed(response));
  // A WebSocket needs the grace too, for its last message and the closing handshake.
  server.on('upgrade', (_request: IncomingMessage, socket: Duplex) => countUntilClosed(socket));
  return {
    server,
    async close(graceMs) {
      if (openCount > 0 && graceMs > 0) {
        routes.drain();
        await new Promise<void>((resolve) => {
          const timer = options.member.env.setTimer(graceMs, resolve);
          onIdle = () => {
            timer.cancel();
            resolve();
          };
        });
      }
      routes.close();
      server.closeAllConnections();
      await app.close();
    },
  };
}

class HttpRoutes {
  readonly #app: FastifyInstance;
  readonly #options: HttpAppOptions;
  readonly #access: Access;
  readonly #health: Health;
  readonly #gateway: Gateway | null;
  readonly #webSockets: WebSocketStreams | null;
  readonly #recipeLimiter: ResponseMemoryLimiter;
  /** Paths that accept only GET. */
  readonly #getPaths = new Set<string>();

  constructor(app: FastifyInstance, options: HttpAppOptions) {
    this.#app = app;
    this.#options = options;
    this.#access = new Access(options.access);
    this.#health = new Health(options.member, options.hasStalledThread);
    this.#gateway = options.gateway && new Gateway(options.gateway);
    this.#webSockets = this.#gateway && new WebSocketStreams(this.#gateway, options.member.env);
    this.#recipeLimiter = new ResponseMemoryLimiter(options.member.env);
  }

  maxBodyBytes({ url = '' }: IncomingMessage): number {
    return (V2_PATH.test(url) ? this.#options.v2 : this.#gateway)?.maxBodyBytes ?? 0;
  }

  drain(): void {
    this.#webSockets?.drain();
  }

  close(): void {
    this.#webSockets?.close();
    this.#gateway?.close();
    this.#recipeLimiter.close();
  }

  addRoutes(): void {
    const isClient = this.#options.surface === 'client';
    if (isClient) {
      this.#app.addHook('onRequest', (request, reply, done) => {
        serveInTurn(reply.raw, this.#options.member.env, () => {
          if (this.#admit(request.raw, reply.raw)) done();
          else reply.hijack();
        });
      });
      this.#addRecipes();
      this.#addGateway();
      this.#addV2();
      this.#get('/version', (reply) => send(reply.raw, 200, JSON_TYPE, this.#versions()));
      this.#get('/debug/vars', (reply) => send(reply.raw, 200, JSON_TYPE, this.#variables()));
    } else {
      this.#app.addHook('onRequest', (request, reply, done) => {
        const refusal = this.#access.refusal(request.raw, true);
        if (refusal === null) done();
        else send(reply.hijack().raw, refusal.status, ERROR_TEXT, refusal.text);
      });
    }
    this.#addHealth();
    const registry = new MetricsRegistry(this.#options.metrics, this.#options.member.env);
    // Any method is accepted, as by Prometheus's Go handler.
    this.#app.all('/metrics', (request, reply) => {
      reply.hijack();
      const isGzip = prefersGzip(request.headers['accept-encoding']);
      const fields = { 'Content-Type': registry.contentType, ...(isGzip && { 'Content-Encoding': 'gzip' }) };
      registry.scrape(isGzip ? 'gzip' : 'text').then(
        (body) => send(reply.raw, 200, fields, body),
        (error: Error) => send(reply.raw, 500, ERROR_TEXT, `${error.message}\n`),
      );
    });
    this.#app.setNotFoundHandler((request, reply) => {
      reply.hijack();
      this.#notFound(request.raw, reply.raw);
    });
  }

  /** Handles Host, CORS and OPTIONS before routing. Returns false if it answered the request. */
  #admit(request: IncomingMessage, response: ServerResponse): boolean {
    const refusal = this.#access.refusal(request);
    if (refusal !== null) {
      send(response, refusal.status, ERROR_TEXT, refusal.text);
      return false;
    }
    if (this.#wouldIgnoreCommonName(request)) {
      send(response, 400, ERROR_TEXT, COMMON_NAME_REFUSAL);
      return false;
    }
    for (const [name, value] of this.#access.responseHeaders(request)) response.setHeader(name, value);
    if (request.method !== 'OPTIONS') return true;
    send(response, 200, {}, '');
    return false;
  }

  /**
   * The gateway never takes a common name as the user. As etcd does, it refuses callers who may rely on it.
   */
  #wouldIgnoreCommonName({ url = '', socket }: IncomingMessage): boolean {
    const { access, gateway, member } = this.#options;
    if (!access.clientCertAuth || gateway === null || !member.auth.isEnabled) return false;
    return normalizeUrl(url).startsWith(`${PREFIX}/`) && commonNameOf(socket) !== '';
  }

  #addV2(): void {
    const { v2 } = this.#options;
    if (v2 === null) return;
    this.#app.addHook('onRequest', ({ raw }, reply, done) => {
      if (V2_PATH.test(raw.url ?? '')) v2.handle(raw, reply.hijack().raw, this.#access.isForgeable(raw));
      else done();
    });
  }

  #get(path: string, answer: (reply: FastifyReply, request: FastifyRequest) => void): void {
    this.#getPaths.add(path);
    this.#app.get(path, (request, reply) => {
      reply.hijack();
      answer(reply, request);
    });
  }

  /** Served only where the gateway is, so that turning that off leaves no other JSON route to the keys. */
  #addRecipes(): void {
    const { gateway, member } = this.#options;
    if (gateway === null) return;
    let api: Promise<RecipeApi> | undefined;
    this.#app.addHook('onRequest', ({ raw: request }, reply, next) => {
      if (!RECIPE_PATH.test(request.url ?? '')) return next();
      const response = reply.hijack().raw;
      if (this.#access.isForgeable(request)) return refuseForgeable(response);
      api ??= import('./recipes/api.ts').then(
        ({ RecipeApi }) => new RecipeApi(gateway, this.#recipeLimiter),
        (error: unknown) => {
          // Let the next request retry.
          api = undefined;
          throw error;
        },
      );
      api
        .then((loaded) => loaded.handle(request, response))
        .catch((error: unknown) => {
          member.log('error', 'the coordination API cannot be served', { error });
          response.destroy();
        });
    });
  }

  #addGateway(): void {
    const gateway = this.#gateway;
    if (gateway === null) return;
    for (const { path, verbs, method } of gateway.routes) {
      this.#app.route({
        method: [...verbs],
        url: path,
        // Runs before Fastify checks the content type, which etcd ignores.
        onRequest: (request, reply, _next) => {
          reply.hijack();
          if (this.#access.isForgeable(request.raw)) refuseForgeable(reply.raw);
          else gateway.handle(method, request.raw, reply.raw);
        },
        handler: () => {},
      });
    }
  }

  /** Accepts WebSocket upgrades for streams. */
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    const path = normalizeUrl(request.url ?? '').replace(/\?.*$/s, '');
    const route = this.#gateway?.routes.find((each) => each.path === path);
    const refuse = (status: string): void => {
      socket.end(`HTTP/1.1 ${status}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`, () =>
        socket.destroy(),
      );
    };
    // A browser adds our cookies for any page, so they prove nothing about a page of another origin.
    if (!this.#access.trustsOrigin(request)) delete request.headers.cookie;
    const refusal = this.#access.refusal(request);
    if (refusal !== null) refuse(refusal.status === 421 ? '421 Misdirected Request' : '403 Forbidden');
    else if (this.#wouldIgnoreCommonName(request)) refuse('400 Bad Request');
    else if (route === undefined || this.#webSockets === null) refuse('404 Not Found');
    else if (!route.method.responseStream) refuse('400 Bad Request');
    else this.#webSockets.upgrade(route.method, request, socket, head);
  }

  /** Answers an unrouted request the way etcd's router or gateway would. */
  #notFound(request: IncomingMessage, response: ServerResponse): void {
    const { url = '' } = request;
    const path = url.replace(/\?.*$/s, '');
    const clean = path === PREFIX ? `${PREFIX}/` : cleanPath(path);
    if (
      clean !== path &&
      (clean === `${PREFIX}/` || this.#isRoute(clean) || this.#getPaths.has(clean) || clean === '/metrics')
    ) {
      const location = clean + url.slice(path.length);
      if (request.method === 'GET' || request.method === 'HEAD') {
        send(response, 307, { ...HTML, Location: location }, redirectPage(location));
      } else send(response, 307, { Location: location }, '');
    } else if (path.startsWith(`${PREFIX}/`) && this.#gateway !== null) {
      if (this.#isRoute(path)) send(response, 501, JSON_TYPE, '{"code":12,"message":"Method Not Allowed"}');
      else send(response, 404, JSON_TYPE, '{"code":5,"message":"Not Found"}');
    } else if (this.#getPaths.has(path)) {
      send(response, 405, { ...ERROR_TEXT, Allow: 'GET' }, 'Method Not Allowed\n');
    } else send(response, 404, ERROR_TEXT, '404 page not found\n');
  }

  /** Whether `path` is a gateway route for any HTTP method. */
  #isRoute(path: string): boolean {
    return this.#gateway?.routes.some((route) => route.path === path) ?? false;
  }

  #versions(): string {
    const { clusterVersion } = this.#options.member;
    return JSON.stringify({
      etcdserver: etcdApi.version,
      etcdcluster: clusterVersion ?? 'not_decided',
      storage: etcdApi.storageVersion,
    });
  }

  /** The subset of Go's expvar output that applies here. */
  #variables(): string {
    const { member } = this.#options;
    return JSON.stringify({
      // Arguments may hold passwords, and this page needs no login.
      cmdline: [process.argv0],
      memstats: memoryFigures(),
      file_descriptor_limit: fdLimit() ?? 0,
      'raft.status': {
        id: member.memberId.toString(16),
        term: member.term,
        lead: member.leader.toString(16),
        commit: member.committedIndex,
        applied: member.appliedIndex,
        raftState: member.leader === member.memberId ? 'StateLeader' : 'StateFollower',
      },
    });
  }

  #addHealth(): void {
    this.#get('/health', (reply, request) => {
      const query = parameters(request);
      const exclude = query.getAll('exclude').filter((name) => name !== '');
      this.#health.overall({ exclude, serializable: query.get('serializable') === 'true' }, (reason) => {
        this.#options.onHealthCheck('health', '', reason === null);
        const body = JSON.stringify({ health: reason === null ? 'true' : 'false', reason: reason ?? '' });
        if (reason === null) send(reply.raw, 200, TEXT, body);
        else send(reply.raw, 503, ERROR_TEXT, `${body}\n`);
      });
    });
    for (const type of ['livez', 'readyz'] as const) {
      const checks = this.#health.checks[type];
      this.#get(`/${type}`, (reply, request) => {
        const excluded = parameters(request).getAll('exclude');
        this.#runChecks(type, new Map([...checks].filter(([name]) => !excluded.includes(name))), reply);
      });
      for (const [name, check] of checks) {
        this.#get(`/${type}/${name}`, (reply) => this.#runChecks(type, new Map([[name, check]]), reply));
      }
    }
  }

  #runChecks(type: 'livez' | 'readyz', checks: ReadonlyMap<string, HealthCheck>, reply: FastifyReply): void {
    this.#health.run(checks, (results) => {
      const lines: string[] = [];
      let isHealthy = true;
      for (const [name, reason] of results) {
        this.#options.onHealthCheck(type, name, reason === null);
        isHealthy &&= reason === null;
        lines.push(reason === null ? `[+]${name} ok\n` : `[-]${name} failed: ${reason}\n`);
      }
      const isVerbose = parameters(reply.request).has('verbose');
      if (isHealthy) send(reply.raw, 200, ERROR_TEXT, `${isVerbose ? lines.join('') : ''}ok\n`);
      else send(reply.raw, 503, ERROR_TEXT, `${lines.join('')}\n`);
    });
  }
}

/**
 * What follows the head of a WebSocket upgrade is frames, as in etcd, even if a body was announced. Node
 * would wait for that body behind a wrapper of the socket, and take the frames for it.
 */
function claimUpgrade(request: IncomingMessage): boolean {
  if (!offersWebSocket(request)) return false;
  request.complete = true;
  return true;
}

function offersWebSocket(request: IncomingMessage): boolean {
  const offers = request.headers.upgrade?.split(',') ?? [];
  return offers.some((offer) => offer.trim().toLowerCase() === 'websocket');
}

function parameters(request: FastifyRequest): URLSearchParams {
  const { url = '' } = request.raw;
  const mark = url.indexOf('?');
  return new URLSearchParams(mark < 0 ? '' : url.slice(mark + 1));
}

function refuseForgeable(response: ServerResponse): void {
  const message = 'requests of other origins must have the content type application/json';
  send(response, 415, JSON_TYPE, JSON.stringify({ code: 3, message }));
}
