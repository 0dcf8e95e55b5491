/**
 * Streaming calls over the gateway. A browser cannot stream a request, so a stream of requests takes a
 * WebSocket. A single request takes `fetch`, which has the backpressure that a snapshot needs.
 */
import { asClientError, type ClientError } from '../base/errors.ts';
import type { ChannelStream, StreamListener } from '../rpc/transport.ts';
import { type GatewayMethod, httpError, lineBytes, requestText } from './messages.ts';

const NORMAL_CLOSURE = 1000;

/** What a stream needs from its channel. */
export interface StreamHost {
  post(body: string, signal: AbortSignal): Promise<Response>;
  openSocket(): WebSocket;
  /** Notes that the connection has failed. @returns the error for the call */
  onNetworkError(cause: unknown, wasSent: boolean): ClientError;
}

export abstract class GatewayStream implements ChannelStream {
  /** Aborted once the stream is over. */
  readonly signal: AbortSignal;
  protected readonly method: GatewayMethod;
  protected readonly host: StreamHost;
  readonly #listener: StreamListener;
  readonly #aborter = new AbortController();

  constructor(method: GatewayMethod, host: StreamHost, listener: StreamListener) {
    this.method = method;
    this.host = host;
    this.#listener = listener;
    this.signal = this.#aborter.signal;
  }

  abstract send(request: Uint8Array): void;
  end(): void {}
  pause(): void {}
  resume(): void {}

  cancel(): void {
    this.#aborter.abort();
  }

  finish(error: ClientError | null): void {
    if (this.signal.aborted) return;
    this.cancel();
    this.#listener.onEnd(error);
  }

  protected onLine(line: string): void {
    if (this.signal.aborted || line.trim() === '') return;
    try {
      this.#listener.onMessage(lineBytes(this.method, line));
    } catch (error) {
      this.finish(asClientError(error));
    }
  }
}

export class SocketStream extends GatewayStream {
  readonly #socket: WebSocket;
  /** Null once the socket has opened. */
  #unsent: string[] | null = [];

  constructor(method: GatewayMethod, host: StreamHost, listener: StreamListener) {
    super(method, host, listener);
    const socket = host.openSocket();
    this.#socket = socket;
    this.signal.addEventListener('abort', () => socket.close());
    socket.addEventListener('open', () => {
      for (const text of this.#unsent!) socket.send(text);
      this.#unsent = null;
    });
    socket.addEventListener('message', ({ data }) => this.onLine(String(data)));
    socket.addEventListener('close', ({ code }) => {
      if (this.signal.aborted) return;
      const cause = new Error(`the WebSocket closed with code ${code}`);
      this.finish(code === NORMAL_CLOSURE ? null : host.onNetworkError(cause, this.#unsent === null));
    });
  }

  send(request: Uint8Array): void {
    const text = requestText(this.method, request);
    if (this.#unsent) this.#unsent.push(text);
    else if (this.#socket.readyState === WebSocket.OPEN) this.#socket.send(text);
  }
}

export class FetchStream extends GatewayStream {
  #paused: PromiseWithResolvers<void> | null = null;

  send(request: Uint8Array): void {
    this.#read(requestText(this.method, request)).then(
      (error) => this.finish(error),
      (cause: unknown) => this.signal.aborted || this.finish(this.host.onNetworkError(cause, true)),
    );
  }

  override pause(): void {
    this.#paused ??= Promise.withResolvers();
  }

  override resume(): void {
    this.#paused?.resolve();
    this.#paused = null;
  }

  async #read(body: string): Promise<ClientError | null> {
    const response = await this.host.post(body, this.signal);
    if (!response.ok) return httpError(response.status, await response.text());
    const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
    let rest = '';
    for (let part = await reader.read(); !part.done; part = await reader.read()) {
      const lines = part.value.split('\n');
      lines[0] = rest + lines[0];
      rest = lines.pop()!;
      for (const line of lines) this.onLine(line);
      await this.#paused?.promise;
    }
    this.onLine(rest);
    return null;
  }
}
