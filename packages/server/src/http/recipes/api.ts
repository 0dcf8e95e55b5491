/** Serves `routes.ts`: reads the request, runs the recipe with the caller's credentials, sends the result. */
import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { ClientError, fromStatus } from '@quorate/client/internal';
import { type HandlerTable, peerAddressOf, Status } from '@quorate/grpc-server';
import { WorkQueue } from '@quorate/runtime';
import type { Env } from '../../env.ts';
import { LocalClient } from '../../services/local-client.ts';
import { chunksOf } from '../chunk-queue.ts';
import { ByteBudget, readBody } from '../gateway/body.ts';
import { type GatewayOptions, SMALL_BYTES, send, sendChunks } from '../gateway/gateway.ts';
import type { ResponseMemoryLimiter } from '../gateway/memory-limiter.ts';
import { HeaderError, metadataOf } from '../gateway/metadata.ts';
import { errorBody, errorLine, httpCodeOf } from '../gateway/status.ts';
import { parseQuery } from './fields.ts';
import { limitRanges } from './limit-ranges.ts';
import { mayWait, ROUTES } from './routes.ts';
import { SharedListings } from './shared-listings.ts';

const MAX_BODY_BYTES = 64 * 1024;
/** Of each kind, so that waiters cannot keep out heartbeats, or the requests that they wait for. */
const MAX_OPEN_REQUESTS = 4_096;
const NO_STORE = { 'Cache-Control': 'no-store' };
const JSON_HEADERS = { ...NO_STORE, 'Content-Type': 'application/json' };

const PATTERNS = Object.entries(ROUTES).map(([line, route]) => ({
  pattern: new RegExp(`^${line.replaceAll('*', '([^/]+)')}$`),
  route,
}));

interface RouteCall {
  readonly kind: 'waiting' | 'brief';
  run(): Promise<AsyncIterable<object> | object | null>;
}

export class RecipeApi {
  readonly #handlers: HandlerTable;
  /** For GET only, so that clients that do not read cannot hold up heartbeats. */
  readonly #limitedHandlers: HandlerTable;
  readonly #env: Env;
  readonly #scheduler: WorkQueue;
  readonly #limiter: ResponseMemoryLimiter;
  readonly #budget = new ByteBudget();
  readonly #listings: SharedListings;
  /** One change can wake thousands of streams. */
  readonly #streamWrites: WorkQueue;
  readonly #open = { waiting: 0, brief: 0 };

  constructor({ handlers, env, scheduler }: GatewayOptions, limiter: ResponseMemoryLimiter) {
    this.#handlers = handlers;
    this.#limitedHandlers = limitRanges(handlers, limiter);
    this.#env = env;
    this.#scheduler = scheduler;
    this.#limiter = limiter;
    this.#listings = new SharedListings(env);
    this.#streamWrites = new WorkQueue(env, 'recipes');
  }

  async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    // The caller may have left while this module was loading.
    if (request.destroyed) return;
    const aborter = new AbortController();
    response.once('close', () => aborter.abort());
    let call: RouteCall | undefined;
    try {
      call = await this.#parse(request, aborter.signal);
      // Counted once the body is here, so that strangers cannot take every place by sending slowly.
      if (++this.#open[call.kind] > MAX_OPEN_REQUESTS)
        throw fromStatus(Status.RESOURCE_EXHAUSTED, 'too many open requests');
      const result = await call.run();
      if (result === null) response.writeHead(204, NO_STORE).end();
      else if (Symbol.asyncIterator in result) await this.#stream(result, response, aborter.signal);
      else if (!aborter.signal.aborted) this.#send(response, this.#listings.lineOf(result));
    } catch (error) {
      if (aborter.signal.aborted) return;
      const [status, message] = this.#describe(error);
      if (response.headersSent) response.end(errorLine(status, message));
      else send(response, httpCodeOf(status), JSON_HEADERS, `${errorBody(status, message)}\n`);
    } finally {
      if (call !== undefined) this.#open[call.kind]--;
    }
  }

