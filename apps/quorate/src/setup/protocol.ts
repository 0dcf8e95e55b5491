/**
 * What a joining machine and an invitation say to each other: one POST of JSON, over TLS.
 *
 * The token pins the peer authority, so the joiner knows a member before it sends anything. The token's
 * secret then shows that the joiner was invited.
 */
import { UsageError } from '@quorate/server';
import type { Authorities } from '@quorate/server/pki';
import type { Flags } from './folder.ts';

export interface JoinRequest {
  readonly secret: string;
  /** Random, and kept in the joiner's folder. It lets the first user of a token, and no other, try again. */
  readonly claim: string;
  readonly name: string;
  readonly peerUrl: string;
}

export interface Admission {
  readonly authorities: Authorities;
  /** In hexadecimal. */
  readonly memberId: string;
  /** The client URLs of the voters. */
  readonly endpoints: readonly string[];
  readonly flags: Flags;
}

/** The HTTP status of a refusal that will pass. The body of any refusal is its reason. */
export const TRY_AGAIN = 503;

export const formatToken = (pin: string, secret: string): string => `q1.${pin}.${secret}`;

/** A token may have the quotes that a service's file or a pasted text has left on it. @throws UsageError */
export function parseToken(text: string): { pin: string; secret: string } {
  const token = text.replace(/^[\s'"`‘’“”]+|[\s'"`‘’“”]+$/g, '');
  const [, pin, secret] = /^q1\.([\w-]{43})\.([\w-]{22})$/.exec(token) ?? [];
  if (pin !== undefined && secret !== undefined) return { pin, secret };
  throw new UsageError(
    `--token is not whole: a token begins with "q1." and has 69 letters, digits, dots, dashes and underscores, and this has ${token.length} characters`,
  );
}
