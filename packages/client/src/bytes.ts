/** Conversions between the API's strings and numbers and their wire types. */

/** A key or a value. Text is sent as UTF-8. */
export type Bytes = Uint8Array | string;

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

export function toBytes(value: Bytes): Uint8Array {
  return typeof value === 'string' ? encoder.encode(value) : value;
}

/** Decodes UTF-8. Invalid bytes become replacement characters, and a leading byte order mark is kept. */
export function toText(value: Uint8Array): string {
  return decoder.decode(value);
}

/**
 * Revisions, versions and counts are numbers here: a store would need centuries at a million writes a second
 * to leave the safe integers. Ids stay `bigint`.
 */
export function toCount(value: bigint): number {
  return Number(value);
}
