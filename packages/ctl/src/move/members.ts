/**
 * Finds the members of etcd. The copy may open only when none of them serves, and an address that takes no
 * connections proves that only if it is known to be the member's.
 */
import type { Member } from '@quorate/client/core';
import { hex } from '../text/go-values.ts';
import { failure } from './follower.ts';
import type { Source } from './source.ts';

export interface Members {
  readonly ids: ReadonlySet<bigint>;
  readonly voters: number;
  /** Each member is at one of these. */
  readonly urls: readonly string[];
}

/** @throws CommandError if a member neither answers nor is named in `--from` */
export async function locateMembers(source: Source): Promise<Members> {
  const members = await source.members();
  const urls = [...source.givenUrls];
  const found = await Promise.all(urls.map((url) => source.memberAt(url)));
  const locate = async ({ id, name, clientUrls }: Member): Promise<void> => {
    // A member that is down can only be vouched for. One that has never started has no data to serve.
    if (found.includes(id) || clientUrls.length === 0 || clientUrls.some((url) => urls.includes(url))) return;
    const answers = await Promise.all(clientUrls.map((url) => source.memberAt(url)));
    if (answers.includes(id)) urls.push(clientUrls[answers.indexOf(id)]!);
    else
      throw failure(
        `etcd's member ${name} (${hex(id)}) does not answer at ${clientUrls.join(', ')}, so nothing would show that ` +
          'it has stopped. Add its address to --from: one at which it answers, or that one if it is down',
      );
  };
  await Promise.all(members.map(locate));
  const voters = members.filter(({ isLearner }) => !isLearner).length;
  return { ids: new Set(members.map(({ id }) => id)), voters, urls };
}
