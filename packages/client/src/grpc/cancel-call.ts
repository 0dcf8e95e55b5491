/**
 * Cancels a gRPC call, however new it is.
 *
 * grpc-js takes a few microtasks to start a call. It reports a cancellation that comes meanwhile, but still
 * opens the stream, which both ends then keep for the life of the connection. A second cancel closes it.
 */
export function cancelCall(call: { cancel(): void }): void {
  call.cancel();
  setImmediate(() => call.cancel());
}
