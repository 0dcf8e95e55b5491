/** Answers unparsable HTTP in plain text, as Go's servers do, and closes the connection. */
import type { Socket } from 'node:net';
import { currentResponse } from '../unsafe/http-server.ts';

const REFUSALS: Readonly<Record<string, string>> = {
  HPE_HEADER_OVERFLOW: '431 Request Header Fields Too Large',
  ERR_HTTP_REQUEST_TIMEOUT: '408 Request Timeout',
};

/** Handler for Node's `clientError` event. */
export function onClientError(error: Error & { code?: string }, socket: Socket): void {
  if (socket.destroyed) return;
  const response = currentResponse(socket);
  // The request before the fault is whole and may take effect, so it gets its own answer.
  if (response?.req.complete && !response.headersSent) {
    response.setHeader('Connection', 'close');
    return;
  }
  // Once a response has started, a second status line would corrupt its body.
  if (socket.writable && response?.headersSent !== true) {
    const refusal = REFUSALS[error.code ?? ''] ?? '400 Bad Request';
    socket.write(
      `HTTP/1.1 ${refusal}\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n${refusal}`,
    );
  }
  socket.destroy();
}
