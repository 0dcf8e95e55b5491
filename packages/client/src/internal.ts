/** What a member needs to run the recipes in-process. It loads no gRPC library and is not a stable API. */
export { jsonField, toText } from './bytes.ts';
export { ClientError, fromStatus, localError } from './errors.ts';
export { matcherOf } from './inspect/text-match.ts';
export { Kv } from './kv.ts';
export { between, type KeyRange, type KeySelector, keyAfter, prefix, toRange } from './range.ts';
export { type ListingRead, type ListingReader, listedRange, readListing } from './recipes/listing.ts';
export { itemToJson } from './recipes/queue/json.ts';
export {
  checkTarget,
  type HealthRecord,
  parseRegistration,
  parseServiceKey,
  SERVICES_PREFIX,
  serviceKey,
  toInstance,
} from './recipes/service-records.ts';
export { parseRecord, validate } from './recipes/validation.ts';
export { KeyValue } from './response.ts';
export { compare, op } from './txn.ts';
export { throwIfAborted } from './waiting.ts';
