/**
 * The leader proposes the removal of v2 nodes that are due.
 *
 * This runs with or without --enable-v2: keys must expire whichever member leads. An entry from a deposed
 * leader does no harm, because it names a time and no keys.
 */
import type { Member } from '../member/member.ts';
import { dueKeys, LATEST_MS } from './store/layout.ts';

const INTERVAL_MS = 500;

/** Runs until the member stops. */
export function startV2Expiry(member: Member): void {
  const { env, store } = member;
  let timer = env.setTimer(INTERVAL_MS, check);
  void member.stopped.then(() => timer.cancel());

  /** At this revision no node had a TTL, so an idle member need not look again. */
  let emptyRevision = -1;

  function isAnyDue(nowMs: number): boolean {
    if (store.revision === emptyRevision) return false;
    if (countDue(LATEST_MS) > 0) return countDue(nowMs) > 0;
    emptyRevision = store.revision;
    return false;
  }

  function countDue(atMs: number): number {
    return store.rangeSync({ ...dueKeys(atMs), revision: 0, limit: 0, countOnly: true }).count;
  }

  function check(): void {
    if (member.ended) return;
    const nowMs = Math.floor(env.wallMs());
    const isLeader = member.leader === member.memberId;
    if (!isLeader || !isAnyDue(nowMs)) {
      timer = env.setTimer(INTERVAL_MS, check);
      return;
    }
    member.propose({ kind: 'v2-expire', nowMs }, 0, Number.POSITIVE_INFINITY, (error) => {
      timer = env.setTimer(error === null ? 0 : INTERVAL_MS, check);
    });
  }
}
