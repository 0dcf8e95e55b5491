/** Which clients' certificates the cluster accepts, among those that lead to a trusted authority. */

/** Plain data, so that it can be sent to a connection thread. Certificates are named by `keyIdOf`. */
export interface ClientRules {
  /** The user of each certificate that the cluster has issued. */
  readonly listed: ReadonlyMap<string, string>;
  readonly revoked: ReadonlySet<string>;
  /** The users whose certificates count only if they are listed. */
  readonly needListing: ReadonlySet<string> | 'all';
}

/** An open connection, by the certificate with which it was made. */
export interface ConnectedClient {
  readonly id: string;
  readonly user: string;
  readonly address: string;
}

export const NO_RULES: ClientRules = { listed: new Map(), revoked: new Set(), needListing: new Set() };

/** Why the certificate with this id and common name does not count, or null. */
export function whyRefused(
  { listed, revoked, needListing }: ClientRules,
  id: string,
  user: string,
): string | null {
  if (revoked.has(id)) return `the certificate ${id} is revoked`;
  if (listed.get(id) === user || (needListing !== 'all' && !needListing.has(user))) return null;
  return `the certificate ${id} is not among those that \`quoratectl cert list\` shows`;
}
