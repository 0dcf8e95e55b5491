/** @quorate/proto: the wire contract. Messages and calls, the error registry, limits. */

export { fileContaining, fileDescriptor, fileWithDependencies, serviceNames } from './descriptors.ts';
export type { ErrorCode, ErrorFact, RetryHint, WatchCancelCode } from './errors.ts';
export {
  errorCodeOf,
  errorCodes,
  errorFacts,
  messageTooLargeText,
  TRY_AGAIN_SUFFIX,
  watchCancelCodeOf,
  watchCancelReasons,
  wireStatus,
} from './errors.ts';
export type { FieldInfo } from './fields.ts';
export { gatewayPaths } from './gateway.ts';
export { enumValues, messageFields } from './gen/fields.ts';
// Every message and enum under its own name; nested ones as `Compare_CompareResult`.
export * from './gen/messages.ts';
export { services } from './gen/services.ts';
export { type Json, type JsonDialect, messageFromJson, messageToJson } from './json.ts';
export { defaultTotalBytes, etcdApi, limits, metadataKeys } from './limits.ts';
export { methods } from './methods.ts';
export { pipeline, RecordKind, RecordWriter, readRecords } from './pipeline.ts';
export {
  appendOwnStatus,
  type OwnStatus,
  type QuorateStatus,
  QuorateStatusMethod,
} from './quorate-status.ts';
export { enumName, type FieldSchema, type MessageSchema, schemaOf } from './schema.ts';
export type {
  BidiStreamingMethod,
  MethodDescriptor,
  ServerStreamingMethod,
  UnaryMethod,
} from './service.ts';
export { GrpcStatus, type GrpcStatusName, grpcStatusName } from './status.ts';
export { type Codec, DecodeError, EMPTY_BYTES, type Init, MAX_DECODE_DEPTH } from './wire.ts';
export { clampToSafeInteger, WireError, WireReader } from './wire-reader.ts';
export {
  sizeBigintField,
  sizeDelimited,
  sizeNumberField,
  sizeUint64,
  sizeVarint,
  WireWriter,
} from './wire-writer.ts';
