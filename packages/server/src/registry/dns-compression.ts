/**
 * Name compression (RFC 1035, section 4.1.4), which dns-packet lacks. It more than doubles the addresses in
 * a datagram, and some resolvers never repeat a truncated answer over TCP.
 */
import dns, { type Answer, type Packet, type Question } from 'dns-packet';

export const HEADER_BYTES = 12;
const ANSWER_COUNT_OFFSET = 6;
const POINTER = 0xc000;

/** Encodes a record. The labels that end both its name and the question's become a pointer to the latter. */
export function encodeRecord(record: Answer, question: Question): Buffer {
  const encoded = dns.encode({ answers: [record] }).subarray(HEADER_BYTES);
  const asked = `.${question.name}`;
  let shared = record.name === '.' ? '' : `.${record.name}`;
  while (!asked.endsWith(shared)) shared = shared.replace(/^\.[^.]*/, '');
  if (shared === '') return encoded;
  // With a dot before each label, a name is as long as its encoding without the final zero.
  const sharedBytes = Buffer.byteLength(shared);
  const offsetIn = (name: string): number => Buffer.byteLength(name) + 1 - sharedBytes;
  const pointer = POINTER | (HEADER_BYTES + offsetIn(question.name));
  const at = offsetIn(record.name);
  const rest = encoded.subarray(at + sharedBytes + 1);
  return Buffer.concat([encoded.subarray(0, at), Uint8Array.of(pointer >> 8, pointer), rest]);
}

/**
 * @param head the header and the question
 * @param sections encoded answers, authorities and additional records
 */
export function encodeResponse(head: Packet, sections: readonly [Buffer[], Buffer[], Buffer[]]): Buffer {
  const start = dns.encode(head);
  for (const [at, { length }] of sections.entries())
    start.writeUInt16BE(length, ANSWER_COUNT_OFFSET + 2 * at);
  return Buffer.concat([start, ...sections.flat()]);
}
