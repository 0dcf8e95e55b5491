/** Backups in an S3 bucket, configured by the environment variables that AWS's own tools read. */
import { createHash, getFips } from 'node:crypto';
import { request as httpRequest } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { buffer } from 'node:stream/consumers';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { S3mini } from 's3mini';
import { ALL_NAMES, type BackupStorage, isInRange, type StoredFile } from '../backup/storage.ts';
import type { Environment } from '../config/environment.ts';
import { ConfigError } from '../config/errors.ts';
import { responseTo } from './http-response.ts';

const REQUEST_TIMEOUT_MS = 60_000;
/** A large file gets longer, so that it still passes a link of 170 kB/s. */
const SLOWEST_BYTES_PER_MS = 170;
/** Bounds the time that a server can claim by announcing a length. */
const MAX_TIMEOUT_MS = 300_000;
/** A restore reads thousands of files, and S3 fails a request now and then. */
const READ_RETRIES_MS = [0, 200, 1_000, 3_000];
/** The most that S3 lists at once. */
const PAGE_OBJECTS = 1_000;
/** About a millisecond of hashing. */
const HASHED_BYTES_PER_TURN = 512 * 1024;

export class S3Storage implements BackupStorage {
  readonly #client: S3mini;
  readonly #bucket: string;
  readonly #prefix: string;

  /**
   * @param signal ends the requests in flight
   * @throws ConfigError if the credentials or the endpoint cannot be used
   */
  constructor(bucket: string, prefix: string, environment: Environment, signal?: AbortSignal) {
    const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = environment;
    if (!accessKeyId || !secretAccessKey) {
      throw new ConfigError('backups in S3 need AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY');
    }
    if (environment.AWS_SESSION_TOKEN) {
      throw new ConfigError('backups in S3 need a permanent access key: AWS_SESSION_TOKEN is not supported');
    }
    const region = environment.AWS_REGION || environment.AWS_DEFAULT_REGION || 'us-east-1';
    const server =
      environment.AWS_ENDPOINT_URL_S3 || environment.AWS_ENDPOINT_URL || `https://s3.${region}.amazonaws.com`;
    if (!/^https?:\/\/[^/@?#]+\/?$/.test(server) || !URL.canParse(server)) {
      throw new ConfigError('AWS_ENDPOINT_URL must be http://HOST[:PORT] or https://HOST[:PORT]');
    }
    this.#bucket = bucket;
    this.#prefix = prefix;
    this.#client = new S3mini({
      accessKeyId,
      secretAccessKey,
      region,
      endpoint: new URL(bucket, server).href,
      fetch: (url, request) => sendAndRetry(String(url), request ?? {}, signal),
    });
  }

  async put(path: string, bytes: Uint8Array): Promise<void> {
    await this.#client.putObject(
      this.#prefix + path,
      bytes,
      undefined,
      undefined,
      await checksumHeader(bytes),
    );
  }

  async get(path: string): Promise<Buffer | null> {
    const read = () => this.#client.getObjectArrayBuffer(this.#prefix + path);
    const bytes = await read().catch(async (first: Error) => {
      if (!isUnreadable(first)) throw first;
      // Nothing must be taken for damaged in an outage, in which this fails too, or in one that has just
      // ended.
      await this.#client.listObjectsPaged('/', this.#prefix, 1);
      return read().catch((error: Error) => {
        throw isUnreadable(error)
          ? Object.assign(new Error(`${error.message} for ${path}`), { code: 'EIO' })
          : error;
      });
    });
    return bytes === null ? null : Buffer.from(bytes);
  }

  async list(stream?: string, range = ALL_NAMES): Promise<StoredFile[]> {
    const folder = this.#prefix + (stream ? `${stream}/` : '');
    // S3 starts after the name given, so give one that comes just before.
    const query = range.from === '' ? {} : { 'start-after': folder + range.from.slice(0, -1) };
    // A server may repeat an object, and the second copy of a segment would be deleted as unused.
    const files = new Map<string, StoredFile>();
    let previous = '';
    let isSorted = true;
    let token: string | undefined;
    do {
      const page = await this.#client.listObjectsPaged('/', folder, PAGE_OBJECTS, token, query);
      if (!page?.objects) throw new Error(`the bucket ${this.#bucket} does not exist`);
      for (const { Key, Size } of page.objects) {
        const name = Key.slice(folder.length);
        isSorted &&= name >= previous;
        previous = name;
        if (isInRange(name, range)) files.set(name, { path: Key.slice(this.#prefix.length), bytes: Size });
      }
      // Some servers list by age, so one name beyond the range does not show that the rest are beyond it too.
      const first = page.objects[0]?.Key.slice(folder.length) ?? '';
      if (isSorted && range.to !== null && first >= range.to) break;
      token = page.nextContinuationToken;
    } while (token);
    return [...files.values()];
  }

  async remove(path: string): Promise<void> {
    await this.#client.deleteObject(this.#prefix + path).catch((error: { status?: number }) => {
      // S3 itself answers 204 for an object that does not exist, but other servers need not.
      if (error.status !== 404) throw error;
    });
  }
}

