/**
 * The rows of the `state` table. They are JSON, since they are rarely read and useful when debugging.
 *
 *   applied   the state that `log` and `meta` reflect, written in the same transaction
 *   manifest  the runs of the index, and the revision up to which they reflect `log`
 *   removal   how far compacted records have been removed
 *   sequence  number of the writer's last job
 *
 * Each begins with the field `checksum`, which covers the rest. Earlier releases can still parse `applied`,
 * and so tell that the format is too new for them.
 */
import { type BackendReader, type BackendTransaction, corruption } from '../backend/backend.ts';
import { STATE } from '../format/tables.ts';
import { xxh32Of } from '../format/xxh32.ts';

export const FORMAT = 3;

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
  /** The length of its longest key. */
  maxKeyBytes: number;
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

type Get = Pick<BackendReader, 'get' | 'onCorruption'>;

/** A row's text up to the first field after `checksum`. */
function prefixOf(name: string, rest: Uint8Array): string {
  const checksum = xxh32Of(rest, xxh32Of(Buffer.from(name), 0)) >>> 0;
  return `{"checksum":"${checksum.toString(16).padStart(8, '0')}",`;
}
const PREFIX_BYTES = '{"checksum":"00000000",'.length;

function read<T>(reader: Get, name: string, initial: T): T {
  const bytes = reader.get(STATE, Buffer.from(name));
  if (bytes === undefined) return initial;
  const rest = bytes.subarray(PREFIX_BYTES);
  if (Buffer.from(bytes.subarray(0, PREFIX_BYTES)).toString() !== prefixOf(name, rest))
    throw corruption(reader, `its row "${name}" does not match its checksum`);
  return JSON.parse(`{${Buffer.from(rest).toString()}`) as T;
}

function write(transaction: BackendTransaction, name: string, value: object): void {
  const rest = Buffer.from(JSON.stringify(value).slice(1));
  transaction.put(STATE, Buffer.from(name), Buffer.concat([Buffer.from(prefixOf(name, rest)), rest]));
}

const ROW_NAMES = ['applied', 'manifest', 'removal', 'sequence'];

/** A row whose key has changed would seem not to exist. @throws BackendError if any row is damaged */
export function checkState(reader: BackendReader): void {
  const found = ROW_NAMES.filter((name) => read<object | null>(reader, name, null) !== null).length;
  if (found !== reader.rowCount(STATE)) throw corruption(reader, `rows of table ${STATE} are missing`);
}

/** What a conversion takes over from a store of format 1 or 2. */
export interface OlderState {
  readonly applied: AppliedState;
  readonly removal: RemovalState;
}

/** Null unless the store has one of those formats, whose rows are plain JSON. @throws BackendError */
export function readOlderState(reader: BackendReader): OlderState | null {
  const plain = <T>(name: string, initial: T): T => {
    const bytes = reader.get(STATE, Buffer.from(name));
    try {
      return bytes === undefined ? initial : (JSON.parse(Buffer.from(bytes).toString()) as T);
    } catch {
      throw corruption(reader, `its row "${name}" is malformed`);
    }
  };
  const applied = plain('applied', INITIAL_APPLIED);
  const isOlder = (applied.format === 1 || applied.format === 2) && !('checksum' in applied);
  return isOlder ? { applied, removal: plain('removal', INITIAL_REMOVAL) } : null;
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
export const readSequence = (reader: Get): number => read(reader, 'sequence', { sequence: 0 }).sequence;
export const writeSequence = (tx: BackendTransaction, sequence: number): void =>
  write(tx, 'sequence', { sequence });
