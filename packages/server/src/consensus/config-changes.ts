/**
 * Queues configuration changes, since raft allows only one at a time (Raft thesis §4.1).
 *
 * A change is proposed repeatedly until it is applied. Once a copy has succeeded, the others are refused.
 * But one can succeed after another was refused, so such a refusal is reported as a timeout.
 *
 * A change that was safe when it arrived may cost the quorum after another one, or after the leader's death.
 * So it is checked again each time, and by the leader if it was forwarded.
 */
import { decodeConfChange, NONE, type NodeId, type RawNode } from '@quorate/raft';
import type { Env } from '../env.ts';
import type { Proposals } from './proposals.ts';

/** The leader drops a forwarded change silently while another is pending, so it is sent again. */
const CHANGE_RETRY_MS = 1_000;

/**
 * Why a change has become unsafe, or null. `formerLeader` may be dead, even if it still looks connected.
 * After `undecided`, it is asked again in a later turn.
 */
export type Recheck = (formerLeader: NodeId) => Error | null | 'undecided';

interface PendingChange {
  readonly sequence: number;
  readonly recheck: Recheck | null;
  /** The leader when it arrived, or was last sent. */
  leader: NodeId;
  /** When raft last accepted it; null if it has not yet. */
  sent: { readonly atMs: number; readonly term: number } | null;
}

export class ConfigChanges {
  readonly #node: RawNode;
  readonly #proposals: Proposals;
  readonly #env: Env;
  /** Oldest first. Only the first is in flight. */
  readonly #waiting: PendingChange[] = [];

  constructor(node: RawNode, proposals: Proposals, env: Env) {
    this.#node = node;
    this.#proposals = proposals;
    this.#env = env;
  }

  get hasWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  /** Queues a change that is already registered in `Proposals`. */
  add(sequence: number, recheck: Recheck | null): void {
    this.#waiting.push({ sequence, recheck, leader: this.#node.leader, sent: null });
  }

  /**
   * The leader of `term` has dropped a copy of the change `data`. That ends the request only if there is no
   * other copy.
   */
  refused(data: Uint8Array, term: number, error: Error): void {
    const change = this.#waiting[0];
    if (change?.sent?.term !== term || this.#proposals.isInDoubt(change.sequence)) return;
    this.#proposals.take(this.#proposals.origin, change.sequence, data)?.(error, null);
  }

  /**
   * Offers the oldest change to raft. One that was sent before `appliedTerm` is lost, and sent again at once.
   */
  submit(appliedTerm: number): void {
    for (let change = this.#waiting[0]; change !== undefined; change = this.#waiting[0]) {
      const data = this.#proposals.dataOf(change.sequence);
      if (data !== null) {
        const nowMs = this.#env.monotonicMs();
        const { sent } = change;
        const mayArrive = sent !== null && sent.term >= appliedTerm;
        if (mayArrive && nowMs - sent.atMs < CHANGE_RETRY_MS) return;
        const { leader } = this.#node;
        if (leader === NONE) return;
        const refusal = change.recheck?.(change.leader === leader ? NONE : change.leader) ?? null;
        if (refusal === 'undecided') return;
        if (refusal !== null) {
          this.#waiting.shift();
          // While a copy may take effect, it can only time out.
          if (!mayArrive && !this.#proposals.isInDoubt(change.sequence))
            this.#proposals.take(this.#proposals.origin, change.sequence, data)?.(refusal, null);
          continue;
        }
        if (!this.#node.proposeConfChange(decodeConfChange(data)).accepted) return;
        if (mayArrive) this.#proposals.repeated(change.sequence);
        change.leader = leader;
        change.sent = { atMs: nowMs, term: this.#node.term };
        this.#proposals.submitted(change.sequence, nowMs, false);
        return;
      }
      // It was applied or has timed out.
      this.#waiting.shift();
    }
  }
}
