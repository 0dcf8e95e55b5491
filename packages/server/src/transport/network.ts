/**
 * The interface through which members reach each other. All three kinds of traffic are best effort:
 *
 *   - Raft messages may be lost, delayed or reordered across kinds. They must never be resent, because a
 *     forwarded proposal that arrives twice is applied twice.
 *   - Snapshots are a raft message plus content that is pulled in chunks, so neither side buffers it.
 *   - Calls have one request and one response. After a failure, the peer may or may not have acted.
 *
 * Listeners hear only from this cluster, possibly from a member whose addition is not applied here yet.
 * `peer-network.ts` is the real implementation and `@quorate/testing` has a simulated one. Both pass
 * `network.contract.ts`.
 */

import type { Done } from '../errors.ts';
import type { MemberKey } from '../membership/member-key.ts';
import type { Process } from './process.ts';

/** Votes, heartbeats and rounds of reads are `control` messages, which never wait behind entries. */
export type MessageKind = 'control' | 'append';

/** A snapshot's content, pulled chunk by chunk. `SnapshotSource` of `@quorate/mvcc` is one. */
export interface SnapshotContent {
  /** One call at a time; null after the last chunk. */
  next(done: (error: Error | null, chunk: Uint8Array | null) => void): void;
  /** Releases the content. Required even after the last chunk, and idempotent. */
  close(): void;
}

export interface PeerReport {
  readonly to: bigint;
  readonly what: 'unreachable' | 'snapshot-ok' | 'snapshot-failed';
}

/**
 * `connected`: `connectedSince` has a value again. `gone`: the peer's connections are closed and its host
 * refuses new ones, so its process has almost certainly ended. That may be repeated, and a host that fails
 * as a whole causes none.
 */
export type Presence = 'connected' | 'gone';

export type CallDone = (error: Error | null, response: Uint8Array | null) => void;

/** Handles a call. It must call `done` exactly once. */
export type CallHandler = (from: bigint, request: Uint8Array, done: CallDone) => void;

/** Receives a snapshot. `done` gets null if it was installed or not needed, or an error to have it resent. */
export type SnapshotListener = (
  from: bigint,
  message: Uint8Array,
  content: SnapshotContent,
  done: Done,
) => void;

/** An encoded raft message, whole or in parts. It is sent without a copy, so its bytes must never change. */
export type OutgoingMessage = Uint8Array | Uint8Array[];

export interface Network {
  /** Queues an encoded raft message. If the queue is full, the message is dropped and that is reported. */
  send(to: bigint, message: OutgoingMessage, kind: MessageKind): void;
  /** Writes the queued messages now, instead of at the end of the turn. */
  flush(): void;
  /**
   * Sends a snapshot, reports the outcome exactly once, and always closes `content`. The caller must wait for
   * the report before sending another to the same member.
   */
  sendSnapshot(to: bigint, message: Uint8Array, content: SnapshotContent): void;
  /** @param done called exactly once: with the response, the peer's error, or a network error or timeout */
  call(to: bigint, method: string, request: Uint8Array, timeoutMs: number, done: CallDone): void;

  /** Messages for this member, in order per sender and kind. The bytes may be kept. */
  onMessage(listener: (from: bigint, message: Uint8Array) => void): void;
  onSnapshot(listener: SnapshotListener): void;
  onCall(method: string, handler: CallHandler): void;
  /** Reports dropped messages and snapshot outcomes, which raft uses for flow control. */
  onReport(listener: (report: PeerReport) => void): void;
  onPresence(listener: (peer: bigint, presence: Presence) => void): void;

  /** Sets the other members and their URLs. Former members are disconnected. */
  setPeers(peers: ReadonlyMap<bigint, readonly string[]>): void;
  /** When the connection to `id` was made, on `env.monotonicMs()`; null while there is none. */
  connectedSince(id: bigint): number | null;
  /** Whether the connection for `append` messages to `id` is down or in doubt, so that one could be lost. */
  isLogDown(id: bigint): boolean;
  /**
   * Asks who answers at the listed URLs of `id`, on a connection of its own. `done` gets null if nobody does.
   */
  probe(id: bigint, done: (process: Process | null) => void): void;
  /** Ends the connections, in both directions, of processes that would no longer be let in. */
  recheck(): void;
  /**
   * The key of a connected peer or of this member, endorsed by this one; null if it is registered already.
   * Only the real network has keys.
   */
  keyToRegister?(id: bigint): MemberKey | null;
  close(): Promise<void>;
}

export const NO_PEERS: Network = {
  send() {},
  flush() {},
  sendSnapshot(_to, _message, content) {
    content.close();
  },
  call(_to, _method, _request, _timeoutMs, done) {
    done(new Error('this cluster has one member'), null);
  },
  onMessage() {},
  onSnapshot() {},
  onCall() {},
  onReport() {},
  onPresence() {},
  setPeers() {},
  connectedSince: () => null,
  isLogDown: () => false,
  probe: (_id, done) => done(null),
  recheck() {},
  async close() {},
};
