/**
 * JSON as Go's encoder writes etcd's messages: names of the proto file in its order, zero values left out,
 * 64-bit numbers as bare digits, bytes as base64, and `<`, `>`, `&` escaped.
 */
import { isUtf8 } from 'node:buffer';
import { type Json, messageToJson as toJson } from '@quorate/proto';

export type { Json };

/**
 * Serialises `value` incrementally.
 * @param asText writes fields of bytes as text, or under the name `NAMEBase64` if they are not UTF-8
 */
export function writeJson(value: Json, emit: (text: string) => void, asText = false): void {
  if (typeof value === 'string') emit(quoteJson(value, asText));
  else if (value === null || typeof value !== 'object') emit(String(value));
  else if (value instanceof Uint8Array) {
    if (asText && isUtf8(value)) emit(quoteJson(bufferOf(value).toString(), asText));
    else writeBase64(value, emit);
  } else if (Array.isArray(value)) {
    value.forEach((item, index) => {
      emit(index === 0 ? '[' : ',');
      writeJson(item, emit, asText);
    });
    emit(value.length === 0 ? '[]' : ']');
  } else {
    const entries = Object.entries(value);
    entries.forEach(([name, item], index) => {
      const suffix = asText && item instanceof Uint8Array && !isUtf8(item) ? 'Base64' : '';
      emit(`${index === 0 ? '{' : ','}${quoteJson(name + suffix, asText)}:`);
      writeJson(item, emit, asText);
    });
    emit(entries.length === 0 ? '{}' : '}');
  }
}

/** A multiple of three, so that only the last piece is padded. */
const BASE64_BYTES = 3 * 2 ** 20;

function writeBase64(bytes: Uint8Array, emit: (text: string) => void): void {
  emit('"');
  for (let at = 0; at < bytes.length; at += BASE64_BYTES)
    emit(bufferOf(bytes).toString('base64', at, at + BASE64_BYTES));
  emit('"');
}

const GO_ESCAPES = /[<>&\u2028\u2029]/g;
/** What JSON allows in a string but a terminal acts on: further controls, and changes of direction. */
const TERMINAL_ESCAPES = /[\x7f-\x9f\u2028-\u202e\u2066-\u2069]/g;

function quoteJson(text: string, asText: boolean): string {
  return (asText ? forTerminal : forGo)(JSON.stringify(text));
}

/** The same JSON, with the escapes that Go's encoder adds. */
export function forGo(json: string): string {
  return json.replace(GO_ESCAPES, escapeChar);
}

/** The same JSON, without characters that a terminal acts on. */
export function forTerminal(json: string): string {
  return json.replace(TERMINAL_ESCAPES, escapeChar);
}

function escapeChar(char: string): string {
  return `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`;
}

function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** A message of type `typeName` (`etcdserverpb.PutResponse`). */
export function messageToJson(typeName: string, message: object): { [name: string]: Json } {
  return toJson(typeName, message, 'go');
}
