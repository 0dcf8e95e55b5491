/**
 * Reads single fields of certificates and revocation lists.
 *
 * The DER is walked by hand because this runs on the event loop: the ASN.1 library builds a full tree, which
 * takes about 100 ms for a list of 2,000 entries, and by default refuses one of 10,000.
 */
import { hash } from 'node:crypto';

const INTEGER = 0x02;
export const SEQUENCE = 0x30;
export const MALFORMED = 'not a certificate revocation list';

export interface Element {
  readonly tag: number;
  readonly content: Buffer;
  /** The content with the tag and the length before it. */
  readonly whole: Buffer;
}

/** The serial number of a DER certificate: the bytes of the INTEGER, in hexadecimal. */
export function serialOf(certificate: Buffer): string {
  const [signed] = childrenOf(elementsOf(certificate)[0]);
  return integerOf(childrenOf(signed).find(({ tag }) => tag === INTEGER));
}

/**
 * Names the key of a DER certificate, so a renewed certificate keeps its id. It is the first half of the
 * SHA-256 of the subjectPublicKeyInfo, in hexadecimal.
 */
export function keyIdOf(certificate: Buffer): string {
  const [signed] = childrenOf(elementsOf(certificate)[0]);
  // The algorithm, the issuer, the validity and the subject come before it.
  const key = childrenOf(signed).filter(({ tag }) => tag === SEQUENCE)[4]!;
  return hash('sha256', key.whole).slice(0, 32);
}

export function integerOf(element: Element | undefined): string {
  if (element?.tag !== INTEGER) throw new Error(MALFORMED);
  return element.content.toString('hex');
}

export function childrenOf(element: Element | undefined): Element[] {
  if (element?.tag !== SEQUENCE) throw new Error(MALFORMED);
  return elementsOf(element.content);
}

export function elementsOf(bytes: Buffer): Element[] {
  const elements: Element[] = [];
  for (let at = 0; at < bytes.length;) {
    if (at + 2 > bytes.length) throw new Error(MALFORMED);
    const start = at;
    const tag = bytes[at++]!;
    let length = bytes[at++]!;
    if (length >= 0x80) {
      const width = length - 0x80;
      if (width < 1 || width > 4 || at + width > bytes.length) throw new Error(MALFORMED);
      length = bytes.readUIntBE(at, width);
      at += width;
    }
    if (at + length > bytes.length) throw new Error(MALFORMED);
    elements.push({
      tag,
      content: bytes.subarray(at, at + length),
      whole: bytes.subarray(start, at + length),
    });
    at += length;
  }
  return elements;
}
