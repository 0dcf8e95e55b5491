/** A stream of answers to one request, as an async generator with the server's errors typed. */
import type { ServiceError } from '@grpc/grpc-js';
import type { Init, ServerStreamingMethod } from '@quorate/proto';
import { cancelCall } from './cancel-call.ts';
import { asClientError, ClientError, fromFailedCall } from './errors.ts';
import { type CallOptions, defaults } from './options.ts';
import type { CallKind, RpcClient, ServerStreamCall } from './rpc-client.ts';

export async function* readStream<Q, R>(
  rpc: RpcClient,
  method: ServerStreamingMethod<Q, R>,
  request: Init<Q>,
  kind: CallKind,
  options: CallOptions,
): AsyncGenerator<R, void, void> {
  let renewals = 0;
  const startMs = Date.now();
  const { timeoutMs } = options;
  for (let attempt = 1; ; attempt++) {
    const left = timeoutMs === undefined ? {} : { timeoutMs: timeoutMs - (Date.now() - startMs) };
    const stream = await rpc.openServerStream(method, request, { ...options, ...left });
    let started = false;
    try {
      for await (const response of readResponses(rpc, stream, options)) {
        started = true;
        yield response;
      }
      return;
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      rpc.onFailure(error, stream.endpoint);
      const renewable = rpc.invalidateToken(error, stream.token);
      // Starting over after the first response would deliver data twice.
      if (started) throw error;
      if (renewable && renewals++ < defaults.tokenRenewals) continue;
      const mayRetry = rpc.leavesLearner(error, stream.endpoint) || rpc.shouldRetry(error, kind);
      if (attempt >= defaults.readAttempts || !mayRetry) throw error;
      await rpc.pause(Number.POSITIVE_INFINITY, options.signal);
    }
  }
}

async function* readResponses<R>(
  rpc: RpcClient,
  stream: ServerStreamCall<R>,
  options: CallOptions,
): AsyncGenerator<R, void, void> {
  const { call, decode } = stream;
  const abort = (): void => cancelCall(call);
  options.signal?.addEventListener('abort', abort, { once: true });
  rpc.closed.addEventListener('abort', abort, { once: true });
  // The loop below reports errors. This listener swallows the one caused by the final `cancel`.
  call.on('error', () => {});
  if (options.signal?.aborted || rpc.closed.aborted) abort();
  try {
    for await (const bytes of call) yield decode(bytes as Buffer);
  } catch (error) {
    if (options.signal?.aborted || rpc.closed.aborted) throw rpc.abortError(options.signal);
    if (error instanceof ClientError) throw error;
    throw isServiceError(error) ? fromFailedCall(error, stream) : asClientError(error);
  } finally {
    options.signal?.removeEventListener('abort', abort);
    rpc.closed.removeEventListener('abort', abort);
    cancelCall(call);
  }
}

function isServiceError(error: unknown): error is ServiceError {
  return error instanceof Error && 'code' in error && typeof error.code === 'number' && 'details' in error;
}
