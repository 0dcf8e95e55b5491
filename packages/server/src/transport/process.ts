/** What a process says of itself in a handshake, and who judges that: `../identity/guard.ts`. */

/** The most starts that a lineage names. */
export const LINEAGE_LENGTH = 50;
/** The number of a start and a random number, eight hexadecimal digits each. */
export const START = /^[0-9a-f]{16}$/;

export interface Process {
  /** Random, and new at each start. */
  readonly incarnation: string;
  /** The latest starts of its data folder, the newest first. Empty for a release that keeps none. */
  readonly lineage: readonly string[];
  /** It takes no part in raft yet (`../cluster/formation.ts`). */
  readonly isForming: boolean;
  readonly appliedTerm: number;
  readonly appliedIndex: number;
}

export interface Objection {
  readonly code: 'PEER_BUSY' | 'PEER_DUPLICATE' | 'PEER_COPY';
  readonly message: string;
}

/** A network puts every process to it that claims a peer's id, whichever of the two has dialled. */
export interface ProcessJudge {
  own(): Process;
  /** Why the process is not taken for the member `id`, or null. It changes nothing. */
  check(id: bigint, process: Process): Objection | null;
  /** A handshake has failed because of `check`. */
  onRefused(id: bigint, process: Process): void;
  /** This member's own connection to `id` has opened, and leads to that process. */
  onLinked(id: bigint, process: Process): void;
  /** The member `by` has refused this process with PEER_COPY. */
  onFoundCopy(by: bigint): void;
}

/** All but the incarnation, which earlier releases read from a field of its own. */
export function encodeFolder({ isForming, appliedTerm, appliedIndex, lineage }: Process): string {
  return [Number(isForming), appliedTerm, appliedIndex, ...lineage].join();
}

/** @returns null if either text is malformed */
export function decodeProcess(incarnation: string, folder: string): Process | null {
  const [forming, term = '0', index = '0', ...lineage] = folder.split(',');
  const isValid =
    /^[0-9a-f]{0,16}$/.test(incarnation) &&
    [term, index].every((number) => /^\d{1,15}$/.test(number)) &&
    lineage.length <= LINEAGE_LENGTH &&
    lineage.every((start) => START.test(start));
  if (!isValid) return null;
  const isForming = forming === '1';
  return { incarnation, lineage, isForming, appliedTerm: Number(term), appliedIndex: Number(index) };
}
