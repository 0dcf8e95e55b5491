/**
 * The JSON gateway: turns HTTP requests into calls of the gRPC handlers.
 *
 *   body ─▶ JSON ─▶ request bytes ─▶ handler ─▶ response bytes ─▶ JSON ─▶ body
 *
 * This file is the HTTP side; `unary-call.ts` and `stream-call.ts` are what the handlers see.
 */

import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import {
  type CallObserver,
  type Handler,
  type HandlerTable,
  peerAddressOf,
  Status,
  type UnaryHandler,
} from '@quorate/grpc-server';
import { type MessageSchema, type MethodDescriptor, messageTooLargeText, schemaOf } from '@quorate/proto';
import type { Budget, Reservation, WorkQueue } from '@quorate/runtime';
import type { Accounts } from '../../config/accounts.ts';
import type { Env } from '../../env.ts';
import { ChunkQueue } from '../chunk-queue.ts';
import { decodeJson } from '../json/decode.ts';
import { encodingOf, jsonChunks, jsonText } from '../json/encode.ts';
import { JsonError } from '../json/syntax.ts';
import { endAfterRequest } from '../pipelining.ts';
import { type BodyProblem, MAX_DROPPED_BYTES, readBody } from './body.ts';
import type { CallOptions } from './call.ts';
import { HeaderError, headersOf } from './metadata.ts';
import { GATEWAY_ROUTES, type GatewayRoute } from './routes.ts';
import { errorBody, httpCodeOf } from './status.ts';
import { ENCODE_FAILED, GatewayStreamCall, type LineSink } from './stream-call.ts';
import { GatewayUnaryCall, type UnaryAnswer } from './unary-call.ts';

export interface GatewayOptions {
  readonly handlers: HandlerTable;
  readonly env: Env;
  readonly scheduler: WorkQueue;
  readonly memory: Accounts;
  /** Largest request message, as over gRPC. */
  readonly maxMessageBytes: number;
  /** Receives the same call events as from the gRPC transport. */
  readonly observer: CallObserver | null;
  /** The user that a request's certificate stands for, or the empty name. Default: none does. */
  readonly userOf?: (request: IncomingMessage) => string;
}

/** Responses up to this size are converted in one step and get a Content-Length. */
export const SMALL_BYTES = 32 * 1024;
/** Allowance for field names and whitespace, on top of the base64 expansion. */
const BODY_SLACK_BYTES = 64 * 1024;

const JSON_TYPE = { 'Content-Type': 'application/json' };
const RESPONSE_HEADERS = { ...JSON_TYPE, 'Grpc-Metadata-Content-Type': 'application/grpc' };

export class Gateway {
  readonly routes: readonly GatewayRoute[] = GATEWAY_ROUTES;
  readonly maxBodyBytes: number;
  readonly #options: GatewayOptions;

  constructor(options: GatewayOptions) {
    this.#options = options;
    this.maxBodyBytes = Math.ceil((options.maxMessageBytes * 4) / 3) + BODY_SLACK_BYTES;
  }