  /** The headers wait for the first line, so that an early error gets its own HTTP status. */
  async #stream(lines: AsyncIterable<object>, response: ServerResponse, signal: AbortSignal): Promise<void> {
    const iterator = lines[Symbol.asyncIterator]();
    // Not `for await`, which would keep each line until the next, in each of thousands of streams.
    const sendNext = async (): Promise<boolean> => {
      const { done, value } = await iterator.next();
      if (!done) await this.#sendLine(value, response, signal);
      return !done;
    };
    while (await sendNext());
    response.end();
  }

  async #sendLine(line: object, response: ServerResponse, signal: AbortSignal): Promise<void> {
    if (!response.headersSent)
      response.writeHead(200, { ...NO_STORE, 'Content-Type': 'application/x-ndjson' });
    await this.#streamWrites.admitAsync();
    for (const chunk of chunksOfLine(this.#listings.lineOf(line))) {
      await this.#streamWrites.admitAsync();
      if (!response.write(chunk)) await once(response, 'drain', { signal });
    }
  }

  #send(response: ServerResponse, parts: readonly string[]): void {
    if (lengthOf(parts) <= SMALL_BYTES) send(response, 200, JSON_HEADERS, parts.join(''));
    else {
      response.writeHead(200, JSON_HEADERS);
      sendChunks(response, chunksOfLine(parts), lengthOf(parts), this.#limiter, this.#scheduler);
    }
  }

  async #parse(request: IncomingMessage, signal: AbortSignal): Promise<RouteCall> {
    const { url = '', method, headers, socket } = request;
    const [path = ''] = url.split('?', 1);
    for (const { pattern, route } of PATTERNS) {
      const match = pattern.exec(`${method} ${path}`);
      if (match === null) continue;
      const body = await this.#readJson(request);
      const client = new LocalClient({
        handlers: method === 'GET' ? this.#limitedHandlers : this.#handlers,
        env: this.#env,
        metadata: metadataOf(headers),
        peer: peerAddressOf(socket),
        callerGone: signal,
      });
      const query = parseQuery(url.slice(path.length));
      const recipeRequest = { client, readListing: this.#listings.read, body, query, signal };
      return {
        kind: mayWait(query) ? 'waiting' : 'brief',
        run: async () => route(recipeRequest, match[1] ?? '', match[2] ?? ''),
      };
    }
    throw fromStatus(Status.NOT_FOUND, 'no route for this method and path');
  }

  async #readJson(request: IncomingMessage): Promise<unknown> {
    const text = await new Promise<string>((resolve, reject) =>
      readBody(request, MAX_BODY_BYTES, this.#budget, this.#env, (problem, body) => {
        if (problem === null) return resolve(body);
        const status = problem === 'over-budget' ? Status.RESOURCE_EXHAUSTED : Status.INVALID_ARGUMENT;
        reject(fromStatus(status, `the request body was refused: ${problem}`));
      }),
    );
    try {
      return JSON.parse(text || '{}');
    } catch {
      throw fromStatus(Status.INVALID_ARGUMENT, 'the request body is not JSON');
    }
  }

  #describe(error: unknown): [Status, string] {
    if (error instanceof HeaderError) return [Status.INVALID_ARGUMENT, error.message];
    if (error instanceof ClientError)
      return [error.code === 'USER_EMPTY' ? Status.UNAUTHENTICATED : Status[error.status], error.message];
    this.#env.log.log('error', 'an HTTP request failed unexpectedly', { error });
    return [Status.INTERNAL, 'internal error'];
  }
}

function* chunksOfLine(parts: readonly string[]): Generator<string, void> {
  if (lengthOf(parts) <= SMALL_BYTES) yield parts.join('');
  else for (const part of parts) yield* chunksOf(part);
}

function lengthOf(parts: readonly string[]): number {
  return parts.reduce((sum, { length }) => sum + length, 0);
}
