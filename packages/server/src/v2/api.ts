/**
 * etcd's v2 HTTP API (--enable-v2): routes requests below `/v2/`, and turns errors into responses.
 *
 * Loaded only when the flag is set. Read next: `http/keys.ts`, `../apply/v2/layout.ts`, `auth/guard.ts`.
 */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { commonNameOf } from '@quorate/grpc-server';
import { MAX_VALUE_BYTES } from '../apply/v2/layout.ts';
import type { Denial } from '../auth/authorize.ts';
import type { Passwords } from '../auth/passwords.ts';
import { DomainError } from '../errors.ts';
import { cleanPath } from '../http/clean-path.ts';
import type { ServedMember } from '../member/views.ts';
import { formatId } from '../membership/ids.ts';
import type { ObservedCalls } from '../services/activity/observed-calls.ts';
import { statusOfError } from '../services/error-map.ts';
import { AccountStore } from './auth/account-store.ts';
import { Guard } from './auth/guard.ts';
import { HttpError, KeyError, unauthorized } from './errors.ts';
import { AuthEndpoint } from './http/auth.ts';
import { type BodyLimits, Exchange, JSON_TYPE, toJson } from './http/exchange.ts';
import { KeysEndpoint } from './http/keys.ts';
import { changeMembers, listMachines, listMembers } from './http/members.ts';
import { observeExchange } from './http/observe.ts';
import { Stats, type TrafficSource } from './http/stats.ts';
import { WatchHub } from './watch-hub.ts';

/** `serve` gets the first group of the pattern. Methods are in the order of etcd's Allow header. */
type Route = readonly [
  pattern: RegExp,
  methods: readonly string[],
  serve: (exchange: Exchange, name: string, query: string) => Promise<void>,
];

const KEYS = /^\/v2\/keys(\/.*)?$/s;
const DENIALS: ReadonlySet<string> = new Set<Denial>([
  'USER_EMPTY',
  'USER_NOT_FOUND',
  'INVALID_AUTH_TOKEN',
  'AUTH_OLD_REVISION',
  'PERMISSION_DENIED',
]);

export class V2Api {
  readonly maxBodyBytes: number;
  readonly #member: ServedMember;
  readonly #clusterId: string;
  readonly #hub: WatchHub;
  readonly #limits: BodyLimits;
  readonly #routes: readonly Route[];
  readonly #trustsCertificates: boolean;
  readonly #calls: ObservedCalls;

  /** @param trustsCertificates --client-cert-auth: a certificate's common name is a user name */
  constructor(
    member: ServedMember,
    passwords: Passwords,
    traffic: TrafficSource,
    trustsCertificates: boolean,
    calls: ObservedCalls,
  ) {
    this.#calls = calls;
    this.#trustsCertificates = trustsCertificates;
    this.#member = member;
    this.#clusterId = formatId(member.clusterId);
    this.#hub = new WatchHub(member);
    // Percent-encoding makes three characters of a byte.
    this.maxBodyBytes = 3 * Math.min(member.limits.maxRequestBytes, MAX_VALUE_BYTES);
    this.#limits = { env: member.env, maxBytes: this.maxBodyBytes, memory: member.memory };
    this.#routes = createRoutes(member, passwords, this.#hub, new Stats(member, this.#hub, traffic));
  }

