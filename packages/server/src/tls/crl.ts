/**
 * The serial numbers in certificate revocation lists (RFC 5280, section 5.1).
 *
 * The file is trusted configuration, as in etcd: its signature and dates are not checked. OpenSSL's own CRL
 * support would lock everybody out once a list is past its next update, or when one CA has no list.
 *
 * The DER is walked by hand because this runs on the event loop: the ASN.1 library builds a full tree, which
 * takes about 100 ms for 2,000 entries, and by default refuses a list of 10,000.
 */
import { decodePem } from '@quorate/go-compat/tls';

const INTEGER = 0x02;
const BIT_STRING = 0x03;
const UTC_TIME = 0x17;
const GENERALIZED_TIME = 0x18;
const SEQUENCE = 0x30;
const MALFORMED = 'not a certificate revocation list';

interface Element {
  readonly tag: number;
  readonly content: Buffer;
}

/**
 * @param file one or more lists, DER or PEM
 * @returns the revoked serial numbers, in the form of `serialOf`
 * @throws Error when any part is malformed
 */
export function parseCrl(file: Buffer): ReadonlySet<string> {
  const blocks = decodePem(file, 'X509 CRL');
  const lists = (blocks.length > 0 ? blocks : [file]).flatMap(elementsOf);
  if (lists.length === 0) throw new Error(MALFORMED);
  return new Set(lists.flatMap(revokedBy));
}

/** The serial number of a DER certificate: the bytes of the INTEGER, in hexadecimal. */
export function serialOf(certificate: Buffer): string {
  const [signed] = childrenOf(elementsOf(certificate)[0]);
  return integerOf(childrenOf(signed).find(({ tag }) => tag === INTEGER));
}

function revokedBy(list: Element): string[] {
  const [signed, , signature] = childrenOf(list);
  const fields = childrenOf(signed);
  // The entries follow thisUpdate and the optional nextUpdate, and are left out when there are none.
  const lastDate = fields.findLastIndex(({ tag }) => tag === UTC_TIME || tag === GENERALIZED_TIME);
  if (lastDate < 0 || signature?.tag !== BIT_STRING) throw new Error(MALFORMED);
  const entries = fields[lastDate + 1];
  return entries?.tag === SEQUENCE ? childrenOf(entries).map((entry) => integerOf(childrenOf(entry)[0])) : [];
}

function integerOf(element: Element | undefined): string {
  if (element?.tag !== INTEGER) throw new Error(MALFORMED);
  return element.content.toString('hex');
}

function childrenOf(element: Element | undefined): Element[] {
  if (element?.tag !== SEQUENCE) throw new Error(MALFORMED);
  return elementsOf(element.content);
}

function elementsOf(bytes: Buffer): Element[] {
  const elements: Element[] = [];
  for (let at = 0; at < bytes.length;) {
    if (at + 2 > bytes.length) throw new Error(MALFORMED);
    const tag = bytes[at++]!;
    let length = bytes[at++]!;
    if (length >= 0x80) {
      const width = length - 0x80;
      if (width < 1 || width > 4 || at + width > bytes.length) throw new Error(MALFORMED);
      length = bytes.readUIntBE(at, width);
      at += width;
    }
    if (at + length > bytes.length) throw new Error(MALFORMED);
    elements.push({ tag, content: bytes.subarray(at, at + length) });
    at += length;
  }
  return elements;
}
