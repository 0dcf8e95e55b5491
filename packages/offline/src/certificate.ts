/** Client certificates from the authority that `quorate init` has made. */
import { randomBytes } from 'node:crypto';

/** All three are in PEM format. */
export interface UserCertificate {
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
}

/** @param folder that of `quorate init` or `quorate join` */
export async function issueUserCertificate(
  folder: string,
  user: string,
  validityMs: number,
): Promise<UserCertificate> {
  // The ASN.1 libraries take a tenth of a second to load, and no other tool needs them.
  const { Pki } = await import('@quorate/server/pki');
  const pki = new Pki(folder, { wallMs: Date.now, randomBytes });
  return { ...pki.issueUser(user, validityMs), ca: pki.read('client-ca').cert };
}