  /** @param isForgeable a page of another origin could have sent it unasked, if it is a POST */
  handle(request: IncomingMessage, response: ServerResponse, isForgeable: boolean): void {
    const commonName = this.#trustsCertificates ? commonNameOf(request.socket) : '';
    const exchange = new Exchange(request, response, commonName, this.#limits);
    const onEnd = this.#calls.isObserved ? observeExchange(exchange, this.#calls, this.#member.env) : null;
    this.#route(exchange, isForgeable)
      .catch((error: Error) => sendError(exchange, error))
      .finally(() => {
        exchange.release();
        onEnd?.();
      });
  }

  /** Ends the requests that wait for events. */
  close(): void {
    this.#hub.close();
  }

  async #route(exchange: Exchange, isForgeable: boolean): Promise<void> {
    const { url = '' } = exchange.request;
    const mark = url.indexOf('?');
    const search = mark === -1 ? '' : url.slice(mark);
    const encodedPath = mark === -1 ? url : url.slice(0, mark);
    const path = encodedPath.includes('%') ? decodeURIComponent(encodedPath) : encodedPath;
    const clean = cleanPath(path);
    if (clean !== path)
      return exchange.send(301, { Location: clean.split('/').map(encodeURIComponent).join('/') + search });
    const route = this.#routes.find(([pattern]) => pattern.test(path));
    if (route === undefined) return exchange.sendPlainError(404, '404 page not found');
    const [pattern, methods, serve] = route;
    if (!methods.includes(exchange.method))
      return exchange.sendPlainError(405, 'Method Not Allowed', { Allow: methods.join() });
    if (isForgeable && exchange.method === 'POST')
      throw new HttpError(403, 'a POST from another origin needs that origin in --cors');
    const { isJoining, isStale, isCutOff } = this.#member;
    const refusesKeys = ['GET', 'HEAD'].includes(exchange.method) ? isStale : isCutOff;
    if (isJoining || this.#member.move.isFollowing || (pattern === KEYS && refusesKeys))
      throw new HttpError(503, 'the member is still joining the cluster');
    exchange.response.setHeader('X-Etcd-Cluster-Id', this.#clusterId);
    try {
      await serve(exchange, pattern.exec(path)![1] ?? '', search.slice(1));
    } catch (error) {
      throw pattern === KEYS ? asKeyError(error as Error) : error;
    }
  }
}

function createRoutes(member: ServedMember, passwords: Passwords, hub: WatchHub, stats: Stats): Route[] {
  const accounts = new AccountStore(member);
  const guard = new Guard(member, accounts, passwords);
  const keys = new KeysEndpoint(member, guard, hub, stats);
  const auth = new AuthEndpoint(member, guard, accounts, passwords);

  async function members(exchange: Exchange, name: string): Promise<void> {
    // The body first, so that a slow sender cannot stretch the time between the check and the change.
    const body = await exchange.body();
    const isRead = exchange.method === 'GET';
    await guard.admit(exchange, { kind: isRead ? 'status' : 'admin' });
    if (isRead) listMembers(member, exchange, name);
    else await changeMembers(member, exchange, name, body);
  }

  async function machines(exchange: Exchange): Promise<void> {
    await guard.admit(exchange, { kind: 'status' });
    listMachines(member, exchange);
  }

  async function statistics(exchange: Exchange, name: string): Promise<void> {
    await guard.admit(exchange, { kind: 'status' });
    exchange.send(200, JSON_TYPE, toJson(stats[name as 'self' | 'leader' | 'store']()));
  }

  return [
    [
      KEYS,
      ['HEAD', 'GET', 'PUT', 'POST', 'DELETE'],
      (exchange, path, query) => keys.serve(exchange, path, query),
    ],
    [/^\/v2\/members(?:\/(.*))?$/s, ['GET', 'POST', 'DELETE', 'PUT'], members],
    [/^\/v2\/machines$/, ['GET', 'HEAD'], machines],
    [/^\/v2\/stats\/(self|leader|store)$/, ['GET'], statistics],
    [/^\/v2\/auth\/enable$/, ['GET', 'PUT', 'DELETE'], (exchange) => auth.enable(exchange)],
    [/^\/v2\/auth\/users\/?$/, ['GET'], (exchange) => auth.listUsers(exchange)],
    [/^\/v2\/auth\/roles\/?$/, ['GET'], (exchange) => auth.listRoles(exchange)],
    [
      /^\/v2\/auth\/users\/(.+?)\/?$/s,
      ['GET', 'PUT', 'DELETE'],
      (exchange, name) => auth.user(exchange, name),
    ],
    [
      /^\/v2\/auth\/roles\/(.+?)\/?$/s,
      ['GET', 'PUT', 'DELETE'],
      (exchange, name) => auth.role(exchange, name),
    ],
  ];
}

function asHttpError(error: Error): HttpError {
  if (error instanceof HttpError) return error;
  if (error instanceof DomainError && DENIALS.has(error.code)) return unauthorized();
  return new HttpError(500, statusOfError(error).message);
}

function asKeyError(error: Error): KeyError {
  if (error instanceof KeyError) return error;
  const { status, message } = asHttpError(error);
  if (status === 401) return new KeyError('UNAUTHORIZED', message);
  return new KeyError(status === 500 || status === 429 ? 'INTERNAL' : 'BAD_FORM', message);
}

function sendError(exchange: Exchange, error: Error): void {
  if (exchange.response.headersSent) exchange.response.destroy();
  else if (error instanceof KeyError) exchange.sendJson(error.status, error.body, error.headers);
  else {
    const { status, message } = asHttpError(error);
    exchange.send(status, JSON_TYPE, toJson({ message }));
  }
}
