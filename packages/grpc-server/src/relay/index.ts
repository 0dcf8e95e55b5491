/**
 * Runs a transport in one thread and its handlers in another.
 *
 *     sockets ─▶ GrpcServer ─▶ Forwarder ═══ Channel ═══▶ Dispatcher ─▶ handlers, HTTP
 *
 * Read next: `protocol.ts`, `channel.ts`, `forwarder.ts`, `dispatcher.ts`.
 */

export { looksLikeHttp2 } from '../http2/connection.ts';
export { InputBudget } from '../input-budget.ts';
export { SlotList } from '../slot-list.ts';
export { Backlog } from './backlog.ts';
export { Channel } from './channel.ts';
export { Dispatcher, type DispatcherOptions } from './dispatcher.ts';
export type { UnarySink } from './forwarded-call.ts';
export { Forwarder, type ForwarderOptions } from './forwarder.ts';
export { httpHandlers } from './http-dispatch.ts';
export { forwardHttp } from './http-forward.ts';
export { type Method, methodsOf } from './protocol.ts';
