/**
 * Tells from the member list how far an earlier `member replace` with the same arguments has come.
 *
 * The cluster does not remember whom a learner replaces, so the successor is known by its peer URLs. Nor does
 * it remember whether the old member had a vote. An even number of voters is taken to mean that one is
 * missing.
 */
import type * as wire from '@quorate/proto';
import { badArgs } from '../exit.ts';
import { hex } from '../text/go-values.ts';

export interface Replacement {
  /** The old member's name or ID. */
  readonly word: string;
  /** The successor's; empty if the arguments do not tell. */
  readonly name: string;
  readonly peerURLs: readonly string[];
}

/** With neither, the old member is removed and the new one not yet added. */
export interface Progress {
  /** The old member, if it is still to be removed. */
  readonly target?: wire.Member;
  /** The new one, if it is already added. */
  readonly successor?: wire.Member;
}

export function lacksVoter(members: readonly wire.Member[]): boolean {
  return members.filter(({ isLearner }) => !isLearner).length % 2 === 0;
}

export function addCommand({ name, peerURLs }: Omit<Replacement, 'word'>): string {
  return `'quoratectl member add ${name || 'NAME'} --learner --peer-urls=${peerURLs.join(',')}'`;
}

/** @throws CommandError if the old member's name may as well be mistyped, or be its successor's */
export async function progressOf(
  members: readonly wire.Member[],
  replacement: Replacement,
  answers: (member: wire.Member) => Promise<boolean>,
  isForced: boolean,
): Promise<Progress> {
  const { word, name, peerURLs } = replacement;
  const found = members.filter((member) => member.name === word || hex(member.ID) === word);
  if (found.length > 1) throw badArgs(`several members are called ${JSON.stringify(word)}: give the ID`);
  const [target] = found;
  const successor = members.find(
    (member) =>
      member.peerURLs.toSorted().join() === peerURLs.toSorted().join() &&
      (member.name === name || member.name === '' || name === ''),
  );
  if (target !== undefined) {
    // Once it has started, a successor may bear the old name. Not even --force may remove it in its turn.
    if (target !== successor || target.name !== word) return { target };
    if (target.isLearner && lacksVoter(members) && (await answers(target))) return { successor };
    if (!isForced) return { target };
    // An ID is never reused, so a command with one can be repeated.
    throw badArgs(
      `${JSON.stringify(word)} has that peer URL, and may be the successor from an earlier run: ` +
        `to replace it with --force, give its ID, ${hex(target.ID)}`,
    );
  }
  if (successor !== undefined && (successor.isLearner || (await answers(successor)))) return { successor };
  const added = members.find((member) => member.isLearner && member.name === '');
  // If all answer, no dead member can have been meant. With --force, a live one can.
  const mayBeRemoved = added === undefined && !isForced && lacksVoter(members);
  if (mayBeRemoved && (await Promise.all(members.map(answers))).every(Boolean)) return {};
  const next =
    added === undefined
      ? `run ${addCommand(replacement)} and then this command again`
      : `start its learner and run 'quoratectl member promote ${hex(added.ID)}'`;
  throw badArgs(
    `no member has the name or ID ${JSON.stringify(word)}; if a replacement was interrupted, ${next}`,
  );
}
