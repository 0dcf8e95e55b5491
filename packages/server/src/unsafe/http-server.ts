/**
 * Reaches the three things that pipelined requests need and that `node:http` has no public way to do.
 *
 * Gain: This is needed for correctness. Requests that wait behind another would otherwise fill the memory, an
 * error could be written into the middle of a response, and a probe that half-closes would get no answer.
 *
 * Fallback: If Node changes, requests are still answered in order, but without these protections.
 *
 * Test: `node-internals.test.ts` fails if any of the three has lost its effect.
 */
import type { Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** Returns the response that is being written to `socket`, if any. */
export function currentResponse(socket: Socket): ServerResponse | null {
  return (socket as Socket & { _httpMessage?: ServerResponse | null })._httpMessage ?? null;
}

/**
 * Makes Node stop reading the connection at its next request, by pretending that much output waits.
 * @returns a function that undoes this
 */
export function pauseReading(response: ServerResponse): () => void {
  const counted = response as ServerResponse & { _onPendingData?(bytes: number): void };
  const bytes = response.req.socket.writableHighWaterMark;
  counted._onPendingData?.(bytes);
  return () => counted._onPendingData?.(-bytes);
}

/** Node ends every socket at a half-close. With this, it does so after the last response. */
export function answerAfterHalfClose(server: Server): void {
  Object.assign(server, { httpAllowHalfOpen: true });
}