/**
 * Lets the server refuse an upload that was damaged on the way. A bucket with Object Lock requires it.
 * MD5 is the one checksum that all servers know, but Node lacks it in FIPS mode.
 */
async function checksumHeader(bytes: Uint8Array): Promise<Record<string, string>> {
  if (getFips() === 1) return {};
  const md5 = createHash('md5');
  for (let at = 0; at < bytes.length; at += HASHED_BYTES_PER_TURN) {
    if (at > 0) await nextTurn();
    md5.update(bytes.subarray(at, at + HASHED_BYTES_PER_TURN));
  }
  return { 'content-md5': md5.digest('base64') };
}

/** Repeats a read that failed on the way or in the server. Writes are repeated by the backup itself. */
async function sendAndRetry(
  url: string,
  init: RequestInit,
  signal: AbortSignal | undefined,
): Promise<Response> {
  for (const pauseMs of init.method === 'GET' ? READ_RETRIES_MS : []) {
    const response = await send(url, init, signal).catch(() => null);
    if (response !== null && response.status < 500 && ![408, 429].includes(response.status)) return response;
    await sleep(pauseMs, null, { signal });
  }
  return send(url, init, signal);
}

/**
 * Stands in for `fetch`, which copies every upload twice. Follows no redirect. Reads the whole response, so
 * that the timeout covers the body and the connection can be reused.
 */
async function send(url: string, init: RequestInit, signal: AbortSignal | undefined): Promise<Response> {
  const options = { method: init.method, headers: init.headers as Record<string, string>, signal };
  const request = (url.startsWith('https:') ? httpsRequest : httpRequest)(url, options);
  const timeOut = () => request.destroy(new Error('the S3 server did not answer in time'));
  let timer = setTimeout(timeOut, timeoutMs(init.body instanceof Uint8Array ? init.body.length : 0));
  try {
    const response = await responseTo(request.end(init.body), 'the S3 server');
    clearTimeout(timer);
    timer = setTimeout(timeOut, timeoutMs(Number(response.headers['content-length'] ?? 0)));
    const body = await buffer(response);
    const headers = Object.entries(response.headers).map(([name, value]): [string, string] => [
      name,
      String(value),
    ]);
    return new Response(body.length === 0 ? null : body, { status: response.statusCode as number, headers });
  } finally {
    clearTimeout(timer);
    // After an early answer the upload must not go on, since the caller reuses its bytes.
    if (!request.writableFinished) request.destroy();
  }
}

function timeoutMs(bodyBytes: number): number {
  return Math.min(MAX_TIMEOUT_MS, Math.max(REQUEST_TIMEOUT_MS, bodyBytes / SLOWEST_BYTES_PER_MS));
}

/**
 * A server that finds an object damaged, as MinIO can, fails or breaks off every read of it. An archived one
 * is as little use now.
 */
function isUnreadable(error: Error): boolean {
  const { status = 0, code } = error as { status?: number; code?: string };
  return status >= 500 || code === 'ECONNRESET' || code === 'InvalidObjectState';
}
