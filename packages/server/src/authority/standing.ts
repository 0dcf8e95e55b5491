/** What the register says about the cluster as a whole: who holds which keys, and who may connect. */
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
  return { listed, revoked, closedUsers: trust === null ? new Set() : closedUsersOf(member, trust) };
}

export function closedUsersOf(member: Member, { listedOnly, isExternal }: Trust): ClientRules['closedUsers'] {
  const closed = new Set(member.certificates.closedUsers);
  if (isExternal) return closed.difference(new Set([ROOT]));
  if (listedOnly === 'all') return 'all';
  // Somebody else may hold the key of an authority whose certificates need no listing. As root, they could
  // list one of their own, or add a member, and so outlast the rotation.
  if (listedOnly === 'some' || removedFolders(member, idsOf(member)).length > 0)
    for (const { name, roles } of member.auth.users.values()) if (roles.includes(ROOT)) closed.add(name);
  return closed;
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
