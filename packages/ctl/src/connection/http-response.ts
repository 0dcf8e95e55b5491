import type { ClientRequest, IncomingMessage } from 'node:http';

/** Waits for the head of the response. Rejects if the request ends without one. */
export function responseTo(request: ClientRequest): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    request.on('response', resolve).on('error', reject);
    // After a status 101, Node closes the request without an error, and no timeout could end it any more.
    request.on('close', () => reject(new Error('the endpoint gave no usable response')));
  });
}
