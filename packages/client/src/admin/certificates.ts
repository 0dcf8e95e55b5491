/** The clients' certificates, and the authority that issues them. */
import type * as wire from '@quorate/proto';
import { toCount } from '../base/bytes.ts';
import { type CallOptions, callOptions } from '../base/options.ts';
import { QUORATE } from '../rpc/own-service.ts';
import type { RpcClient } from '../rpc/rpc-client.ts';

export interface Certificate {
  /** Names the certificate's key: the first 32 hexadecimal digits of the SHA-256 of its public key. */
  readonly id: string;
  readonly user: string;
  readonly expiresAt: Date;
  readonly isRevoked: boolean;
  /** The user who had it issued. Empty if that is unknown, or if authentication was off. */
  readonly issuedBy: string;
  /** Null for a member's own certificate, and for one that was issued below feature level 3. */
  readonly issuedAt: Date | null;
  /** The id of the authority that issued it. Empty if the cluster knows it only from its revocation. */
  readonly authority: string;
  /** The member that holds it as its own certificate for root, or null. */
  readonly memberId: bigint | null;
}

/** The authority of a cluster that `quorate init` or the Helm chart has made. */
export interface CertificateAuthority {
  readonly id: string;
  /** A rotation has begun, so certificates of former authorities work too. */
  readonly isOverlapping: boolean;
  /** A member that has been removed holds its keys, so it should be rotated. */
  readonly isExposed: boolean;
  /** Certificates that the list lacks may work, such as those that an earlier release has issued. */
  readonly acceptsUnlisted: boolean;
  /** The members that have not yet taken the latest step of a rotation. */
  readonly waitingMembers: readonly bigint[];
  /** The users that need a certificate of this authority before the overlap can end. */
  readonly waitingUsers: readonly string[];
}

export interface CertificateList {
  /** In order of user. */
  readonly certificates: readonly Certificate[];
  /** Null if the certificates come from the operator's own authority. */
  readonly authority: CertificateAuthority | null;
}

export interface IssuedCertificate {
  readonly id: string;
  /** In PEM format, as is `ca`. */
  readonly cert: string;
  /** What the client needs to verify the members. */
  readonly ca: string;
}

/** One certificate, by its id or in PEM format, or all certificates of a user. */
export type RevocationTarget =
  { readonly id: string } | { readonly certificate: string } | { readonly user: string };

/**
 * All methods need root. Against etcd, they fail with an error for which `isUnsupported` is true.
 */
export class Certificates {
  readonly #rpc: RpcClient;

  /** @internal */
  constructor(rpc: RpcClient) {
    this.#rpc = rpc;
  }

  /**
   * Has the cluster's authority sign a certificate, and lists it.
   * @param publicKey in PEM format. Each certificate needs a key of its own.
   */
  async issue(
    user: string,
    publicKey: string,
    validityMs: number,
    options: CallOptions = {},
  ): Promise<IssuedCertificate> {
    const request = { user, publicKey, validityMs: Math.round(validityMs) };
    const response = await this.#rpc.unary(QUORATE.CertificateIssue, request, 'write', callOptions(options));
    return { id: response.id, cert: response.certificate, ca: response.authority };
  }

  async list(options: CallOptions = {}): Promise<CertificateList> {
    const response = await this.#rpc.unary(QUORATE.CertificateList, {}, 'read', callOptions(options));
    return {
      certificates: response.certificates.map(toCertificate),
      authority: response.authority === undefined ? null : toAuthority(response.authority),
    };
  }

  /**
   * Every member refuses the certificates from now on, and closes their connections within a second.
   * @returns those among them that the cluster knows
   */
  async revoke(target: RevocationTarget, options: CallOptions = {}): Promise<readonly Certificate[]> {
    const response = await this.#rpc.unary(QUORATE.CertificateRevoke, target, 'write', callOptions(options));
    return response.certificates.map(toCertificate);
  }

  /**
   * Begins to replace the authorities, unless that is under way. `list` says which members it waits for.
   * Certificates of the former authority work until `finishRotation`.
   */
  async rotateAuthority(options: CallOptions = {}): Promise<void> {
    await this.#rpc.unary(QUORATE.AuthorityRotate, {}, 'write', callOptions(options));
  }

  /**
   * Ends the trust in the former authorities. It is refused while a member or a user still needs them. While
   * clients are connected with old certificates, it needs `force`, and the error names them.
   */
  async finishRotation(options: CallOptions & { readonly force?: boolean } = {}): Promise<void> {
    const { force, ...rest } = options;
    const request = { finish: true, force: force === true };
    await this.#rpc.unary(QUORATE.AuthorityRotate, request, 'write', callOptions(rest));
  }
}

function toCertificate(certificate: wire.Certificate): Certificate {
  const { id, user, expiresMs, revoked, authority, memberId, issuedBy, issuedMs } = certificate;
  const issuedAt = issuedMs === 0n ? null : new Date(toCount(issuedMs));
  const expiresAt = new Date(toCount(expiresMs));
  return {
    id,
    user,
    expiresAt,
    isRevoked: revoked,
    issuedBy,
    issuedAt,
    authority,
    memberId: memberId || null,
  };
}

function toAuthority(authority: wire.CertificateAuthority): CertificateAuthority {
  const { id, overlapping, exposed, acceptsUnlisted, waitingMembers, waitingUsers } = authority;
  return {
    id,
    isOverlapping: overlapping,
    isExposed: exposed,
    acceptsUnlisted,
    waitingMembers,
    waitingUsers,
  };
}
