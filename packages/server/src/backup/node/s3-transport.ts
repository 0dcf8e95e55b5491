/**
 * Makes one attempt at a request for the AWS SDK. By itself, the SDK waits without limit, does not repeat a
 * download that breaks off, and takes some error pages for answers.
 */
import http from 'node:http';
import https from 'node:https';
import { addAbortSignal, Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { NodeHttpHandler } from '@smithy/node-http-handler';

/** The bounds of how long a connection may be silent before the request is sent again. */
const MIN_SILENCE_MS = 2_000;
const MAX_SILENCE_MS = 60_000;
/** A large upload gets longer, so that it still passes a link of 170 kB/s. */
const SLOWEST_BYTES_PER_MS = 170;
/** Ends a download that trickles. */
const MAX_DOWNLOAD_MS = 300_000;
const ERROR_DOCUMENT = /^\s*(<\?xml[^>]*>\s*)?<Error[\s>]/;

type Handle = NodeHttpHandler['handle'];

export class S3Transport {
  /** Like TCP's retransmission timeout, it doubles after a timeout, and shrinks while answers are quick. */
  #silenceMs = MIN_SILENCE_MS;

  async handle(...args: Parameters<Handle>): ReturnType<Handle> {
    const beganMs = performance.now();
    try {
      const result = await exchange(this.#silenceMs, ...args);
      this.#allowSilence(Math.max(0.9 * this.#silenceMs, 2 * (performance.now() - beganMs)));
      return result;
    } catch (error) {
      if ((error as Error).name === 'TimeoutError') this.#allowSilence(2 * this.#silenceMs);
      throw error;
    }
  }

  #allowSilence(ms: number): void {
    this.#silenceMs = Math.ceil(Math.min(MAX_SILENCE_MS, Math.max(MIN_SILENCE_MS, ms)));
  }
}

async function exchange(silenceMs: number, ...[request, options]: Parameters<Handle>): ReturnType<Handle> {
  const handler = new NodeHttpHandler({
    // These keep connections open, and use the proxy if NODE_USE_ENV_PROXY says so.
    httpAgent: http.globalAgent,
    httpsAgent: https.globalAgent,
    connectionTimeout: silenceMs,
    socketTimeout: silenceMs,
    requestTimeout: 2 * silenceMs + Number(request.headers['content-length'] ?? 0) / SLOWEST_BYTES_PER_MS,
    throwOnRequestTimeout: true,
  });
  const { response } = await handler.handle(request, options);
  const body = await buffer(addAbortSignal(AbortSignal.timeout(MAX_DOWNLOAD_MS), response.body));
  // S3 can fail after it has sent the status 200. The SDK notices that only if the body's very last bytes are
  // `</Error>`, and never for a download. A proxy may answer with a page of its own.
  const isErrorPage =
    ERROR_DOCUMENT.test(body.toString('latin1', 0, 200)) ||
    (body.length > 0 && response.headers['content-type']?.startsWith('text/html'));
  if (response.statusCode < 300 && isErrorPage) response.statusCode = 503;
  response.body = Readable.from([body]);
  return { response };
}
