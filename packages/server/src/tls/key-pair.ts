/** These stand apart from `x509.ts`, so that the published types need none of its libraries. */
import type { KeyObject, X509Certificate } from 'node:crypto';
import type { Env } from '../env.ts';

export interface KeyPair {
  readonly certificate: X509Certificate;
  readonly key: KeyObject;
}

export type IssuingEnv = Pick<Env, 'wallMs' | 'randomBytes'>;
