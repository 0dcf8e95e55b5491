/**
 * Keeps out a second process with a peer's id, which runs on a copy of that peer's data folder. It would take
 * the peer's streams away, and could vote without the entries that the peer has acknowledged since the copy.
 *
 * Every process draws an *incarnation* at its start, and names it in the handshake. While the control link is
 * open, callers of another incarnation than the one at its end are refused. After a restart that lasts only
 * until the link finds the former process dead. If that one answers instead, there are two.
 */

/** The process at the other end of an open control link. */
export interface LinkedProcess {
  /** Empty for a release that has none. */
  readonly incarnation: string;
  /** When the latest ping that it has answered was sent, or else when the link opened. */
  readonly aliveMs: number;
  /** Whether it answers at the peer's URL, instead of having dialled back. */
  readonly isDialled: boolean;
}

/** `undecided`: the caller is either the linked process's successor or its duplicate. */
export type Verdict = 'admitted' | 'undecided' | 'duplicate';

/** Incarnations are untrusted input. Beyond this many, the oldest is forgotten. */
const MAX_RIVALS = 16;

export class DuplicateGuard {
  /** The incarnations that have called while the link led to another. */
  readonly #rivals = new Map<string, { readonly firstCallMs: number; isBarred: boolean }>();

  judge(incarnation: string, linked: LinkedProcess | null, nowMs: number): Verdict {
    const rival = this.#rivals.get(incarnation);
    if (rival?.isBarred) return 'duplicate';
    if (incarnation === '' || linked === null) return 'admitted';
    if (linked.incarnation === '' || linked.incarnation === incarnation) return 'admitted';
    if (rival === undefined) {
      if (this.#rivals.size === MAX_RIVALS) this.#rivals.delete(this.#rivals.keys().next().value!);
      this.#rivals.set(incarnation, { firstCallMs: nowMs, isBarred: false });
      return 'undecided';
    }
    if (linked.aliveMs <= rival.firstCallMs) return 'undecided';
    // The copy must not stand in when the peer restarts. A process that has dialled back may be the copy
    // itself.
    rival.isBarred = linked.isDialled;
    return 'duplicate';
  }
}
