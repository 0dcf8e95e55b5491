/**
 * The certificates, flags and users of a cluster that has TLS on both ports and knows its callers by
 * certificate.
 */
import { connect, prefix } from '@quorate/client';
import { TestCertificate } from '@quorate/testing';
import { KEY_PREFIX } from './load/operations.ts';

const USER = 'application';

/** PEM. */
export interface Identity {
  readonly cert: string;
  readonly key: string;
}

export interface Security {
  /** For every member. */
  readonly flags: readonly string[];
  /** The user of the load may use only its keys. Compactions need root. */
  readonly callers: { readonly ca: string; readonly identity: Identity; readonly root: Identity };
}

export function makeSecurity(folder: string): Security {
  const ca = TestCertificate.authority(folder, 'benchmark');
  const { certFile, keyFile } = ca.issue('member');
  const identityOf = (user: string): Identity => {
    const { cert, key } = ca.issue(user);
    return { cert, key };
  };
  return {
    flags: ['', 'peer-'].flatMap((port) => [
      `--${port}cert-file=${certFile}`,
      `--${port}key-file=${keyFile}`,
      `--${port}trusted-ca-file=${ca.certFile}`,
      `--${port}client-cert-auth`,
    ]),
    callers: { ca: ca.cert, identity: identityOf(USER), root: identityOf('root') },
  };
}

export async function enableUsers(endpoint: string): Promise<void> {
  const client = connect(endpoint);
  const { auth } = client;
  try {
    await auth.addRole(USER);
    await auth.grantPermission(USER, 'readwrite', prefix(KEY_PREFIX));
    for (const name of [USER, 'root']) {
      await auth.addUser(name, null);
      await auth.grantRole(name, name);
    }
    await auth.enable();
  } finally {
    await client.close();
  }
}
