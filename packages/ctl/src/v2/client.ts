/** HTTP requests to a cluster's v2 API, with failover between its endpoints. */
import { request as httpRequest } from 'node:http';
import { request as httpsRequest, type RequestOptions } from 'node:https';
import { buffer } from 'node:stream/consumers';
import { getSystemErrorMessage } from 'node:util';
import { responseTo } from '../connection/http-response.ts';
import { quote } from '../text/go-values.ts';
import { encodeRaw } from '../text/raw-text.ts';
import { RequestError, UnavailableError } from './errors.ts';

/** Those that are undefined are left out. */
export type Parameters = Readonly<Record<string, string | number | bigint | boolean | undefined>>;

export interface Request {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  readonly path: string;
  readonly query?: Parameters;
  readonly form?: Parameters;
  readonly json?: object;
  /** For watches: takes the place of the total timeout. */
  readonly signal?: AbortSignal;
  /** Told the `X-Etcd-Index` as soon as the headers are there. */
  readonly onIndex?: (index: number) => void;
}

export interface Response {
  readonly status: number;
  readonly index: number;
  readonly body: string;
}

export interface ClientOptions {
  readonly tls: Pick<RequestOptions, 'ca' | 'cert' | 'key' | 'servername'>;
  /** `name:password`, or empty. */
  readonly credentials: string;
  /** Until one endpoint has sent its headers; 0: no limit. */
  readonly headerTimeoutMs: number;
  /** For one request over all endpoints; 0: no limit. */
  readonly totalTimeoutMs: number;
  readonly debug: (line: string) => void;
}

/** No connection was made, so the request has had no effect. */
class NotSentError extends RequestError {}

const MAX_TIMER_MS = 2 ** 31 - 1;

export class V2Client {
  /** URLs without a closing slash, in the order in which they are tried. */
  endpoints: readonly string[];
  readonly #options: ClientOptions;

  constructor(endpoints: readonly string[], options: ClientOptions) {
    this.endpoints = endpoints;
    this.#options = options;
  }

  /** A change that may have reached a member is never sent again. @throws RequestError */
  async send(request: Request): Promise<Response> {
    const signal = request.signal ?? timeout(this.#options.totalTimeoutMs);
    const reasons: string[] = [];
    for (const endpoint of this.endpoints) {
      const body = bodyOf(request);
      const data = body === undefined ? '' : ` -d ${quote(body)}`;
      this.#options.debug(`cURL Command: curl -X ${request.method} ${urlOf(endpoint, request)}${data}`);
      try {
        const response = await this.sendTo(endpoint, { ...request, signal });
        if (response.status >= 500) throw errorOf(response);
        this.endpoints = [...new Set([endpoint, ...this.endpoints])];
        return response;
      } catch (error) {
        if (signal.aborted) throw new RequestError('context deadline exceeded');
        if (request.method !== 'GET' && !(error instanceof NotSentError)) throw error;
        reasons.push((error as Error).message);
      }
    }
    throw new UnavailableError(reasons);
  }

  /** @returns the JSON of a successful response @throws RequestError */
  async call<T>(method: Request['method'], path: string, json?: object): Promise<T> {
    return resultOf<T>(await this.send({ method, path, ...(json && { json }) }));
  }

  /** One attempt. Credentials go to the client's own endpoints only. @throws RequestError */
  async sendTo(endpoint: string, request: Request): Promise<Response> {
    const { tls, credentials, headerTimeoutMs, totalTimeoutMs } = this.#options;
    const { method, signal = timeout(totalTimeoutMs) } = request;
    const headers: Record<string, string> = {};
    if (request.form) headers['Content-Type'] = 'application/x-www-form-urlencoded';
    if (request.json) headers['Content-Type'] = 'application/json';
    if (credentials !== '' && this.endpoints.includes(endpoint))
      headers.Authorization = `Basic ${Buffer.from(encodeRaw(credentials)).toString('base64')}`;
    const isTls = endpoint.startsWith('https:');
    let isConnected = false;
    let timer: NodeJS.Timeout | undefined;
    try {
      const options = { ...tls, method, headers, signal, agent: false };
      const outgoing = (isTls ? httpsRequest : httpRequest)(urlOf(endpoint, request), options);
      outgoing.on('socket', (socket) => {
        socket.once(isTls ? 'secureConnect' : 'connect', () => {
          isConnected = true;
        });
      });
      const giveUp = () =>
        outgoing.destroy(new Error(`client: endpoint ${endpoint} exceeded header timeout`));
      if (headerTimeoutMs > 0) timer = setTimeout(giveUp, Math.min(headerTimeoutMs, MAX_TIMER_MS));
      const incoming = await responseTo(outgoing.end(bodyOf(request))).finally(() => clearTimeout(timer));
      const index = Number(incoming.headers['x-etcd-index'] ?? 0);
      if (incoming.statusCode === 200) request.onIndex?.(index);
      return { status: incoming.statusCode ?? 0, index, body: String(await buffer(incoming)) };
    } catch (error) {
      throw new (isConnected ? RequestError : NotSentError)(reasonOf(error as Error));
    }
  }
}

/** @throws RequestError unless the response is a success */
export function resultOf<T>(response: Response): T {
  if (response.status >= 300) throw errorOf(response);
  return parseBody<T>(response.body || '{}');
}

export function parseBody<T>(body: string): T {
  try {
    return JSON.parse(body) ?? {};
  } catch {
    throw new RequestError(
      'client: response is invalid json. The endpoint is probably not valid etcd cluster endpoint',
    );
  }
}

function errorOf({ status, body }: Response): RequestError {
  const {
    errorCode,
    message = `unexpected status code ${status}`,
    cause = '',
    index,
  } = parseBody<Record<string, string | number>>(body);
  return new RequestError(
    errorCode === undefined ? `${message}` : `${errorCode}: ${message} (${cause}) [${index}]`,
  );
}

function reasonOf(error: NodeJS.ErrnoException & { address?: string; port?: number }): string {
  if (error instanceof AggregateError) return reasonOf(error.errors[0]);
  if (error.syscall !== 'connect') return error.message;
  return `dial tcp ${error.address}:${error.port}: connect: ${getSystemErrorMessage(error.errno!)}`;
}

function timeout(ms: number): AbortSignal {
  return AbortSignal.timeout(ms > 0 ? Math.min(Math.ceil(ms), MAX_TIMER_MS) : MAX_TIMER_MS);
}

function urlOf(endpoint: string, { path, query = {} }: Request): string {
  const search = encodeParameters(query);
  return endpoint + percentEncode(path, /[^\w.~/$&+,:;=@-]/g) + (search === '' ? '' : `?${search}`);
}

function bodyOf({ form, json }: Request): string | undefined {
  return form ? encodeParameters(form) : JSON.stringify(json);
}

function encodeParameters(parameters: Parameters): string {
  return Object.entries(parameters)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}=${percentEncode(`${value}`, /[^\w.~ -]/g).replaceAll(' ', '+')}`)
    .sort()
    .join('&');
}

function percentEncode(text: string, reserved: RegExp): string {
  const bytes = Buffer.from(encodeRaw(text)).toString('latin1');
  return bytes.replace(
    reserved,
    (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`,
  );
}
