/** What the user's service implements. */
import type { Readable } from 'node:stream';
import type { Awaitable } from '@quorate/raft';

/** A machine's whole state: bytes, or a stream or generator of bytes. */
export type SnapshotContent = Uint8Array | AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

export interface Position {
  /** How many commands the cluster has applied, up to this point. It is the same on every node. */
  readonly index: number;
}

/**
 * A deterministic state machine. Its methods run one at a time, and each may return a promise. One that
 * throws stops the node, so `apply` should return an expected failure as its result.
 */
export interface StateMachine<
  Command = Buffer,
  Result = unknown,
  Content extends SnapshotContent = Uint8Array,
> {
  /** @param command bytes may be kept, but must not be changed */
  apply(command: Command, position: Position): Awaitable<Result>;
  /** No command is applied until the content has been read to its end. */
  snapshot(): Awaitable<Content>;
  /** Replaces the whole state. It gets bytes if `snapshot` returned bytes, and otherwise a stream. */
  restore(content: Content extends Uint8Array ? Buffer : Readable, position: Position): unknown;
  /**
   * For a machine that keeps its state on disk: the last index that it has stored, or 0. It is asked once, at
   * the start. Store the index atomically with the effects of `apply` and `restore`.
   */
  appliedIndex?(): Awaitable<number>;
}

/** Turns commands into the bytes of the log, and back. */
export interface Codec<Command> {
  encode(command: Command): Uint8Array;
  decode(data: Buffer): Command;
}

export function jsonCodec<Command>(): Codec<Command> {
  return {
    encode: (command: Command) => Buffer.from(JSON.stringify(command)),
    decode: (data: Buffer) => JSON.parse(data.toString()) as Command,
  };
}
