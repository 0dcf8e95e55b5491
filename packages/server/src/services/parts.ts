/** Builds responses in parts, around bytes that are sent without a copy. See `UnaryCall.replyParts`. */
import { sizeDelimited, WireWriter } from '@quorate/proto';

/** Smaller records are cheaper to copy into a response. */
export const SHARED_RECORD_BYTES = 32 * 1024;

/** A length-delimited field around `content`, which is not copied. */
export function fieldParts(tag: number, content: readonly Uint8Array[]): Uint8Array[] {
  const bytes = lengthOf(content);
  const head = new WireWriter(sizeDelimited(bytes) - bytes);
  head.beginDelimited(tag, bytes);
  return [head.buffer, ...content.filter((part) => part.length > 0)];
}

export function lengthOf(parts: readonly { readonly length: number }[]): number {
  return parts.reduce((sum, { length }) => sum + length, 0);
}
