/** The public face of a running node. `replica.ts` does the work. */
import { EventEmitter } from 'node:events';
import { NONE, type NodeId, type Role } from '@quorate/raft';
import { RaftNodeError } from './errors.ts';
import type { Goal } from './goals.ts';
import { type Change, type Member, type Peer, toConfChange } from './membership.ts';
import { checkId, checkPeer } from './options.ts';
import type { RaftNodeEvents, Replica } from './replica.ts';

export interface RaftNodeStatus {
  readonly id: NodeId;
  readonly role: Role | 'stopped';
  readonly leader: NodeId | null;
  readonly term: number;
  /** The index of the last command that the machine was given. */
  readonly appliedIndex: number;
  readonly members: readonly Member[];
  /** What is wrong with other nodes, as in the `warning` event. */
  readonly problems: readonly string[];
}

/** Every request works on any node, and rejects with a `RaftNodeError`. */
export class RaftNode<Command = Uint8Array, Result = unknown>
  extends EventEmitter<RaftNodeEvents>
  implements AsyncDisposable
{
  readonly #replica: Replica;

  /** @internal */
  constructor(replica: Replica) {
    super();
    this.#replica = replica;
    // A listener runs in a microtask of its own, so that its exception is not taken for the node's.
    replica.emit = (name, ...details) => queueMicrotask(() => (this as EventEmitter).emit(name, ...details));
  }

  /**
   * Has every node apply `command` once. The commands of one node are applied in the order of the calls.
   * @returns what this node's machine returned for it
   */
  propose(command: Command): Promise<Result> {
    const { signal, settings, proposals } = this.#replica;
    try {
      signal.throwIfAborted();
      const applied = proposals.add(settings.codec.encode(command));
      this.#replica.scheduleRound();
      return applied as Promise<Result>;
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** Resolves once the machine has every command that was acknowledged, on any node, before the call. */
  read(): Promise<void>;
  /** Also runs `query`, while the machine is doing nothing else. It must not wait for another request. */
  read<Value>(query: () => Value): Promise<Awaited<Value>>;
  read(query?: () => unknown): Promise<unknown> {
    const { signal, reads } = this.#replica;
    if (signal.aborted) return Promise.reject(signal.reason);
    this.#replica.scheduleRound();
    return reads.add(query);
  }

  /**
   * Adds a node as a learner, whether it runs yet or not. The leader makes it a voter once it has caught up,
   * which the `membership` event reports. Repeating the call is harmless.
   */
  async addMember(peer: Peer): Promise<void> {
    checkPeer(peer, this.#replica.settings.transport);
    const { id, address } = peer;
    const isAdded = (): boolean => this.#members.some((each) => each.id === id && each.address === address);
    await this.#change({ kind: 'add-learner', id, address }, isAdded);
  }

  /** Removes a node for good, which then stops. Repeating the call is harmless. */
  async removeMember(id: NodeId): Promise<void> {
    checkId(id);
    const isRemoved = (): boolean => this.#replica.membership().get(id)?.role === 'removed';
    try {
      await this.#change({ kind: 'remove-node', id }, isRemoved);
    } catch (error) {
      if ((error as RaftNodeError).code !== 'REMOVED' || id !== this.#replica.settings.id) throw error;
    }
  }

  /** Resolves once this node knows that the voter `to` leads. */
  async transferLeadership(to: NodeId): Promise<void> {
    checkId(to);
    const { raft } = this.#replica;
    await this.read();
    await this.#pursue({
      isReached: (): boolean => {
        if (this.#replica.membership().get(to)?.role === 'voter') return raft.leader === to;
        throw new RaftNodeError('INVALID', `node ${to} is not a voter`);
      },
      attempt: () => void raft.transferLeadership(to),
    });
  }

  /** Takes a snapshot on this node now, for example to shorten its next start. */
  async snapshot(): Promise<void> {
    const { applier, snapshots } = this.#replica;
    const { index } = applier.applied;
    const isTaken = (): boolean => (snapshots.newest?.meta.index ?? 0) >= index;
    await this.#pursue({
      isReached: () => isTaken() && !applier.isTakingSnapshot,
      attempt: () => void (isTaken() || applier.isTakingSnapshot || applier.requestSnapshot()),
    });
  }

  /** This node's own view, which may be out of date unless it follows a `read`. */
  status(): RaftNodeStatus {
    const { settings, raft, signal, applier, peers } = this.#replica;
    return {
      id: settings.id,
      role: signal.aborted ? 'stopped' : raft.role,
      leader: signal.aborted || raft.leader === NONE ? null : raft.leader,
      term: raft.term,
      appliedIndex: applier.ledger.commandIndex,
      members: this.#members,
      problems: peers.problems,
    };
  }

  /** Rejects the pending requests, and resolves once the machine is idle and the folder and port are free. */
  stop(): Promise<void> {
    return this.#replica.stop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  get #members(): readonly Member[] {
    return this.#replica.membership().members;
  }

  async #change(change: Change, isMade: () => boolean): Promise<void> {
    // The change is judged by the current membership, which this node may not have yet.
    await this.read();
    await this.#pursue({
      isReached: (): boolean => {
        if (isMade()) return true;
        const objection = this.#replica.membership().objectionTo(change);
        if (objection !== null) throw new RaftNodeError('INVALID', objection);
        return false;
      },
      attempt: () => void this.#replica.raft.proposeConfChange(toConfChange(change)),
    });
  }

  #pursue(goal: Goal): Promise<void> {
    this.#replica.signal.throwIfAborted();
    this.#replica.scheduleRound();
    return this.#replica.goals.add(goal);
  }
}
