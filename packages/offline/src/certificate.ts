/** Client certificates from the authority that `quorate init` has made. */
import { generateKeyPairSync, randomBytes } from 'node:crypto';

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
  const { Pki } = await import('@quorate/server/pki');
  const pki = new Pki(folder, { wallMs: Date.now, randomBytes });
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return {
    cert: String(await pki.issueUser(user, publicKey, validityMs)),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }),
    ca: pki.read('client-ca').cert,
  };
}
