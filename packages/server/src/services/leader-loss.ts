/**
 * Ends streams that require a leader (metadata `hasleader: true`) after three election timeouts without one
 * (sem-008). Other streams stay open (sem-009).
 */

import type { CallContext } from '@quorate/grpc-server';
import { LinkedList } from '@quorate/mvcc';
import { metadataKeys } from '@quorate/proto';
import type { Timer } from '../env.ts';
import type { ServedMember } from '../member/views.ts';

const ELECTION_TIMEOUTS_WITHOUT_LEADER = 3;

export class LeaderLossMonitor {
  #streams = new LinkedList<() => void>();
  readonly #member: Pick<ServedMember, 'env' | 'limits' | 'leader' | 'onLeaderChange'>;
  #timer: Timer | null = null;

  constructor(member: Pick<ServedMember, 'env' | 'limits' | 'leader' | 'onLeaderChange'>) {
    this.#member = member;
    member.onLeaderChange((leader) => this.#onLeader(leader));
  }

  /** Calls `onLoss` at most once. Returns a function that unregisters it. */
  watch(call: CallContext, onLoss: () => void): () => void {
    if (call.metadata.get(metadataKeys.hasLeader) !== 'true') return () => {};
    return this.#streams.add(onLoss);
  }

  close(): void {
    this.#timer?.cancel();
    this.#streams = new LinkedList();
  }

  #onLeader(leader: bigint): void {
    this.#timer?.cancel();
    this.#timer = null;
    if (leader !== 0n) return;
    const { env, limits } = this.#member;
    this.#timer = env.setTimer(ELECTION_TIMEOUTS_WITHOUT_LEADER * limits.electionTimeoutMs, () => {
      const streams = this.#streams;
      this.#streams = new LinkedList();
      for (const onLoss of streams) onLoss();
    });
  }
}