  handle(method: MethodDescriptor, request: IncomingMessage, response: ServerResponse): void {
    const handler = this.#options.handlers.get(method.path);
    if (handler === undefined) sendError(response, Status.UNIMPLEMENTED, unknownMethod(method));
    else if (method.requestStream) {
      const call = this.#openResponseStream(method, response);
      if (call === null) return;
      request.on('data', (part: Buffer) => call.feed(part));
      request.on('end', () => call.feedEnd());
    } else {
      readBody(request, this.maxBodyBytes, this.#options.memory, this.#options.env, (problem, text) => {
        if (problem === null) this.#handleBody(method, handler, text, response);
        else refuseBody(response, problem);
      });
    }
  }

  /** Opens a streaming call whose lines go to `sink`. @returns null when it was refused */
  openStream(
    method: MethodDescriptor,
    request: IncomingMessage,
    sink: LineSink & { refuse(status: Status, message: string): void },
  ): GatewayStreamCall | null {
    const handler = this.#options.handlers.get(method.path);
    if (handler?.kind !== 'stream') {
      sink.refuse(Status.UNIMPLEMENTED, unknownMethod(method));
      return null;
    }
    const { maxMessageBytes, scheduler, memory } = this.#options;
    const bounds = { maxMessageBytes, maxBodyBytes: this.maxBodyBytes, budget: memory.http_requests };
    let call: GatewayStreamCall;
    try {
      call = new GatewayStreamCall(
        this.#callOptions(method, request, 'stream'),
        method,
        sink,
        scheduler,
        bounds,
      );
    } catch (error) {
      if (!(error instanceof HeaderError)) throw error;
      sink.refuse(Status.INVALID_ARGUMENT, error.message);
      return null;
    }
    call.open(handler);
    return call;
  }

  #openResponseStream(method: MethodDescriptor, response: ServerResponse): GatewayStreamCall | null {
    const sink =
      response.req.httpVersion === '1.1' ? new ChunkPerLineSink(response) : new ResponseSink(response);
    const call = this.openStream(method, response.req, sink);
    response.on('close', () => call?.abandon());
    return call;
  }

  /**
   * Decodes before the call starts, so that a bad request gets a plain HTTP error even on a streaming method.
   */
  #handleBody(method: MethodDescriptor, handler: Handler, text: string, response: ServerResponse): void {
    // A body can end after its connection has closed, and nothing would end that call.
    if (response.destroyed) return;
    const { maxMessageBytes } = this.#options;
    try {
      const message = method.request.encode(decodeJson(text, schemaOf(method.request.typeName)));
      if (message.length > maxMessageBytes) {
        sendError(response, Status.RESOURCE_EXHAUSTED, messageTooLargeText(message.length, maxMessageBytes));
      } else if (handler.kind === 'unary') {
        this.#unary(method, handler, message, response);
      } else {
        const call = this.#openResponseStream(method, response);
        call?.feed(Buffer.from(text.trim() === '' ? '{}' : text));
        call?.feedEnd();
      }
    } catch (error) {
      if (!(error instanceof JsonError || error instanceof HeaderError)) throw error;
      sendError(response, Status.INVALID_ARGUMENT, error.message);
    }
  }

  #unary(
    method: MethodDescriptor,
    handler: UnaryHandler,
    message: Uint8Array,
    response: ServerResponse,
  ): void {
    const { memory, observer } = this.#options;
    const options = this.#callOptions(method, response.req, 'unary');
    const call = new GatewayUnaryCall(options, memory.http_responses, (answer) => {
      if (answer.status !== Status.OK) sendError(response, answer.status, answer.message);
      else this.#send(schemaOf(method.response.typeName), answer, response);
    });
    response.on('close', () => call.abandon());
    observer?.messageReceived?.(method.path, message.length);
    if (call.checkDeadline()) handler.handle(message, call);
  }

  #send(schema: MessageSchema, answer: UnaryAnswer, response: ServerResponse): void {
    const { parts, bytes, release } = answer;
    const headers = { ...RESPONSE_HEADERS, ...answer.headers };
    if (bytes <= SMALL_BYTES) {
      try {
        send(response, 200, headers, jsonText(parts.length === 1 ? parts[0]! : Buffer.concat(parts), schema));
      } catch {
        // This runs inside the handler's `reply`, which must not throw.
        sendError(response, Status.INTERNAL, ENCODE_FAILED);
      }
      release?.();
      return;
    }
    response.writeHead(200, headers);
    const { memory, scheduler } = this.#options;
    sendChunks(
      response,
      jsonChunks(parts, schema),
      bytes,
      memory.http_responses,
      scheduler,
      encodingOf(schema),
    );
    // After the listener of `sendChunks`, which stops reading the parts.
    if (release !== undefined) response.once('close', release);
  }

  #callOptions(method: MethodDescriptor, request: IncomingMessage, kind: 'unary' | 'stream'): CallOptions {
    const { socket } = request;
    const { env, observer } = this.#options;
    const peer = peerAddressOf(socket);
    const user = this.#options.userOf?.(request) ?? '';
    return { path: method.path, kind, headers: headersOf(request), peer, user, env, observer };
  }
}

/** Writes lines or chunks to an HTTP response body. */
export class ResponseSink implements LineSink {
  readonly #response: ServerResponse;
  readonly #held: Reservation | null;
  readonly #encoding: BufferEncoding;

  constructor(response: ServerResponse, held: Reservation | null = null, encoding: BufferEncoding = 'utf8') {
    this.#response = response;
    this.#held = held;
    this.#encoding = encoding;
  }

  begin(status: Status, hasMessages: boolean): void {
    if (status !== Status.OK) closeUnlessRead(this.#response);
    // An empty stream has no content type.
    const isEmpty = status === Status.OK && !hasMessages;
    this.#response.writeHead(httpCodeOf(status), hasMessages ? RESPONSE_HEADERS : isEmpty ? {} : JSON_TYPE);
  }

  refuse(status: Status, message: string): void {
    sendError(this.#response, status, message);
  }

  write(text: string): boolean {
    const takesMore = this.#response.write(text, this.#encoding);
    if (!takesMore) this.#held?.stalled(() => this.abort());
    return takesMore;
  }

  onDrain(listener: () => void): void {
    this.#response.once('drain', () => {
      this.#held?.progressed();
      listener();
    });
  }

