/**
 * The rows of the `state` table. They are JSON, since they are rarely read and useful when debugging.
 *
 *   applied   the state that `log` and `meta` reflect, written in the same transaction
 *   manifest  the runs of the index, and the revision up to which they reflect `log`
 *   removal   how far compacted records have been removed
 *   sequence  number of the writer's last job
 */
import type { BackendReader, BackendTransaction } from '../backend/backend.ts';
import { STATE } from './tables.ts';

export const FORMAT = 2;

export interface AppliedState {
  readonly format: number;
  readonly index: number;
  readonly term: number;
  readonly revision: number;
  readonly compactRevision: number;
}

export const TREE_NAMES = ['live', 'deleted', 'leased'] as const;
export type TreeName = (typeof TREE_NAMES)[number];

export interface RunInfo {
  /** Never reused. */
  readonly id: number;
  readonly level: number;
  /** Whether its segments have Bloom filters. */
  readonly filtered: boolean;
  segments: number;
  entries: number;
  /** What the run adds to the number of keys in its tree. */
  delta: number;
  /** Size of its blocks. */
  bytes: number;
  /** The length of its longest key. Runs that earlier builds began lack it. */
  maxKeyBytes?: number;
  /** In the tree `deleted`: the main revisions of the oldest and the newest tombstone. */
  minRevision?: number;
  maxRevision?: number;
}

/** A merge in progress. Reads use its inputs until it is complete. */
export interface Merge {
  readonly tree: TreeName;
  readonly inputs: readonly number[];
  readonly output: RunInfo;
  /** The key at which it resumes, in hexadecimal. */
  from: string;
}

export interface Manifest {
  /** Main revision up to which heads are on disk. */
  watermark: number;
  nextRun: number;
  /** The runs of each tree, newest first. */
  readonly trees: Record<TreeName, RunInfo[]>;
  merge: Merge | null;
  /** Runs that a merge has replaced, and whose rows are still to be deleted. */
  readonly obsolete: number[];
}

export interface RemovalState {
  /** Everything superseded at or below this compact revision is gone; -1 before the first compaction. */
  readonly finished: number;
  /** Target of the removal in progress (0 if none), and the revision at which it resumes. */
  readonly target: number;
  readonly fromMain: number;
  readonly fromSub: number;
}

export const INITIAL_APPLIED: AppliedState = {
  format: FORMAT,
  index: 0,
  term: 0,
  revision: 1,
  compactRevision: -1,
};
export const emptyManifest = (): Manifest => ({
  watermark: 0,
  nextRun: 1,
  trees: { live: [], deleted: [], leased: [] },
  merge: null,
  obsolete: [],
});
export const INITIAL_REMOVAL: RemovalState = { finished: -1, target: 0, fromMain: 0, fromSub: 0 };

type Get = Pick<BackendReader, 'get'>;

function read<T>(reader: Get, name: string, initial: T): T {
  const bytes = reader.get(STATE, Buffer.from(name));
  return bytes === undefined ? initial : (JSON.parse(Buffer.from(bytes).toString()) as T);
}

function write(transaction: BackendTransaction, name: string, value: unknown): void {
  transaction.put(STATE, Buffer.from(name), Buffer.from(JSON.stringify(value)));
}

export const readApplied = (reader: Get): AppliedState => read(reader, 'applied', INITIAL_APPLIED);
export const readManifest = (reader: Get): Manifest => read(reader, 'manifest', emptyManifest());
export const readRemoval = (reader: Get): RemovalState => read(reader, 'removal', INITIAL_REMOVAL);
export const writeApplied = (tx: BackendTransaction, state: AppliedState): void =>
  write(tx, 'applied', state);
export const writeManifest = (tx: BackendTransaction, manifest: Manifest): void =>
  write(tx, 'manifest', manifest);
export const writeRemoval = (tx: BackendTransaction, state: RemovalState): void =>
  write(tx, 'removal', state);
export const readSequence = (reader: Get): number => read(reader, 'sequence', 0);
export const writeSequence = (tx: BackendTransaction, sequence: number): void =>
  write(tx, 'sequence', sequence);
