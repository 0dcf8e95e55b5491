/** Tells from the words of grpc-js whether a failed call may have reached a server. */
import type { Call, ServiceError } from '@grpc/grpc-js';
import { type ClientError, connectionFailed, fromStatus, localError } from '../base/errors.ts';

/** How grpc-js words a stream that the other end has cancelled. Our own cancellations read differently. */
const CANCELLED_BY_PEER = 'Call cancelled';

/** How grpc-js words a reset stream or connection, as after too many pings. It is not the server's answer. */
const RESET = /^(Bandwidth exhausted or memory limit exceeded$|Received RST_STREAM with code )/;

/**
 * Whether the call was not sent, because its connection has carried 2^30 before. grpc-js passes on only the
 * words of Node's error.
 */
export function isOutOfStreams({ details }: ServiceError): boolean {
  return RESET.test(details) && details.includes('internal client error: No stream ID is available');
}

/** @param deadline of the call, in epoch ms */
export function fromFailedCall(
  error: ServiceError,
  call: Pick<Call, 'getAuthContext'>,
  endpoint: string,
  deadline: number,
): ClientError {
  const { code, details } = error;
  // The call was never sent, or a server that is stopping has declared that it did not take it. The words
  // alone prove nothing: a proxy may pass them on after it has done the write. An attempt that got a stream
  // has that connection's context, also without TLS.
  const foundNoConnection =
    details.startsWith('No connection established.') && call.getAuthContext() === null;
  if (foundNoConnection || isOutOfStreams(error))
    return connectionFailed([{ endpoint, reason: details.trim() }]);
  // etcd cancels the stream at the deadline, often before our own timer fires.
  if (details === CANCELLED_BY_PEER && Date.now() >= deadline)
    return localError('DEADLINE_EXCEEDED', 'the call did not finish in time', error);
  if (details === CANCELLED_BY_PEER || RESET.test(details))
    return localError('CONNECTION_LOST', details, error);
  return fromStatus(code, details, error);
}
