/**
 * As much of the JSON gateway as `@quorate/client/web` uses, on top of a gRPC client. The cluster's own
 * gateway may be off, and it refuses callers who are known by their certificate.
 */
import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import { json } from 'node:stream/consumers';
import { ClientError } from '@quorate/client';
import { proxyStream } from '@quorate/client/tools';
import {
  GrpcStatus,
  gatewayPaths,
  type MethodDescriptor,
  messageFromJson,
  messageToJson,
  methods,
  type ServerStreamingMethod,
  type UnaryMethod,
} from '@quorate/proto';
import { type WebSocket, WebSocketServer } from 'ws';
import type { Clients } from './clients.ts';
import { onlyReads } from './read-only.ts';

type Method = MethodDescriptor<object, object>;

const ROUTES = new Map(methods.map((method) => [gatewayPaths.get(method.path)?.[0], method as Method]));
const JSON_TYPE = { 'Content-Type': 'application/json' };
/** A watch is paused while the page has so much left to read. */
const HIGH_WATER_BYTES = 2 ** 20;

export class Gateway {
  readonly #clients: Clients;
  readonly #isReadOnly: boolean;
  readonly #sockets = new WebSocketServer({ noServer: true, handleProtocols: () => 'Bearer' });

  constructor(clients: Clients, isReadOnly: boolean) {
    this.#isReadOnly = isReadOnly;
    this.#clients = clients;
  }

  async call(
    member: bigint | null,
    path: string,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    const { method, requireLeader } = routeOf(path);
    if (method === undefined || method.requestStream || request.method !== 'POST') {
      response.writeHead(404).end('404 page not found\n');
      return;
    }
    const aborter = new AbortController();
    response.once('close', () => aborter.abort());
    // The page sets the time limits, and decides which calls it repeats.
    const options = { signal: aborter.signal, timeoutMs: Number.POSITIVE_INFINITY, requireLeader };
    const message = messageFromJson(method.request.typeName, await json(request));
    this.#admit(method, message);
    const client = await this.#clients.get(member, request.headers.authorization);
    if (!method.responseStream) {
      const answer = await client.call(method as UnaryMethod<object, object>, message, 'write', options);
      response.writeHead(200, JSON_TYPE).end(JSON.stringify(toJson(method, answer)));
      return;
    }
    for await (const part of client.stream(method as ServerStreamingMethod<object, object>, message, options))
      if (!response.write(resultLine(method, part))) await once(response, 'drain', options);
    response.end();
  }

  upgrade(member: bigint | null, path: string, request: IncomingMessage, socket: Duplex, head: Buffer): void {
    const { method, requireLeader } = routeOf(path);
    // A page cannot set the headers of a WebSocket, so it sends `Bearer, TOKEN` as the protocols.
    const token = request.headers['sec-websocket-protocol']?.split(',')[1]?.trim();
    if (!method?.requestStream) socket.destroy();
    else
      this.#sockets.handleUpgrade(request, socket, head, (webSocket) => {
        webSocket.on('error', () => {});
        this.#proxy(webSocket, method, member, token, requireLeader).catch((error) => end(webSocket, error));
      });
  }

  close(): void {
    for (const socket of this.#sockets.clients) socket.terminate();
  }

  #admit({ path }: Method, request: object | null): void {
    if (this.#isReadOnly && !onlyReads(path, request))
      throw new ClientError('STATUS', 'the console is read-only', { status: 'PERMISSION_DENIED' });
  }

  async #proxy(
    socket: WebSocket,
    method: Method,
    member: bigint | null,
    token: string | undefined,
    requireLeader: boolean,
  ): Promise<void> {
    this.#admit(method, null);
    socket.pause();
    const client = await this.#clients.get(member, token);
    // A watch reports an outdated token in a message, which only the page would read. This call renews it.
    await client.cluster.memberList({ serializable: true });
    const listener = {
      onMessage(message: object): void {
        socket.send(resultLine(method, message), () => socket.bufferedAmount === 0 && stream.resume());
        if (socket.bufferedAmount > HIGH_WATER_BYTES) stream.pause();
      },
      onEnd: (error: unknown) => end(socket, error),
    };
    const stream = await proxyStream(client, method, listener, { requireLeader });
    if (socket.readyState !== socket.OPEN) stream.cancel();
    socket.on('close', () => stream.cancel());
    socket.on('message', (data) => {
      try {
        stream.send(messageFromJson(method.request.typeName, JSON.parse(String(data))));
      } catch (error) {
        end(socket, error);
      }
    });
    socket.resume();
  }
}

/** The page goes by the gRPC status in the body, so one HTTP status serves for all errors. */
export function sendError(response: ServerResponse, error: unknown): void {
  if (response.headersSent) response.end(errorLine(error));
  else response.writeHead(502, JSON_TYPE).end(errorLine(error));
}

function end(socket: WebSocket, error: unknown): void {
  if (error !== null) socket.send(errorLine(error));
  socket.resume();
  socket.close(1000);
}

function routeOf(path: string): { method: Method | undefined; requireLeader: boolean } {
  const [route, query] = path.split('?');
  return { method: ROUTES.get(route), requireLeader: query === 'hasleader=true' };
}

function toJson({ response }: Method, message: object): object {
  return messageToJson(response.typeName, message, 'proto3');
}

function resultLine(method: Method, message: object): string {
  return `${JSON.stringify({ result: toJson(method, message) })}\n`;
}

function errorLine(error: unknown): string {
  const code = GrpcStatus[error instanceof ClientError ? error.status : 'INVALID_ARGUMENT'];
  return `${JSON.stringify({ error: { code, message: (error as Error).message } })}\n`;
}
