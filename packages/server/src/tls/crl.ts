/**
 * The serial numbers in certificate revocation lists (RFC 5280, section 5.1).
 *
 * The file is trusted configuration, as in etcd: its signature and dates are not checked. OpenSSL's own CRL
 * support would lock everybody out once a list is past its next update, or when one CA has no list.
 */
import { decodePem } from '@quorate/go-compat/tls';
import { childrenOf, type Element, elementsOf, integerOf, MALFORMED, SEQUENCE } from './der.ts';

const BIT_STRING = 0x03;
const UTC_TIME = 0x17;
const GENERALIZED_TIME = 0x18;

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

function revokedBy(list: Element): string[] {
  const [signed, , signature] = childrenOf(list);
  const fields = childrenOf(signed);
  // The entries follow thisUpdate and the optional nextUpdate, and are left out when there are none.
  const lastDate = fields.findLastIndex(({ tag }) => tag === UTC_TIME || tag === GENERALIZED_TIME);
  if (lastDate < 0 || signature?.tag !== BIT_STRING) throw new Error(MALFORMED);
  const entries = fields[lastDate + 1];
  return entries?.tag === SEQUENCE ? childrenOf(entries).map((entry) => integerOf(childrenOf(entry)[0])) : [];
}
