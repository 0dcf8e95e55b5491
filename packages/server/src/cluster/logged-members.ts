/** The membership at the end of a member's log, for the checks that run before the log is replayed. */
import { decodeConfChange, EntryType } from '@quorate/raft';
import type { Wal } from '@quorate/wal';
import { entriesFrom } from '../consensus/wal-storage.ts';
import { decodeChange } from '../membership/change.ts';
import { type MemberInfo, type Members, unstartedMember } from '../membership/members.ts';

export interface LoggedMembers {
  readonly members: readonly MemberInfo[];
  /** Whether any member was ever removed. */
  readonly hasRemovals: boolean;
}

/** Includes uncommitted changes. @param applied the member list at `appliedIndex` */
export function loggedMembers(
  log: Pick<Wal, 'lastIndex' | 'entries'>,
  applied: Members,
  appliedIndex: number,
): LoggedMembers {
  const members = new Map(applied.list().map((member) => [member.id, member]));
  let { hasRemovals } = applied;
  for (const { type, data } of entriesFrom(log, appliedIndex + 1)) {
    const change = type === EntryType.confChange ? decodeChange(decodeConfChange(data)).change : null;
    if (change === null) continue;
    const { id } = change;
    const known = members.get(id);
    if (change.kind === 'bootstrap') members.set(id, { ...change.member, id });
    else if (change.kind === 'remove') hasRemovals = members.delete(id) || hasRemovals;
    else if (change.kind === 'promote') {
      if (known !== undefined) members.set(id, { ...known, isLearner: false });
    } else members.set(id, known ?? { ...unstartedMember(change), isLearner: change.isLearner });
  }
  return { members: [...members.values()], hasRemovals };
}

/** Whether `self` is the only member that its cluster has ever had. */
export function hasAlwaysBeenAlone({ members, hasRemovals }: LoggedMembers, self: bigint): boolean {
  return !hasRemovals && members.length === 1 && members[0]!.id === self;
}
