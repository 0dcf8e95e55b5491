/**
 * Which certificates of a trusted authority may connect.
 *
 * A revoked certificate never may, and that of a removed member counts as revoked. A certificate that the
 * cluster lists for its user may. Any other may too, unless its user needs a listing.
 */
import type { ListedCertificate, MemberFolder } from '../certificates/register.ts';
import type { ServedMember } from '../member/views.ts';
import { ROOT } from '../operation/access.ts';
import type { ClientRules } from '../tls/client-rules.ts';

type Member = Pick<ServedMember, 'certificates' | 'members' | 'auth'>;

/** What a member with `--setup-dir` knows of the authorities that it trusts for clients. */
export interface Trust {
  /** Whether some, or all, have issued no certificate that the cluster does not list. */
  readonly listedOnly: 'none' | 'some' | 'all';
  /** The authorities are kept in a Secret, from which pods and jobs make their own certificates for root. */
  readonly isExternal: boolean;
  /** The id of this member's certificate for root. */
  readonly rootId: string | null;
}

export interface KnownCertificate extends ListedCertificate {
  /** The member that holds it, or 0. */
  readonly memberId: bigint;
}

function removedFolders({ certificates }: Member, ids: ReadonlySet<bigint>): MemberFolder[] {
  return [...certificates.folders].filter(([id]) => !ids.has(id)).map(([, folder]) => folder);
}

const idsOf = (member: Member): Set<bigint> => new Set(member.members().map(({ id }) => id));

/** The users' certificates and the members' own. That of a removed member counts as revoked. */
export function knownCertificates(member: Member): KnownCertificate[] {
  const { certificates, folders } = member.certificates;
  const ids = idsOf(member);
  const known = new Map(Array.from(certificates, ([id, each]) => [id, { ...each, memberId: 0n }]));
  for (const [memberId, { id, user, authority, expiresMs }] of folders) {
    const isRevoked = !ids.has(memberId) || certificates.get(id)?.isRevoked === true;
    known.set(id, { id, user, authority, expiresMs, isRevoked, memberId });
  }
  return [...known.values()];
}

/** @param trust null if the operator's own authority issues the certificates */
export function clientRulesOf(member: Member, trust: Trust | null): ClientRules {
  const known = knownCertificates(member);
  const listed = new Map(known.map(({ id, user }) => [id, user]));
  // It must work before the cluster has listed it, which takes a quorum.
  if (trust?.rootId) listed.set(trust.rootId, ROOT);
  const revoked = new Set(known.filter(({ isRevoked }) => isRevoked).map(({ id }) => id));
  return { listed, revoked, needListing: trust === null ? new Set() : usersWhoNeedListing(member, trust) };
}

/**
 * The users whose certificates are refused unless the cluster lists them. The register names those who have
 * been deleted, or whose certificates were all revoked at once.
 */
export function usersWhoNeedListing(
  member: Member,
  { listedOnly, isExternal }: Trust,
): ClientRules['needListing'] {
  const users = new Set(member.certificates.usersWhoNeedListing);
  // Pods and jobs make their own certificates for root, which nobody lists.
  if (isExternal) return users.difference(new Set([ROOT]));
  // No rightful certificate is missing from the list, so everybody needs a listing.
  if (listedOnly === 'all') return 'all';
  // During a rotation or after a removal, somebody else may hold the key of an authority whose certificates
  // need no listing. As root, they could list one of their own, or add a member, and so outlast the rotation.
  const mayKeyBeLeaked = listedOnly === 'some' || removedFolders(member, idsOf(member)).length > 0;
  if (mayKeyBeLeaked)
    for (const { name, roles } of member.auth.users.values()) if (roles.includes(ROOT)) users.add(name);
  return users;
}

/** Whether a member that has been removed holds the keys of this authority. */
export function isExposed(member: Member, authority: string): boolean {
  const ids = idsOf(member);
  const recipients = member.certificates.rotation?.handover?.members ?? [];
  return (
    recipients.some((id) => !ids.has(BigInt(id))) ||
    removedFolders(member, ids).some((folder) => folder.authority === authority)
  );
}
