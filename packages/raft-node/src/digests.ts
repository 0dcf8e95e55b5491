/**
 * Finds a machine whose state differs from the others'. The leader puts a *check* into the log, each node
 * takes its machine's digest there, and the nodes compare these in their reports.
 */
import { hash } from 'node:crypto';
import type { NodeId } from '@quorate/raft';
import { ELECTION_TICKS } from './clock.ts';
import { messageOf, RaftNodeError } from './errors.ts';
import type { Position } from './machine.ts';
import type { Membership } from './membership.ts';
import type { Settings } from './options.ts';
import { Problem } from './problem.ts';
import type { Digest, Reports } from './reports.ts';

/** A node that is further behind than this many checks is compared once it has caught up. */
const KEPT_DIGESTS = 8;
/** The pause between two checks is this many times as long as a digest takes. */
const PAUSE_FACTOR = 100;

export class Digests {
  /** The last digests of this node, oldest first. */
  own: readonly Digest[] = [];
  /** Whether the machine has a state of which no digest was taken since it was loaded. */
  needsCheck: boolean;
  /** The index of the last command before the last check. */
  checkedCommandIndex = 0;
  /** How long the leader waits between two checks. */
  pauseTicks = ELECTION_TICKS;
  readonly failure: Problem;
  readonly mismatch: Problem;
  readonly #settings: Settings;
  readonly #reports: Reports;

  constructor(settings: Settings, reports: Reports, warn: (description: string) => void) {
    this.#settings = settings;
    this.#reports = reports;
    this.needsCheck = settings.machine.digest !== undefined;
    this.failure = new Problem(warn);
    this.mismatch = new Problem(warn);
  }

  onRestored(): void {
    this.needsCheck = this.#settings.machine.digest !== undefined;
  }

  /** Takes the digest at the check `index`, unless nobody is left to compare it with. */
  async take(index: number, position: Position, { members }: Membership): Promise<void> {
    const { machine, env, tickMs, id } = this.#settings;
    const oldest = members.flatMap((each) => (each.id === id ? [] : this.#digestsOf(each.id).slice(0, 1)));
    const isForgotten = oldest.length > 0 && oldest.every((digest) => digest.index > index);
    if (machine.digest === undefined || isForgotten) return;
    this.needsCheck = false;
    this.checkedCommandIndex = position.index;
    const beganMs = env.monotonicMs();
    try {
      const digest = { index, hash: hash('sha256', await machine.digest(position), 'base64url') };
      this.own = [...this.own, digest].slice(-KEPT_DIGESTS);
      this.failure.set(null);
    } catch (error) {
      this.failure.set(`the machine's digest has failed: ${messageOf(error)}`);
    }
    this.pauseTicks = Math.max(ELECTION_TICKS, (PAUSE_FACTOR * (env.monotonicMs() - beganMs)) / tickMs);
  }

  /** @throws RaftNodeError if a quorum of the voters agrees on another state than this node's */
  compare(membership: Membership): void {
    for (const own of this.own) {
      const theirs = membership.members.flatMap(({ id, role }) =>
        this.#digestsOf(id)
          .filter(({ index }) => index === own.index)
          .map((digest) => ({ id, role, hash: digest.hash })),
      );
      const differing = theirs.filter((other) => other.hash !== own.hash);
      const voters = differing.filter(({ role }) => role === 'voter');
      for (const group of Map.groupBy(voters, (other) => other.hash).values()) {
        if (group.length < membership.quorum) continue;
        const hint = 'mend the machine, and replace this node with a new one';
        throw new RaftNodeError('DIVERGED', `${describe(group)} at entry ${own.index} of the log: ${hint}`);
      }
      if (own === this.own.at(-1)) this.mismatch.set(differing.length > 0 ? describe(differing) : null);
    }
  }

  #digestsOf(id: NodeId): readonly Digest[] {
    return this.#reports.lastOf(id)?.digests ?? [];
  }
}

function describe(others: readonly { id: NodeId }[]): string {
  return `the state of this node differs from that of ${others.map(({ id }) => `node ${id}`).join(' and ')}`;
}
