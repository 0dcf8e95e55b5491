/** Client certificates that are made without the cluster, which therefore does not list them. */
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { OfflineError } from './errors.ts';

/** All three are in PEM format. */
export interface UserCertificate {
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
}

/**
 * @param folder has `pki/client-ca.crt` and `pki/client-ca.key`
 * @throws OfflineError for the folder of a member whose cluster accepts only listed certificates
 */
export async function issueUserCertificate(
  folder: string,
  user: string,
  validityMs: number,
): Promise<UserCertificate> {
  const { isListedOnly, Pki } = await import('@quorate/server/pki');
  const pki = new Pki(folder, { wallMs: Date.now, randomBytes });
  const isMember = existsSync(pki.pathOf('peer', 'crt')) && !pki.isExternal;
  if (isMember && isListedOnly(pki.issuer('client-ca').certificate))
    throw new OfflineError(
      'bad-flags',
      'this cluster accepts only certificates that it has issued itself: use `quoratectl cert issue`, or `client.certificates.issue`',
    );
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return {
    cert: String(await pki.issueUser(user, publicKey, validityMs)),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }),
    ca: pki.read('client-ca').cert,
  };
}
