/** Shows v2 requests to `top` and to the audit log, as the calls of v3 are shown. */
import { unescape as unescapePath } from 'node:querystring';
import { Status } from '@quorate/grpc-server';
import type { Env } from '../../env.ts';
import { type Access, ROOT_ONLY, read, write } from '../../operation/access.ts';
import type { ObservedCalls } from '../../services/activity/observed-calls.ts';
import type { Exchange } from './exchange.ts';

const KEYS = '/v2/keys';
const NO_RESPONSE = new Uint8Array(0);
const STATUSES: Readonly<Record<number, Status>> = {
  400: Status.INVALID_ARGUMENT,
  401: Status.PERMISSION_DENIED,
  404: Status.NOT_FOUND,
  409: Status.ALREADY_EXISTS,
  412: Status.FAILED_PRECONDITION,
  429: Status.RESOURCE_EXHAUSTED,
};

/** @returns what to call once the request has been served */
export function observeExchange(exchange: Exchange, calls: ObservedCalls, env: Env): () => void {
  const { request, response, method, peer } = exchange;
  const [startedMs, sentBytes] = [env.monotonicMs(), request.socket.bytesWritten];
  return () => {
    // The query may hold a value.
    const path = unescapePath((request.url ?? '').split('?', 1)[0]!);
    const isKey = path.startsWith(KEYS);
    const isRead = method === 'GET' || method === 'HEAD';
    let access: Access = isRead && !path.startsWith('/v2/auth/') ? [] : ROOT_ONLY;
    if (isKey) access = [(isRead ? read : write)(Buffer.from(path.slice(KEYS.length) || '/'))];
    const requestBytes = (request.url ?? '').length + (Number(request.headers['content-length']) || 0);
    calls.report(
      { path: `${method} ${isKey ? KEYS : path}`, request: null, requestBytes, kind: null, access },
      {
        user: exchange.user,
        peer,
        status: response.statusCode < 400 ? Status.OK : (STATUSES[response.statusCode] ?? Status.UNKNOWN),
        message: '',
        response: NO_RESPONSE,
        responseBytes: request.socket.bytesWritten - sentBytes || 0,
        elapsedMs: env.monotonicMs() - startedMs,
      },
    );
  };
}
