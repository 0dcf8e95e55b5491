/** This table says how much of one turn of the event loop each kind of work may take. */

/** The unit of the table. Work that cannot be interrupted should take less than this. */
export const SLICE_MS = 2;

export interface Share {
  /**
   * Work of the priority `request` runs as soon as its share allows. Work in the `background` gives way to
   * requests until the `Scheduler` owes it time.
   */
  readonly priority: 'request' | 'background';
  /** No further task begins in a turn once the earlier ones have taken this many slices. */
  readonly slices: number;
  /** Work that writers outpace may take up to this many slices. See `slicesFor`. */
  readonly maxSlices?: number;
}

export const SHARES = {
  /** Bytes from sockets and messages from threads are parsed and dispatched. */
  input: { priority: 'request', slices: 10 },
  /** Responses are written to sockets. */
  output: { priority: 'request', slices: 10 },
  /** Committed entries are applied. */
  apply: { priority: 'request', slices: 2 },
  /** Linearizable reads go on, once the leader has confirmed them. */
  confirmedReads: { priority: 'request', slices: 10 },
  /** Reads begin. Most of them also end in their first slice. */
  reads: { priority: 'request', slices: 4 },
  /** Watches that are up to date get their events. */
  watches: { priority: 'request', slices: 1, maxSlices: 8 },
  /** TLS handshakes begin, or their certificates are verified. */
  handshakes: { priority: 'request', slices: 5 },
  /** DNS answers and the lines of recipes' streams are built, and the registry's checks and updates begin. */
  recipes: { priority: 'request', slices: 1 },
  /** Reads, hashes and large responses go on after their first slice. */
  scans: { priority: 'background', slices: 4 },
  /** JSON and metrics are encoded. */
  text: { priority: 'background', slices: 2 },
  /** Snapshots are encoded, for a download or for another member. */
  snapshots: { priority: 'background', slices: 4 },
  /** Watches that are behind read the history. */
  replays: { priority: 'background', slices: 1, maxSlices: 16 },
  /** The store is scrubbed, or the keys of all leases are checked against permissions. */
  checks: { priority: 'background', slices: 1 },
} as const satisfies Record<string, Share>;

export type WorkKind = keyof typeof SHARES;

/** The queues of the priority `request` have this much of a turn together, and then one slice each. */
export const MAX_REQUESTS_MS = 24;
/** No further queue in the background begins after this much of a turn. Overtime may add as much again. */
export const MAX_BACKGROUND_MS = 32;

/**
 * Returns how many slices a kind of work may take in this turn.
 * @param lag the number of slices that it needs in a turn to gain on the writers
 */
export function slicesFor(kind: WorkKind, lag: number): number {
  const { slices, maxSlices = slices }: Share = SHARES[kind];
  return Math.min(maxSlices, Math.max(slices, lag));
}

/** Returns the time that a kind of work may take in a turn, as long as it does not lag. */
export function turnMsOf(kind: WorkKind): number {
  return SHARES[kind].slices * SLICE_MS;
}
