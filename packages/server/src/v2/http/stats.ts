/** `/v2/stats`: what this member has counted since it started. */

import { timestamp } from '../../apply/v2/layout.ts';
import type { WriteAction } from '../../apply/v2/operations.ts';
import type { ServedMember } from '../../member/views.ts';
import { formatId } from '../../membership/ids.ts';
import type { PeerTraffic } from '../../transport/traffic.ts';
import { HttpError } from '../errors.ts';
import type { WatchHub } from '../watch-hub.ts';

export type TrafficSource = () => Iterable<readonly [id: bigint, traffic: PeerTraffic]>;

const COUNTERS = {
  get: 'gets',
  set: 'sets',
  delete: 'delete',
  update: 'update',
  create: 'create',
  createInOrder: 'create',
  compareAndSwap: 'compareAndSwap',
  compareAndDelete: 'compareAndDelete',
} as const;

export class Stats {
  readonly #member: ServedMember;
  readonly #hub: WatchHub;
  readonly #traffic: TrafficSource;
  readonly #counts: Record<string, number> = {};
  readonly #startedMs: number;
  #leaderSinceMs: number;

  constructor(member: ServedMember, hub: WatchHub, traffic: TrafficSource) {
    this.#member = member;
    this.#hub = hub;
    this.#traffic = traffic;
    this.#startedMs = member.env.wallMs();
    this.#leaderSinceMs = this.#startedMs;
    member.onLeaderChange(() => {
      this.#leaderSinceMs = member.env.wallMs();
    });
    for (const name of Object.values(COUNTERS)) {
      this.#counts[`${name}Success`] = 0;
      this.#counts[`${name}Fail`] = 0;
    }
  }

  count(action: WriteAction | 'get', succeeded: boolean): void {
    this.#counts[COUNTERS[action] + (succeeded ? 'Success' : 'Fail')]!++;
  }

  store(): object {
    return { ...this.#counts, expireCount: this.#hub.expireCount, watchers: this.#hub.size };
  }

  self(): object {
    const { memberId, leader, env } = this.#member;
    const peers = Array.from(this.#traffic(), ([, traffic]) => traffic);
    return {
      name: this.#member.members().find(({ id }) => id === memberId)?.name ?? '',
      id: formatId(memberId),
      state: leader === memberId ? 'StateLeader' : 'StateFollower',
      startTime: timestamp(this.#startedMs),
      leaderInfo: {
        leader: leader === 0n ? '' : formatId(leader),
        uptime: `${Math.round(env.wallMs() - this.#leaderSinceMs) / 1_000}s`,
        startTime: timestamp(this.#leaderSinceMs),
      },
      recvAppendRequestCnt: peers.reduce((sum, { receivedAppends }) => sum + receivedAppends, 0),
      sendAppendRequestCnt: peers.reduce((sum, { sentAppends }) => sum + sentAppends, 0),
    };
  }

  leader(): object {
    const { memberId, leader } = this.#member;
    if (leader !== memberId) throw new HttpError(403, 'not current leader');
    const members = new Set(this.#member.members().map(({ id }) => id));
    const followers: Record<string, object> = {};
    for (const [id, { latencyMs, sentFailures, sentAppends }] of this.#traffic()) {
      if (members.has(id))
        followers[formatId(id)] = {
          latency: latencyMs.summary(),
          counts: { fail: sentFailures, success: sentAppends },
        };
    }
    return { leader: formatId(memberId), followers };
  }
}
