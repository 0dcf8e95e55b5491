/**
 * @quorate/client/core: the client on a transport of the caller's own. It has everything but `connect`, and
 * loads neither a gRPC library nor a module of Node.
 */
export { type Address, parseAddress } from './address.ts';
export * from './api.ts';
export { connectWith } from './connect.ts';
export { connectionFailed, fromStatus, localError } from './errors.ts';
export { rangePages } from './inspect/range-pages.ts';
export type { Settings } from './options.ts';
export type {
  CallHead,
  Cancellable,
  Channel,
  ChannelStream,
  Method,
  StreamListener,
  Transport,
  UnaryListener,
} from './transport.ts';
