/** The log entries of the v2 API, and what applying them gives. */

/** The position in this list is the action's number in the log: append only. */
export const WRITE_ACTIONS = [
  'set',
  'create',
  'createInOrder',
  'update',
  'compareAndSwap',
  'delete',
  'compareAndDelete',
] as const;
export type WriteAction = (typeof WRITE_ACTIONS)[number];

/** `ttlSec` of a node that does not expire. Zero is a TTL like any other. */
export const NO_TTL = -1;

export interface V2WriteOperation {
  readonly kind: 'v2-write';
  readonly action: WriteAction;
  /** `/a/b`; the root is the empty string. */
  readonly path: string;
  /** UTF-8. */
  readonly value: Uint8Array;
  readonly dir: boolean;
  readonly recursive: boolean;
  /** Keep the value, and wake no watcher. */
  readonly refresh: boolean;
  /** UTF-8. Empty: not compared. */
  readonly prevValue: Uint8Array;
  /** 0: not compared. */
  readonly prevIndex: bigint;
  readonly ttlSec: number;
  /** The proposer's wall clock, in milliseconds since 1970. */
  readonly nowMs: number;
}

/** Removes nodes whose expiration is at or before `nowMs`, the leader's wall clock. */
export interface V2ExpireOperation {
  readonly kind: 'v2-expire';
  readonly nowMs: number;
}

/** A node as clients see it. */
export interface NodeView {
  readonly key: string;
  readonly value?: string | undefined;
  readonly dir?: true | undefined;
  readonly expiration?: string | undefined;
  readonly ttl?: number | undefined;
  readonly modifiedIndex?: number | undefined;
  readonly createdIndex?: number | undefined;
}

/** One change. Its index is `node.modifiedIndex`. */
export interface V2Event {
  readonly action: Exclude<WriteAction, 'createInOrder'> | 'expire';
  readonly node: NodeView;
  readonly prevNode?: NodeView | undefined;
}

/** Why the tree refuses a request; `../../v2/errors.ts` has the numbers and messages. */
export interface Refusal {
  readonly error:
    | 'KEY_NOT_FOUND'
    | 'COMPARE_FAILED'
    | 'NOT_A_FILE'
    | 'NOT_A_DIRECTORY'
    | 'KEY_EXISTS'
    | 'ROOT_READ_ONLY'
    | 'DIRECTORY_NOT_EMPTY';
  readonly cause: string;
}

export interface V2Outcome {
  readonly kind: 'v2';
  readonly result: V2Event | Refusal;
  /** The v2 index after the entry. */
  readonly index: number;
}

export function isDeletion(action: WriteAction | V2Event['action']): boolean {
  return action === 'delete' || action === 'compareAndDelete' || action === 'expire';
}
