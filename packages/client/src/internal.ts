/** What a member needs to run the recipes in-process. It loads no gRPC library and is not a stable API. */

export { MAX_RESULT_BYTES } from '@quorate/procedures';
export { jsonField, toText } from './base/bytes.ts';
export { repeat } from './base/clock.ts';
export { ClientError, fromStatus, localError } from './base/errors.ts';
export { between, type KeyRange, type KeySelector, keyAfter, prefix, toRange } from './base/range.ts';
export { KeyValue } from './base/response.ts';
export { throwIfAborted } from './base/waiting.ts';
export { isContenderKey } from './concurrency/contender-key.ts';
export { matcherOf } from './inspect/text-match.ts';
export { Kv } from './kv/kv.ts';
export { compare, op } from './kv/txn.ts';
export { type ListingRead, type ListingReader, listedRange, readListing } from './recipes/listing.ts';
export { itemToJson, pushToJson } from './recipes/queue/json.ts';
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
