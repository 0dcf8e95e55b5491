/** The public face of a running node. `driver.ts` does the work. */
import { EventEmitter } from 'node:events';
import type { Writable } from 'node:stream';
import type { NodeId } from '@quorate/raft';
import type { Driver, RaftNodeEvents } from './driver.ts';
import { RaftNodeError } from './errors.ts';
import type { Goal } from './goals.ts';
import { type Change, type Peer, toConfChange } from './membership.ts';
import { checkDestination, writeExport } from './node/export-file.ts';
import { checkId, checkPeer } from './options.ts';
import { Request, type RequestOptions } from './request.ts';
import { type RaftNodeStatus, statusOf } from './status.ts';
import { transferTo } from './transfer.ts';

/** Every request works on any node, and rejects with a `RaftNodeError`. */
export class RaftNode<Command = Uint8Array, Result = unknown>
  extends EventEmitter<RaftNodeEvents>
  implements AsyncDisposable
{
  readonly #driver: Driver;

  /** @internal */
  constructor(driver: Driver) {
    super();
    this.#driver = driver;
    // A listener runs in a microtask of its own, so that its exception is not taken for the node's.
    driver.emit = (name, ...details) => queueMicrotask(() => (this as EventEmitter).emit(name, ...details));
  }

  /**
   * Has every node apply `command` once. The commands of one node are applied in the order of the calls.
   * @returns what this node's machine returned for it
   */
  propose(command: Command, options?: RequestOptions): Promise<Result> {
    const { signal, settings, proposals } = this.#driver;
    try {
      signal.throwIfAborted();
      const data = settings.codec.encode(command);
      proposals.checkRoom(data);
      const request = this.#begin(options);
      proposals.add(data, request);
      return request.promise as Promise<Result>;
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** Resolves once the machine has every command that was acknowledged, on any node, before the call. */
  read(options?: RequestOptions): Promise<void>;
  /** Also runs `query`, while the machine is doing nothing else. It must not wait for another request. */
  read<Value>(query: () => Value, options?: RequestOptions): Promise<Awaited<Value>>;
  read(first?: (() => unknown) | RequestOptions, second?: RequestOptions): Promise<unknown> {
    const hasQuery = typeof first === 'function';
    try {
      const request = this.#begin(hasQuery ? second : (first ?? second));
      this.#driver.reads.add(hasQuery ? first : undefined, request);
      return request.promise;
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /**
   * Adds a node as a learner, whether it runs yet or not. The leader makes it a voter once it has caught up,
   * which the `membership` event reports. Repeating the call is harmless.
   */
  async addMember(peer: Peer, options?: RequestOptions): Promise<void> {
    checkPeer(peer, this.#driver.settings.transport);
    const { id, address } = peer;
    const isAdded = (): boolean =>
      this.#driver.membership().members.some((each) => each.id === id && each.address === address);
    await this.#change({ kind: 'add-learner', id, address }, isAdded, options);
  }

  /** Removes a node for good, which then stops. Repeating the call is harmless. */
  async removeMember(id: NodeId, options?: RequestOptions): Promise<void> {
    checkId(id);
    const isRemoved = (): boolean => this.#driver.membership().get(id)?.role === 'removed';
    try {
      await this.#change({ kind: 'remove-node', id }, isRemoved, options);
    } catch (error) {
      if ((error as RaftNodeError).code !== 'REMOVED' || id !== this.#driver.settings.id) throw error;
    }
  }

  /**
   * Resolves once this node knows that the voter `to` leads. It is tried once, because writes pause
   * meanwhile, and not at all if `to` does not answer.
   */
  async transferLeadership(to: NodeId, options?: RequestOptions): Promise<void> {
    checkId(to);
    await this.#pursueAfterRead(() => transferTo(to, this.#driver), options);
  }

  /** Takes a snapshot on this node now, for example to shorten its next start. */
  async snapshot(options?: RequestOptions): Promise<void> {
    const request = this.#begin(options);
    this.#driver.goals.add(this.#snapshotGoal(), request);
    await request.promise;
  }

  /**
   * Takes a snapshot with every command that was acknowledged before the call, and copies it for
   * `importSnapshot`. A `timeoutMs` covers the copying too, whereas the node's `requestTimeoutMs` does not.
   * @param destination a file, which is replaced once the new one is whole and synced, or a stream to end
   */
  async exportSnapshot(destination: string | Writable, options?: RequestOptions): Promise<void> {
    checkDestination(destination);
    // Nobody ticks this request, so only the caller's own time limit and signal end it.
    const request = this.#begin(options);
    request.mayTakeEffect = true;
    const ended = new AbortController();
    const { signal: stopped } = this.#driver;
    const fail = (error: unknown): void => request.reject(stopped.aborted ? stopped.reason : error);
    // A stream may fail while the snapshot is being taken, which would end the process without a listener.
    if (typeof destination !== 'string') destination.on('error', fail);
    const exported = this.#export(destination, { ...options, signal: ended.signal }).then(
      () => request.resolve(undefined),
      fail,
    );
    try {
      await request.promise;
    } finally {
      ended.abort();
      await exported;
    }
  }

  /** This node's own view, which may be out of date unless it follows a `read`. */
  status(): RaftNodeStatus {
    return statusOf(this.#driver);
  }

  /** Rejects the pending requests, and resolves once the machine is idle and the folder and port are free. */
  stop(): Promise<void> {
    return this.#driver.stop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #begin(options: RequestOptions | undefined): Request {
    const { signal, clock, settings, loop } = this.#driver;
    signal.throwIfAborted();
    loop.schedule();
    return new Request(clock, settings.env, options);
  }

  #change(change: Change, isMade: () => boolean, options: RequestOptions | undefined): Promise<unknown> {
    const goal: Goal = {
      isReached: (): boolean => {
        if (isMade()) return true;
        const objection = this.#driver.membership().objectionTo(change);
        if (objection !== null) throw new RaftNodeError('INVALID', objection);
        return false;
      },
      attempt: () => this.#driver.raft.proposeConfChange(toConfChange(change)).accepted,
    };
    return this.#pursueAfterRead(() => goal, options);
  }

  async #export(
    destination: string | Writable,
    options: RequestOptions & { signal: AbortSignal },
  ): Promise<void> {
    await this.#pursueAfterRead(() => this.#snapshotGoal(), options);
    const { settings, snapshots, signal: stopped } = this.#driver;
    const signal = AbortSignal.any([stopped, options.signal]);
    signal.throwIfAborted();
    const { meta, data } = snapshots.newest!;
    const copied = settings.storage.readSnapshot(meta.index, (content) =>
      writeExport(destination, data, content, signal),
    );
    this.#driver.track(copied.catch(() => {}));
    await copied;
  }

  #snapshotGoal(): Goal {
    const { applier, snapshots } = this.#driver;
    const { index } = applier.applied;
    const earlierFailure = snapshots.failure;
    const isTaken = (): boolean => (snapshots.newest?.meta.index ?? 0) >= index;
    return {
      isReached: (): boolean => {
        if (isTaken()) return !snapshots.isTaking;
        if (snapshots.failure !== null && snapshots.failure !== earlierFailure) throw snapshots.failure;
        return false;
      },
      attempt: (): boolean => {
        if (!isTaken() && !snapshots.isTaking) snapshots.request();
        applier.wake();
        return true;
      },
    };
  }

  /** A goal is judged by the cluster's current state, which this node may not have before a read. */
  #pursueAfterRead(goalOf: () => Goal, options: RequestOptions | undefined): Promise<unknown> {
    const { signal, goals, loop } = this.#driver;
    const request = this.#begin(options);
    this.read(options)
      .then(() => {
        signal.throwIfAborted();
        goals.add(goalOf(), request);
        loop.schedule();
      })
      .catch((error: unknown) => request.reject(error));
    return request.promise;
  }
}
