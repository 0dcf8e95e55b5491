/** Measured, with the spare room of a `Map`. */
const ENTRY_BYTES = 75;

/** A map from revision to flag, sharded because rehashing one large map would stall the event loop. */
export class RevisionMap {
  readonly #maps: Map<number | string, boolean>[] = [];
  /** An estimate of its memory, if no revision is added twice. */
  bytes = 0;

  add(main: number, sub: number, later: boolean): void {
    this.bytes += ENTRY_BYTES;
    this.#maps[main & 63] ??= new Map();
    this.#maps[main & 63]!.set(revisionName(main, sub), later);
  }

  get(main: number, sub: number): boolean | undefined {
    return this.#maps[main & 63]?.get(revisionName(main, sub));
  }
}

function revisionName(main: number, sub: number): number | string {
  return main < 2 ** 40 && sub < 2 ** 12 ? main * 2 ** 12 + sub : `${main}.${sub}`;
}