  end(): void {
    this.#response.end();
    // A stream may end while it is paused. A socket that is not read would never tell that it has closed.
    this.resume();
  }

  abort(): void {
    this.#response.destroy();
  }

  pause(): void {
    this.#response.req.pause();
  }

  resume(): void {
    this.#response.req.resume();
  }
}

/**
 * Makes each line one HTTP/1.1 chunk, as etcd does: clients such as OpenStack's etcd3gw parse chunks, not
 * lines. Node's own framing would join the writes of a tick, and cannot spread a chunk over several.
 */
class ChunkPerLineSink extends ResponseSink {
  readonly #response: ServerResponse;
  #announcedBytes: number | null = null;
  #isInLine = false;

  constructor(response: ServerResponse) {
    super(response);
    this.#response = response;
  }

  announceLine(bytes: number): void {
    this.#announcedBytes = bytes;
  }

  override write(text: string): boolean {
    const head = this.#isInLine
      ? ''
      : `${(this.#announcedBytes ?? Buffer.byteLength(text)).toString(16)}\r\n`;
    this.#announcedBytes = null;
    this.#isInLine = !text.endsWith('\n');
    // Only for this write, so that Node still sends the chunk that ends the body.
    this.#response.chunkedEncoding = false;
    const takesMore = super.write(`${head}${text}${this.#isInLine ? '' : '\r\n'}`);
    this.#response.chunkedEncoding = true;
    return takesMore;
  }
}

export function send(
  response: ServerResponse,
  code: number,
  fields: OutgoingHttpHeaders,
  body: string | Buffer,
): void {
  if (response.headersSent || response.destroyed) return;
  closeUnlessRead(response);
  response.writeHead(code, { ...fields, 'Content-Length': Buffer.byteLength(body) });
  const { complete, headers } = response.req;
  const declaredBytes = complete ? 0 : Number(headers['content-length'] ?? 0);
  if (declaredBytes === 0 || declaredBytes > MAX_DROPPED_BYTES) response.end(body);
  else endAfterRequest(response, body);
}

/** Sends a large body no faster than the client reads it. Its `bytes` count in `responses` until then. */
export function sendChunks(
  response: ServerResponse,
  chunks: Iterator<string, void>,
  bytes: number,
  responses: Budget,
  scheduler: WorkQueue,
  encoding?: BufferEncoding,
): void {
  // Nothing would release the reservation of a response that has closed already.
  if (response.destroyed) return;
  const disconnect = () => response.destroy();
  const held = holdResponse(responses, response, bytes);
  const queue = new ChunkQueue(scheduler, new ResponseSink(response, held, encoding), disconnect);
  response.on('close', () => {
    queue.close();
    held.release();
  });
  queue.push(chunks, bytes);
  queue.end();
}

export function holdResponse(responses: Budget, response: ServerResponse, bytes: number): Reservation {
  const held = responses.open(peerAddressOf(response.req.socket));
  held.resize(bytes);
  return held;
}

function sendError(
  response: ServerResponse,
  status: Status,
  message: string,
  code = httpCodeOf(status),
): void {
  // HTTP demands a challenge with 401. etcd's is the message.
  const challenge = status === Status.UNAUTHENTICATED && { 'Www-Authenticate': message };
  send(response, code, { ...JSON_TYPE, ...challenge }, errorBody(status, message));
}

/** Closes the connection after responding if the request body is still arriving. */
function closeUnlessRead(response: ServerResponse): void {
  if (hasUnreadBody(response.req)) response.setHeader('Connection', 'close');
}

export function hasUnreadBody({ headers, complete }: IncomingMessage): boolean {
  const { 'content-length': length = '0', 'transfer-encoding': encoding } = headers;
  return !complete && (length !== '0' || encoding !== undefined);
}

function refuseBody(response: ServerResponse, problem: BodyProblem): void {
  if (problem === 'too-large') {
    sendError(response, Status.RESOURCE_EXHAUSTED, 'request body is too large');
  } else if (problem === 'timeout') {
    sendError(response, Status.DEADLINE_EXCEEDED, 'request body did not arrive in time', 408);
  } else if (problem === 'over-budget') {
    sendError(response, Status.RESOURCE_EXHAUSTED, 'too many request bodies are under way', 429);
  } else if (problem === 'invalid-utf8') {
    sendError(response, Status.INVALID_ARGUMENT, 'proto: syntax error: invalid UTF-8');
  } else response.destroy();
}

function unknownMethod({ name, service }: MethodDescriptor): string {
  return `unknown method ${name} for service ${service}`;
}
