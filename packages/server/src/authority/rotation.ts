/** How far a replacement of the authorities has come, and what its next step is. */
import type { MemberFolder, Rotation } from '../certificates/register.ts';
import type { ServedMember } from '../member/views.ts';
import { formatId } from '../membership/ids.ts';
import type { MemberInfo } from '../membership/members.ts';
import { isExposed, usersWhoNeedListing } from './access-rules.ts';
import type { OwnAuthority } from './start.ts';

export interface AuthorityStatus {
  readonly id: string;
  readonly isOverlapping: boolean;
  readonly isExposed: boolean;
  /** The members that have not yet reported that their folders are so. */
  readonly waitingMembers: readonly MemberInfo[];
  /** The users that the end of the overlap would lock out. */
  readonly waitingUsers: readonly string[];
}

/** The operator has to do something first, which the message says. */
export class NotReadyError extends Error {
  override readonly name = 'NotReadyError';
}

/** Each rotation of an overlap adds a link to every chain, and verifiers bound the length of those. */
const MAX_LINKS = 4;

export function statusOf(member: ServedMember, own: OwnAuthority): AuthorityStatus {
  const { rotation, folders } = member.certificates;
  const { pki } = own.keeper;
  // A restored cluster knows of no rotation, although its folders may be in the middle of one.
  const id = rotation?.authority ?? pki.authorityId;
  const isOverlapping = rotation === null ? pki.isOverlapping : rotation.handover !== null;
  const isDone = (folder?: MemberFolder): boolean =>
    folder?.authority === id && folder.isOverlapping === isOverlapping;
  return {
    id,
    isOverlapping,
    isExposed: isExposed(member, id),
    waitingMembers: member.members().filter((each) => !isDone(folders.get(each.id))),
    waitingUsers: isOverlapping ? waitingUsersOf(member, own, id) : [],
  };
}

function waitingUsersOf(member: ServedMember, own: OwnAuthority, authority: string): string[] {
  const nowMs = member.env.wallMs();
  const valid = [...member.certificates.certificates.values()].filter(
    ({ isRevoked, expiresMs }) => !isRevoked && expiresMs > nowMs,
  );
  const needListing = usersWhoNeedListing(member, own.trust());
  // A user without a password may have a certificate that was issued before the cluster listed them.
  const unlisted = [...member.auth.users.values()]
    .filter(({ name, noPassword }) => noPassword && needListing !== 'all' && !needListing.has(name))
    .map(({ name }) => name);
  const moved = new Set(valid.filter((each) => each.authority === authority).map(({ user }) => user));
  return [...new Set([...valid.map(({ user }) => user), ...unlisted]).difference(moved)].sort();
}

/**
 * @returns the step that begins a rotation, or null if one is under way that serves the same end
 * @throws NotReadyError
 */
export async function beginningOf(member: ServedMember, own: OwnAuthority): Promise<Rotation | null> {
  const { rotation, folders } = member.certificates;
  const status = statusOf(member, own);
  const willArrive = ({ id }: MemberInfo): boolean =>
    rotation?.handover?.members.includes(String(id)) === true;
  if (status.isOverlapping && !status.isExposed && status.waitingMembers.every(willArrive)) return null;
  const unknown = member.members().filter(({ id }) => !folders.has(id));
  if (unknown.length > 0) throw notReported(unknown, 'could not be sent the new keys');
  const recipients = new Map(member.members().map(({ id }) => [id, folders.get(id)!]));
  const next = await own.keeper.prepareRotation(recipients);
  if (own.keeper.pki.authorityId !== status.id)
    throw new NotReadyError('this member lacks the current authority: ask another');
  if (own.keeper.pki.trusted('peer-ca').length > MAX_LINKS)
    throw new NotReadyError(`${MAX_LINKS} rotations overlap already: finish them first`);
  return { step: (rotation?.step ?? 0) + 1, ...next };
}

/**
 * @returns the step that ends the overlap, or null if there is none
 * @throws NotReadyError
 */
export function endOf(member: ServedMember, own: OwnAuthority): Rotation | null {
  const { id, isOverlapping, waitingMembers, waitingUsers } = statusOf(member, own);
  if (!isOverlapping) return null;
  if (waitingMembers.length > 0) throw notReported(waitingMembers, 'would be cut off');
  if (waitingUsers.length > 0)
    throw new NotReadyError(
      `these users have no certificate of the new authority: ${waitingUsers.join(', ')}. ` +
        'Run `quoratectl cert issue USER` for each, or `quoratectl cert revoke USER` if it needs none',
    );
  return { step: (member.certificates.rotation?.step ?? 0) + 1, authority: id, handover: null };
}

function notReported(members: readonly MemberInfo[], consequence: string): NotReadyError {
  const names = members.map(({ id, name }) => name || formatId(id)).join(', ');
  return new NotReadyError(`these members ${consequence}: ${names}. Start them, or remove them`);
}
