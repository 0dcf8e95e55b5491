// Client
export { GrpcClient } from './client/client.ts';
export type { ClientCall, ClientCallListener, ClientOptions } from './client/contract.ts';
// Calls within a stream
export { NestedCalls, type NestedSink } from './grpc/nested-calls.ts';
// Handlers
export {
  type CallContext,
  type Handler,
  type HandlerTable,
  type Metadata,
  type ResponseFields,
  Status,
  type StreamCall,
  type StreamHandler,
  type StreamListener,
  type UnaryCall,
  type UnaryHandler,
} from './handler.ts';
export { nodeHttpHandOver } from './http/node-http.ts';
// Plain HTTP on the same port
export type { HttpExchange, HttpExchangeListener, HttpHandOver } from './http-exchange.ts';
// Limits
export { defaultLimits, type Limits, type Rate } from './limits.ts';
// Clock and timers
export { nodeEnv } from './node/env.ts';
// Callers
export { afterHandshake } from './node/handshake-end.ts';
// Delays beyond Node's limit
export { setLongTimer } from './node/timer.ts';
// Server
export {
  type CallObserver,
  type ConnectionEnd,
  defaultKeepalive,
  type GrpcServer,
  type GrpcServerOptions,
  type Keepalive,
  type Listening,
  type ListenOptions,
  type Refusal,
  type RefusalReason,
  type ServerStats,
  type TransportEnv,
} from './options.ts';
export { commonNameIn, commonNameOf, peerAddressOf, remoteAddressOf } from './peer.ts';
export { createGrpcServer } from './server.ts';
export { createSharedGauges } from './shared-gauges.ts';
// For handlers that keep bytes for long
export { unpinned } from './unpinned.ts';
