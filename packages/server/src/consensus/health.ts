/**
 * Judges a member's health from one sample in each tick. `assess` is a pure function, and `leader-watch.ts`
 * takes the samples and acts on the verdicts.
 *
 * Raft replaces only a leader whose heartbeats stop. These faults leave the heartbeats alone:
 *
 *     fault          what is seen                                       verdict
 *     log-stalled    a sync hangs while the followers commit            hand over
 *     log-hung       a sync has hung for long, in any role              warn
 *     store-behind   applying falls ever further behind                 hand over
 *     store-hung     a flush has hung for long, in any role             warn, and hand over
 *     cut-off        entries reach no quorum, as behind a wrong MTU     fall silent
 */
import type { NodeId } from '@quorate/raft';
import { MAX_EXPIRY_BACKLOG } from './backlog.ts';
import { chooseSuccessor, type Follower } from './successor.ts';

/** These times are in election timeouts. */
const TIMEOUTS = {
  /** A leader waits this long for a sync, if the followers are quick. */
  logStalled: 1,
  /** It waits longer if they are slow too, but followers that took longer than this were probably away. */
  maxLogStalled: 5,
  storeBehind: 3,
  /** Under bulk writes, a sound store can take seconds for a flush. */
  hung: 10,
  /** This is enough for new connections to help. */
  cutOff: 3,
} as const;

/** An election takes several syncs, so it is worth it only if the followers' disks are much faster. */
const TICKS_PER_SLOW_FOLLOWER_TICK = 4;

export interface FollowerSample extends Follower {
  /** The last entry that is known to be in its log. */
  readonly match: number;
  /** Whether it has answered within the last election timeout, if only to a heartbeat. */
  readonly isActive: boolean;
  /** Whether messages to it were dropped since the last sample. */
  readonly wasUnreachable: boolean;
  /** Whether it has recently fallen silent as a leader. */
  readonly hasGivenWay: boolean;
}

export interface Sample {
  readonly isLeader: boolean;
  /** Whether an entry of the present term is applied. Until then, a leader serves nothing. */
  readonly hasAppliedTerm: boolean;
  readonly isTransferring: boolean;
  readonly lastIndex: number;
  readonly committedIndex: number;
  readonly appliedIndex: number;
  /** The number of the oldest write to the log that has not returned, or null. */
  readonly awaitedSync: number | null;
  /** The entry for which the store has no room, or null. */
  readonly blockedIndex: number | null;
  /** The member that has last forwarded a write since the last sample, or null. */
  readonly writer: NodeId | null;
  /** Only a leader has any. */
  readonly followers: readonly FollowerSample[];
}

export type Verdict =
  | { readonly action: 'warn'; readonly fault: 'log-hung' | 'store-hung' | 'cut-off' }
  /** The voters are to be asked whether their stores work. Later samples show it in `hasStore`. */
  | { readonly action: 'probe'; readonly fault: 'store-hung' }
  | {
      readonly action: 'hand-over';
      readonly fault: 'log-stalled' | 'store-behind' | 'store-hung';
      readonly to: NodeId;
    }
  | { readonly action: 'fall-silent'; readonly fault: 'cut-off' };

/** Counts the ticks in which the same thing has been awaited. */
interface Wait {
  readonly awaited: number | null;
  readonly ticks: number;
}

export interface Health {
  /** These two are from the last sample. */
  readonly lastIndex: number;
  readonly committedIndex: number;
  readonly log: Wait;
  readonly store: Wait;
  /** The followers that lack a committed entry. Such a member may answer heartbeats, yet adds no vote. */
  readonly followerLogs: ReadonlyMap<NodeId, Wait>;
  /** The ticks until a leader hands over unless its sync ends, or null if it awaits none. */
  readonly stallTicksLeft: number | null;
  /** The ticks of the present backlog in which another member took writes, and its size at the first. */
  readonly behind: { readonly ticks: number; readonly backlog: number };
  /** The followers that could not be reached while nothing was committed, and the ticks without a quorum. */
  readonly cutOff: { readonly ticks: number; readonly unreached: readonly NodeId[] };
}

const NO_WAIT: Wait = { awaited: null, ticks: 0 };

export const HEALTHY: Health = {
  lastIndex: 0,
  committedIndex: 0,
  log: NO_WAIT,
  store: NO_WAIT,
  followerLogs: new Map(),
  stallTicksLeft: null,
  behind: { ticks: 0, backlog: 0 },
  cutOff: { ticks: 0, unreached: [] },
};

/** A part of the next state, with what is to be done about it, if anything. */
type Judged<State> = readonly [State, ...Verdict[]];

/** Returns the next state and the verdicts. A healthy member gets none. */
export function assess(
  before: Health,
  sample: Sample,
  electionTicks: number,
): { readonly health: Health; readonly verdicts: readonly Verdict[] } {
  const [behind, ...onBacklog] = judgeBacklog(before, sample, electionTicks);
  const [stallTicksLeft, ...onStall] = judgeStall(before, sample, electionTicks);
  const [log, ...onLog] = judgeLog(before, sample, electionTicks);
  const [store, ...onStore] = judgeStore(before, sample, electionTicks);
  const [cutOff, ...onLinks] = judgeLinks(before, sample, electionTicks);
  const { lastIndex, committedIndex, followers } = sample;
  const followerLogs = new Map(
    followers
      .filter(({ match }) => match < committedIndex)
      .map(({ id, match }) => [id, waitFor(match, before.followerLogs.get(id))]),
  );
  return {
    health: { lastIndex, committedIndex, log, store, followerLogs, stallTicksLeft, behind, cutOff },
    verdicts: [...onBacklog, ...onStall, ...onLog, ...onStore, ...onLinks],
  };
}

