/**
 * Copies from etcd until it is disposed of or fails. Revisions come from a watch. etcd reports no changes of
 * leases, users or the compact revision, so `sync` compares those.
 *
 * It keeps nothing that a restart would miss: the copy's revision says where to go on.
 */
import { EventEmitter, once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { allKeys, type WatchEvent } from '@quorate/client/core';
import { hasCode } from '@quorate/client/tools';
import { type Event, Event_EventType, type Init, type MoveLease } from '@quorate/proto';
import { CommandError, ExitCode } from '../exit.ts';
import { isSameAuth } from './auth-watch.ts';
import type { Copy, CopyStatus } from './copy.ts';
import type { EtcdFolders } from './etcd-folders.ts';
import type { Source } from './source.ts';

/** The watch is read on while a request is under way, up to this much. */
const QUEUE_BYTES = 8 * 1024 * 1024;
const EVENT_BYTES = 200;
const LEASES_PER_STEP = 5_000;
const HASH_TIMEOUT_MS = 30 * 60_000;
const HASH_ATTEMPTS = 20;
const RETRY_MS = 250;
const START_AGAIN = 'restore a new snapshot of etcd with --follow, and follow again';
const COMPACTED = `etcd has compacted revisions that the copy still lacks: ${START_AGAIN}`;
const FULL = 'the copy is full: restart its members with a larger --quota-backend-bytes, or compact etcd';

export interface Sides {
  readonly source: Source;
  readonly copy: Copy;
  readonly folders: EtcdFolders;
}

export class Follower implements Disposable {
  /** The copy has all revisions up to this one. */
  revision: number;
  /** Aborted with the reason why it has ended. */
  readonly signal: AbortSignal;
  readonly #sides: Sides;
  readonly #fence: bigint;
  readonly #ended = new AbortController();
  readonly #events = new EventEmitter<{ queued: []; sent: [] }>();
  /** The events of each revision. */
  #queue: Init<Event>[][] = [];
  #queuedBytes = 0;

  /** @param fence that of the cutover, or 0 */
  constructor(sides: Sides, revision: number, fence: bigint, signal: AbortSignal) {
    this.#sides = sides;
    this.revision = revision;
    this.#fence = fence;
    this.signal = AbortSignal.any([signal, this.#ended.signal]);
    for (const work of [this.#read(), this.#write()])
      work.catch((error) => this.#ended.abort(explained(error)));
  }

  [Symbol.dispose](): void {
    this.#ended.abort();
  }

  /** Waits until the copy has `revision`. */
  async reach(revision: number, limit?: AbortSignal): Promise<void> {
    const signal = AbortSignal.any(limit ? [this.signal, limit] : [this.signal]);
    while (this.revision < revision && !signal.aborted)
      await once(this.#events, 'sent', { signal }).catch(() => {});
    signal.throwIfAborted();
  }

  /** Copies the compact revision, the leases, and the users and roles. */
  async sync(): Promise<void> {
    const { source, copy } = this.#sides;
    const status = await copy.status(true);
    const known = Math.max(1, status.compactRevision);
    const oldest = await source.oldestRevision(known, status.revision);
    if (oldest > known) await copy.step({ fence: this.#fence, compactRevision: oldest });
    await this.syncLeases(status);
    if (!(await hasSameAuth(source, status)))
      await copy.send(this.#fence, [{ auth: await source.authRows(this.signal) }]);
  }

  /** @param status with the copy's leases @returns whether they were those of etcd already */
  async syncLeases(status: CopyStatus): Promise<boolean> {
    const wanted = new Map(await this.#sides.source.leases());
    const changes: MoveLease[] = [];
    for (const { id, ttl } of status.leases) {
      if (!wanted.has(id)) changes.push({ id, ttl: 0n });
      else if (wanted.get(id) === ttl) wanted.delete(id);
    }
    for (const [id, ttl] of wanted) changes.push({ id, ttl });
    const steps = Array.from({ length: Math.ceil(changes.length / LEASES_PER_STEP) }, (_, at) => ({
      leases: changes.slice(at * LEASES_PER_STEP, (at + 1) * LEASES_PER_STEP),
    }));
    await this.#sides.copy.send(this.#fence, steps);
    return changes.length === 0;
  }

  async #read(): Promise<void> {
    const { signal } = this;
    const options = { startRevision: this.revision + 1, fragment: true, requireLeader: true, signal };
    let { revision } = this;
    for await (const { events } of this.#sides.source.client.watch(allKeys(), options)) {
      for (const event of events) {
        const { modRevision, key, value } = event.kv;
        // Before 3.5.16, etcd silently leaves out a deletion at the revision that it was compacted at.
        if (modRevision > revision + 1) throw failure(COMPACTED);
        if (modRevision !== revision) this.#queue.push([]);
        revision = modRevision;
        this.#queue.at(-1)!.push(toWire(event));
        this.#queuedBytes += EVENT_BYTES + key.length + value.length;
      }
      this.#events.emit('queued');
      while (this.#queuedBytes > QUEUE_BYTES) await once(this.#events, 'sent', { signal });
    }
  }

  async #write(): Promise<void> {
    while (!this.signal.aborted) {
      while (this.#queue.length === 0) await once(this.#events, 'queued', { signal: this.signal });
      const steps = this.#queue.splice(0).map((events) => ({ events }));
      this.#queuedBytes = 0;
      await this.#sides.copy.send(this.#fence, steps);
      this.revision += steps.length;
      this.#events.emit('sent');
    }
  }
}

/** Every change of a user or role raises the revision, but turning authentication on does not. */
export async function hasSameAuth(source: Source, status: CopyStatus): Promise<boolean> {
  return isSameAuth(await source.authState(), status);
}

/**
 * Compares the hashes of all keys and their history. Both sides go on working meanwhile.
 * @param follower brings the copy to etcd's present revision. Without it, the copy's revision is compared.
 * @throws CommandError if they differ
 */
export async function compareHashes(
  { source, copy }: Sides,
  fence: bigint,
  follower: Follower | null,
  signal: AbortSignal,
): Promise<void> {
  const options = { timeoutMs: HASH_TIMEOUT_MS, signal };
  for (let attempt = 0; attempt < HASH_ATTEMPTS; attempt++) {
    try {
      const own = follower === null ? (await copy.status()).revision : 0;
      // etcd 3.5 hashes a revision that it has been compacted at only if that is not named.
      const named = own === (await source.read()).revision ? 0 : own;
      const theirs = await source.client.maintenance.hashKv(named, options);
      const revision = named || theirs.hashRevision || theirs.header.revision;
      await follower?.reach(revision);
      if (follower === null && revision !== own) continue;
      if (theirs.compactRevision > 0) await copy.step({ fence, compactRevision: theirs.compactRevision });
      const ours = await copy.call((client) => client.maintenance.hashKv(revision, options));
      if (Math.max(0, ours.compactRevision) === Math.max(0, theirs.compactRevision)) {
        if (ours.hash === theirs.hash) return;
        throw failure(`the copy differs from etcd at revision ${revision}: ${START_AGAIN}`);
      }
    } catch (error) {
      // The member that answered was behind the others.
      if (!hasCode(error, 'FUTURE_REVISION')) throw explained(error);
    }
    await sleep(RETRY_MS, undefined, { signal });
  }
  throw failure(`etcd and the copy do not come to the same compact revision: ${START_AGAIN}`);
}

export function failure(message: string): CommandError {
  return new CommandError(ExitCode.ERROR, message);
}

function explained(error: unknown): unknown {
  if (hasCode(error, 'COMPACTED')) return failure(COMPACTED);
  // This may pass, so it does not end `follow`.
  if (hasCode(error, 'NO_SPACE')) return new Error(FULL);
  return hasCode(error, 'MOVE_DIVERGED') ? failure(`the copy differs from etcd: ${START_AGAIN}`) : error;
}

function toWire({ type, kv }: WatchEvent): Init<Event> {
  if (type === 'put') return { kv };
  return { type: Event_EventType.DELETE, kv: { key: kv.key, modRevision: kv.modRevision } };
}
