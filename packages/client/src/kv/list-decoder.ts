/**
 * Decodes the answer to a list straight into `KeyValue`s. The generated codec would first make a message with
 * four `bigint`s for each key, which takes most of the time of a list.
 */
import { type Codec, EMPTY_BYTES, RangeResponse, services, WireReader } from '@quorate/proto';
import { concatBytes } from '../base/bytes.ts';
import { KeyValue, type ListResponse } from '../base/response.ts';

const { Range } = services['etcdserverpb.KV'];

/** The tags of `RangeResponse.kvs`, and of the fields of `KeyValue`. */
const Tag = {
  KVS: 18,
  KEY: 10,
  CREATE_REVISION: 16,
  MOD_REVISION: 24,
  VERSION: 32,
  VALUE: 42,
  LEASE: 48,
} as const;

/** `Range`, with this decoder. */
export const LIST = { ...Range, response: { ...RangeResponse, decode } as unknown as Codec<ListResponse> };

function decode(bytes: Uint8Array): ListResponse {
  const reader = new WireReader(bytes);
  const kvs: KeyValue[] = [];
  let otherFields: Uint8Array = EMPTY_BYTES;
  while (reader.more) {
    const start = reader.position;
    const tag = reader.tag('RangeResponse');
    if (tag === Tag.KVS) kvs.push(readKeyValue(reader));
    else {
      reader.skip(tag);
      otherFields = concatBytes(otherFields, bytes.subarray(start, reader.position));
    }
  }
  return { ...RangeResponse.decode(otherFields), kvs };
}

function readKeyValue(reader: WireReader): KeyValue {
  const outer = reader.enter();
  let key: Uint8Array = EMPTY_BYTES;
  let value: Uint8Array = EMPTY_BYTES;
  let createRevision = 0;
  let modRevision = 0;
  let version = 0;
  let lease = 0n;
  while (reader.more) {
    const tag = reader.tag('KeyValue');
    if (tag === Tag.KEY) key = reader.bytes();
    else if (tag === Tag.CREATE_REVISION) createRevision = reader.int64();
    else if (tag === Tag.MOD_REVISION) modRevision = reader.int64();
    else if (tag === Tag.VERSION) version = reader.int64();
    else if (tag === Tag.VALUE) value = reader.bytes();
    else if (tag === Tag.LEASE) lease = reader.int64Exact();
    else reader.skip(tag);
  }
  reader.leave(outer);
  return new KeyValue({ key, value, createRevision, modRevision, version, lease });
}
