/**
 * The Watch service, served from this member's applied state (sem-126). `watch-stream.ts` handles one call;
 * `WatchHub` in `@quorate/mvcc` matches events to watches.
 */

import type { StreamCall, StreamListener } from '@quorate/grpc-server';
import { WatchHub, type WatchStats } from '@quorate/mvcc';
import { COPIES_OF_RECORDS } from '../../apply/range.ts';
import { ThrottledLog } from '../../logging/throttled-log.ts';
import type { ServedMember } from '../../member/views.ts';
import type { ResponseHeader } from '../header.ts';
import { LeaderLossMonitor } from '../leader-loss.ts';
import { IGNORE, OpenCalls } from '../streams.ts';
import type { Service } from '../unary.ts';
import { type OpenWatches, WatchCall } from './watch-stream.ts';

export const WATCH_PATH = '/etcdserverpb.Watch/Watch';

/** Lower bound on the configured interval of progress notifications (sem-122). */
const MIN_PROGRESS_INTERVAL_MS = 100;
const LOG_INTERVAL_MS = 1_000;
/**
 * For revoked permissions, in about 0.1 s. Ending a whole stream is cheap, and its client resumes the rest.
 */
const MAX_CANCELS_PER_TURN = 10_000;

export interface WatchService extends Service {
  stats(): WatchStats;
  openWatches(): Iterable<OpenWatches>;
}

/** What the service needs of a member. */
export type WatchMember = Pick<
  ServedMember,
  | 'env'
  | 'store'
  | 'limits'
  | 'memory'
  | 'throttle'
  | 'leader'
  | 'ended'
  | 'isCutOff'
  | 'onApplied'
  | 'onStoreReplaced'
  | 'onLeaderChange'
>;

export function createWatchService(member: WatchMember, header: ResponseHeader): WatchService {
  const { env } = member;
  const log = new ThrottledLog(env, LOG_INTERVAL_MS);
  const { replays, responses, watches } = member.memory;
  // The transport's own sum lacks HTTP and WebSocket streams, and what is on its way to another thread.
  const isShortOfMemory = (): boolean => replays.isFull || responses.isFull;
  const hub = new WatchHub(member.store, env, {
    isShortOfMemory,
    progressIntervalMs: Math.max(MIN_PROGRESS_INTERVAL_MS, member.limits.watchProgressIntervalMs),
    maxPreviousBytes: member.limits.maxCallBytes / COPIES_OF_RECORDS,
    budget: watches,
    onOversized: (revision) =>
      log.log('oversized', 'warn', 'ended a watch as compacted: its previous values do not fit into memory', {
        revision,
        hint: 'delete fewer keys at a time, or raise --memory-limit',
      }),
  });
  member.onApplied((batch) => hub.publish(batch));
  member.onStoreReplaced(() => hub.storeAdvanced());
  const leaderLoss = new LeaderLossMonitor(member);
  const open = new OpenCalls(member, leaderLoss);
  let cancels = 0;

  function mayCancel(): boolean {
    if (cancels === 0) env.afterPoll(() => (cancels = 0));
    return ++cancels <= MAX_CANCELS_PER_TURN;
  }

  function onNoMemory(peer: string, watches: number): void {
    log.log('no-memory', 'warn', 'refused a watch: the open ones fill their memory', {
      peer,
      'watches-of-stream': watches,
      hint: 'cancel watches that are no longer read, or raise --memory-limit',
    });
  }

  function openCall(call: StreamCall): StreamListener {
    if (open.refuse(call)) return IGNORE;
    const create = (onEnd: () => void) =>
      new WatchCall(call, { member, header, hub, isShortOfMemory, mayCancel, onNoMemory, onEnd });
    const watchCall = open.add(call, create);
    return call.cancelled ? IGNORE : watchCall;
  }

  return {
    handlers: [[WATCH_PATH, { kind: 'stream', open: openCall }]],
    stats: () => hub.stats(),
    openWatches: () => Iterator.from(open.calls).map((call) => (call as WatchCall).openWatches()),
    close() {
      open.close();
      leaderLoss.close();
      hub.close();
    },
  };
}
