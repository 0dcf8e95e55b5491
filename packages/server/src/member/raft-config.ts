/** How a member configures raft. */

import type { ConfState, RaftConfig } from '@quorate/raft';
import { electionTicksOf } from '../config/member-config.ts';
import type { MemberStatus } from '../consensus/host.ts';
import { MAX_UNSYNCED_APPENDS } from '../consensus/stragglers.ts';
import type { WalStorage } from '../consensus/wal-storage.ts';

/** The most that raft keeps in memory for a slow follower. The rest is read from the WAL. */
const DEFAULT_TAIL_BYTES = 8 * 1024 * 1024;

export function raftConfigOf(
  { memberId, config, store, env }: Pick<MemberStatus, 'memberId' | 'config' | 'store' | 'env'>,
  storage: WalStorage,
  conf: ConfState,
): RaftConfig {
  return {
    id: memberId,
    storage,
    applied: store.appliedIndex,
    conf,
    random: (bound) => env.randomInt(bound),
    electionTicks: electionTicksOf(config),
    heartbeatTicks: 1,
    preVote: config.preVote,
    earlyCommit: true,
    earlyApply: true,
    maxInflightMessages: MAX_UNSYNCED_APPENDS,
    maxTailBytes: config.raftTailBytes ?? DEFAULT_TAIL_BYTES,
  };
}