/** A wait counts as hung from its first warning until it ends. */
export function isHung({ ticks }: Wait, electionTicks: number): boolean {
  return ticks >= TIMEOUTS.hung * electionTicks;
}

function waitFor(awaited: number | null, before = NO_WAIT): Wait {
  return { awaited, ticks: awaited !== null && awaited === before.awaited ? before.ticks + 1 : 0 };
}

function isDue(ticks: number, periodTicks: number): boolean {
  return ticks > 0 && ticks % periodTicks === 0;
}

/**
 * A member refuses writes long before it is this far behind, so one whose writes still add to the backlog has
 * a store that keeps up. A backlog that shrinks is the rest of a burst.
 */
function judgeBacklog({ behind }: Health, sample: Sample, electionTicks: number): Judged<Health['behind']> {
  const { isLeader, writer, committedIndex, appliedIndex } = sample;
  const now = committedIndex - appliedIndex;
  const backlog = behind.ticks === 0 ? now : behind.backlog;
  if (!isLeader || now <= MAX_EXPIRY_BACKLOG || now < backlog) return [HEALTHY.behind];
  if (writer === null) return [behind];
  const ticks = behind.ticks + 1;
  const followers = sample.followers.map((each) => ({ ...each, hasStore: each.id === writer }));
  const to = ticks >= TIMEOUTS.storeBehind * electionTicks ? chooseSuccessor(followers, 'store') : null;
  if (to === null) return [{ ticks, backlog }];
  return [HEALTHY.behind, { action: 'hand-over', fault: 'store-behind', to }];
}

/**
 * A leader can get only so far ahead of its own disk (`stragglers.ts`), and then all writes stop (case 21).
 */
function judgeStall(before: Health, sample: Sample, electionTicks: number): Judged<number | null> {
  const { isLeader, awaitedSync, committedIndex, followers } = sample;
  const left = before.stallTicksLeft;
  if (!isLeader || awaitedSync === null) return [null];
  if (left === null || awaitedSync !== before.log.awaited) return [TIMEOUTS.logStalled * electionTicks];
  const areFollowersSlow = committedIndex < before.lastIndex;
  if (areFollowersSlow)
    return [Math.min(left + TICKS_PER_SLOW_FOLLOWER_TICK, TIMEOUTS.maxLogStalled * electionTicks)];
  if (left > 1) return [left - 1];
  // If the transfer fails, the count starts again.
  const to = chooseSuccessor(followers, 'log');
  return to === null ? [null] : [null, { action: 'hand-over', fault: 'log-stalled', to }];
}

/** A slow sync is otherwise reported when it returns, which a hung one never does. */
function judgeLog(before: Health, { awaitedSync }: Sample, electionTicks: number): Judged<Wait> {
  const log = waitFor(awaitedSync, before.log);
  return isDue(log.ticks, TIMEOUTS.hung * electionTicks)
    ? [log, { action: 'warn', fault: 'log-hung' }]
    : [log];
}

/** A leader whose store hangs goes on replicating, but it can neither end a lease nor renew a new one. */
function judgeStore(before: Health, sample: Sample, electionTicks: number): Judged<Wait> {
  const fault = 'store-hung';
  const store = waitFor(sample.blockedIndex, before.store);
  if (isDue(store.ticks, TIMEOUTS.hung * electionTicks)) {
    const warning: Verdict = { action: 'warn', fault };
    return sample.isLeader ? [store, warning, { action: 'probe', fault }] : [store, warning];
  }
  const mayHandOver = isHung(store, electionTicks) && !sample.isTransferring;
  const to = mayHandOver ? chooseSuccessor(sample.followers, 'store') : null;
  return to === null ? [store] : [store, { action: 'hand-over', fault, to }];
}

/**
 * A transfer needs the entries to arrive, and after merely stepping down the longest log may win again. So a
 * leader that is cut off falls silent (case 32). Only dropped messages count, since a new leader would not
 * mend slow disks or slow links.
 *
 * Once a majority has failed like this, the fault is the network's, and further elections would only end
 * reads and lease renewals as well.
 */
function judgeLinks(before: Health, sample: Sample, electionTicks: number): Judged<Health['cutOff']> {
  const { isLeader, committedIndex, lastIndex, hasAppliedTerm } = sample;
  const isStuck = isLeader && committedIndex === before.committedIndex && committedIndex < lastIndex;
  if (!isStuck) return [HEALTHY.cutOff];
  const voters = sample.followers.filter(({ isVoter }) => isVoter);
  const isMajority = (count: number): boolean => 2 * count > voters.length + 1;
  const unreached = voters
    .filter(({ id, wasUnreachable }) => wasUnreachable || before.cutOff.unreached.includes(id))
    .map(({ id }) => id);
  const reachesQuorum = isMajority(1 + voters.length - unreached.length);
  const canOthersElect = isMajority(voters.filter(({ isActive }) => isActive).length);
  const cutOff = { ticks: !reachesQuorum && canOthersElect ? before.cutOff.ticks + 1 : 0, unreached };
  if (!isDue(cutOff.ticks, TIMEOUTS.cutOff * electionTicks)) return [cutOff];
  const stays = hasAppliedTerm && isMajority(1 + voters.filter(({ hasGivenWay }) => hasGivenWay).length);
  return [cutOff, { action: stays ? 'warn' : 'fall-silent', fault: 'cut-off' }];
}
