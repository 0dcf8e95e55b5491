/**
 * Runs a recipe with the caller's credentials, and sends the result. Streams and large results bypass
 * Fastify's reply, because they are written in parts under the member's limits on memory.
 */

import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { ClientError, fromStatus } from '@quorate/client/internal';
import { type HandlerTable, peerAddressOf, Status } from '@quorate/grpc-server';
import { WorkQueue } from '@quorate/runtime';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { Accounts } from '../../config/accounts.ts';
import type { Env } from '../../env.ts';
import { LocalClient } from '../../services/local-client.ts';
import { lengthOf } from '../../services/parts.ts';
import { chunksOf } from '../chunk-queue.ts';
import { readBody } from '../gateway/body.ts';
import { type GatewayOptions, SMALL_BYTES, sendChunks } from '../gateway/gateway.ts';
import { HeaderError, metadataOf } from '../gateway/metadata.ts';
import { errorLine } from '../gateway/status.ts';
import { mayWait, type RecipeRequest, type Route } from './routes.ts';
import { SharedListings } from './shared-listings.ts';

const MAX_BODY_BYTES = 64 * 1024;
/** An open request takes about this much, with its connection, its promises and its watch. */
const REQUEST_BYTES = 24 * 1024;
const NO_STORE = { 'Cache-Control': 'no-store' };
export const JSON_HEADERS = { ...NO_STORE, 'Content-Type': 'application/json' };

export class RecipeApi {
  readonly #handlers: HandlerTable;
  readonly #env: Env;
  readonly #scheduler: WorkQueue;
  readonly #memory: Accounts;
  readonly #listings: SharedListings;
  /** One change can wake thousands of streams. */
  readonly #streamWrites: WorkQueue;

  constructor({ handlers, env, scheduler, memory }: GatewayOptions) {
    this.#handlers = handlers;
    this.#env = env;
    this.#scheduler = scheduler;
    this.#memory = memory;
    this.#listings = new SharedListings(env);
    this.#streamWrites = new WorkQueue(env, 'recipes');
  }

  /** Never rejects. */
  async serve(route: Route, request: FastifyRequest, reply: FastifyReply): Promise<void> {
    const response = reply.raw;
    // A body can end after its connection has closed, and nothing would end that call.
    if (response.destroyed) return;
    const aborter = new AbortController();
    const { signal } = aborter;
    response.once('close', () => aborter.abort());
    const query = request.query as RecipeRequest['query'];
    const { name = '', id = '' } = request.params as Record<string, string>;
    const peer = peerAddressOf(request.socket);
    // Waiters have an account of their own, or they could keep out the requests that they wait for.
    const held = this.#memory[mayWait(query) ? 'recipes' : 'waiting_calls'].open(peer);
    try {
      // It is counted once the body is here, so that strangers cannot take every place by sending slowly.
      if (!held.tryResize(REQUEST_BYTES))
        throw fromStatus(Status.RESOURCE_EXHAUSTED, 'too many open requests');
      const client = this.#clientOf(request, peer, signal);
      const readListing = this.#listings.read;
      const result = await route.run({ client, readListing, body: request.body, query, signal }, name, id);
      if (result === null) reply.code(204).headers(NO_STORE).send();
      else if (Symbol.asyncIterator in result) await this.#stream(result, response, signal);
      else if (!signal.aborted) this.#send(reply, this.#listings.lineOf(result));
    } catch (error) {
      if (signal.aborted) return;
      if (response.headersSent) response.end(errorLine(...this.describe(error)));
      else reply.send(error);
    } finally {
      held.release();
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

  #send(reply: FastifyReply, parts: readonly string[]): void {
    if (lengthOf(parts) <= SMALL_BYTES) reply.headers(JSON_HEADERS).send(parts.join(''));
    else {
      const response = reply.hijack().raw.writeHead(200, JSON_HEADERS);
      sendChunks(
        response,
        chunksOfLine(parts),
        lengthOf(parts),
        this.#memory.http_responses,
        this.#scheduler,
      );
    }
  }

  #clientOf({ headers }: FastifyRequest, peer: string, callerGone: AbortSignal): LocalClient {
    return new LocalClient({
      handlers: this.#handlers,
      env: this.#env,
      metadata: metadataOf(headers),
      peer,
      isBackedUp: () => !this.#memory.http_responses.hasRoomFor(peer),
      callerGone,
    });
  }

  /** An empty body is `{}`. */
  async readJson(request: IncomingMessage): Promise<unknown> {
    const text = await new Promise<string>((resolve, reject) =>
      readBody(request, MAX_BODY_BYTES, this.#memory, this.#env, (problem, body) => {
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

  describe(error: unknown): [Status, string] {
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
