/**
 * Messages as JSON values, driven by the descriptors. Fields have the names and order of the proto file, and
 * zero values are omitted outside oneofs. etcd prints two dialects:
 *
 *                    proto3 (the gateway)    go (etcdctl, which uses Go's encoding/json)
 *   64-bit integer   string                  bigint, printed as bare digits
 *   enum             name                    number
 *   bytes            base64 string           Uint8Array, which the printer streams as base64
 *   oneof member     like any field          wrapped in an object named after the oneof
 */
import { type FieldSchema, goName, schemaOf } from './schema.ts';

export type Json =
  | null
  | boolean
  | number
  | bigint
  | string
  | Uint8Array
  | readonly Json[]
  | { readonly [name: string]: Json };

export type JsonDialect = 'proto3' | 'go';

/**
 * Maps a decoded message. Map fields are not supported; etcd's messages have none.
 * @param typeName fully qualified: `etcdserverpb.PutResponse`
 * @throws TypeError for an unknown type
 */
export function messageToJson(typeName: string, message: object, dialect: JsonDialect): Record<string, Json> {
  const json: Record<string, Json> = {};
  for (const field of schemaOf(typeName).byNumber.values()) {
    const value = (message as Record<string, Json>)[field.property];
    if (value === undefined || (field.oneof === null && isZero(value))) continue;
    const mapped = Array.isArray(value)
      ? value.map((item) => valueToJson(field, item, dialect))
      : valueToJson(field, value, dialect);
    if (dialect === 'go' && field.oneof !== null) json[goName(field.oneof)] = { [field.name]: mapped };
    else json[field.name] = mapped;
  }
  return json;
}

function valueToJson(field: FieldSchema, value: Json, dialect: JsonDialect): Json {
  if (field.kind === 'message') return messageToJson(field.type, value as object, dialect);
  if (dialect === 'go') return value;
  if (typeof value === 'bigint') return String(value);
  if (value instanceof Uint8Array) return value.toBase64();
  return field.enumNames?.get(value as number) ?? value;
}

/**
 * Reads what a gateway has written, for `Codec.encode`. Unknown fields are skipped.
 * @throws for a value that is not of its field's type
 */
export function messageFromJson(typeName: string, json: unknown): Record<string, unknown> {
  if (typeof json !== 'object' || json === null) throw new TypeError(`${typeName} is not an object`);
  const { byName } = schemaOf(typeName);
  const message: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(json)) {
    const field = byName.get(name);
    if (field === undefined || value === null) continue;
    message[field.property] =
      field.label === 'repeated'
        ? (value as unknown[]).map((item) => valueFromJson(field, item))
        : valueFromJson(field, value);
  }
  return message;
}

function valueFromJson(field: FieldSchema, value: unknown): unknown {
  if (field.kind === 'message') return messageFromJson(field.type, value);
  if (field.type === 'bytes') return Uint8Array.fromBase64(value as string);
  if (field.type.endsWith('int64')) return BigInt(value as string);
  return typeof value === 'string' && field.enumNumbers ? field.enumNumbers.get(value) : value;
}

function isZero(value: Json): boolean {
  return value instanceof Uint8Array || Array.isArray(value) ? value.length === 0 : !value;
}
