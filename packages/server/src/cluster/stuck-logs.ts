/**
 * Tells a leader whose logs have stopped growing, as on a disk that hangs. Such a member still answers
 * heartbeats and even clients, but adds nothing to a quorum.
 *
 * Nor does one that waits for a snapshot or installs it, and under writes that is where a hung log ends up.
 */
import type { NodeId, Status } from '@quorate/raft';

interface Wait {
  readonly match: number;
  readonly ticks: number;
}

export class StuckLogs {
  readonly #patienceTicks: number;
  /** The members that lack a committed entry. */
  #waits = new Map<NodeId, Wait>();

  constructor(patienceTicks: number) {
    this.#patienceTicks = patienceTicks;
  }

  has(id: NodeId): boolean {
    return (this.#waits.get(id)?.ticks ?? 0) >= this.#patienceTicks;
  }

  /** @param status only a leader's has any progress */
  tick({ progress, hardState }: Status): void {
    const former = this.#waits;
    this.#waits = new Map();
    for (const { id, match } of progress) {
      if (match >= hardState.commit) continue;
      const wait = former.get(id);
      this.#waits.set(id, { match, ticks: wait?.match === match ? wait.ticks + 1 : 0 });
    }
  }
}
